import { expect, spyOn, test } from "bun:test";
import {} from "../../acl/authorizer.ts";
import { StateStore } from "../../state/store/store.ts";
import { serverTokenKey } from "./local-access.ts";
import { AclWorld, rootSecret } from "./testing/kit.ts";
import { aclPolicies, aclTokens } from "../../state/acl/tables.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { anonymousId } from "../../domain/well-known-names.ts";
import { recordCases } from "../../lib/testing/recorded.ts";
import { listeningLog } from "../../lib/testing/listening-log.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { AclMaintenance } from "./acl-maintenance.ts";
import { runMaintenanceCase } from "./testing/maintenance-cases.ts";

const minute = 60e9;

test("a leader creates the built-in policies and tokens once", async () => {
  const world = await AclWorld.open();
  const { store } = world;
  const rows = (): unknown => [aclPolicies.all(store), aclTokens.all(store)];
  expect(aclPolicies.all(store).map(({ Name }) => Name)).toEqual([
    "builtin/global-read-only",
    "global-management",
  ]);
  expect(aclTokens.all(store).map(({ SecretID }) => SecretID)).toEqual([rootSecret, "anonymous"]);
  const [before, secret] = [rows(), getSystemMetadata(store, serverTokenKey)];
  await world.maintenance.start();
  expect(rows()).toEqual(before);
  // Each leader rotates the server management token.
  expect(getSystemMetadata(store, serverTokenKey)).not.toBe(secret);
});

test("a built-in policy keeps the description that users gave it", async () => {
  const world = await AclWorld.open();
  const [, management] = aclPolicies.all(world.store);
  const changed = { ...management, Description: "mine", Hash: null };
  await world.policy(changed);
  await world.maintenance.start();
  expect(aclPolicies.all(world.store)[1]?.Description).toBe("mine");
});

test("tokens are deleted in order of expiration", async () => {
  const world = await AclWorld.open();
  const left = (): readonly string[] => aclTokens.all(world.store).map(({ Description }) => Description);
  const always = left();
  await world.token({ Description: "long", ExpirationTTL: 3 * minute });
  await world.token({ Description: "short", ExpirationTTL: minute, Local: true });
  await world.clock.pass(60_000);
  expect(left()).toContain("short");
  await world.clock.pass(1);
  expect(left().toSorted()).toEqual([...always, "long"].toSorted());
  await world.clock.pass(180_000);
  expect(left()).toEqual(always);
  expect(world.clock.timerCount).toBe(0);
  world.maintenance.stop();
});

test("many expired tokens are deleted in short commands, without a pause between them", async () => {
  const world = await AclWorld.open();
  const before = aclTokens.all(world.store).length;
  const Policies = [];
  for (let at = 0; at < 30; at += 1) {
    Policies.push({ ID: (await world.policy({ Name: `p${at}` })).ID, Name: "" });
  }
  for (let at = 0; at < 200; at += 1) await world.token({ Policies, ExpirationTTL: minute });
  using propose = spyOn(world.context.consensus, "propose");

  await world.clock.pass(60_100);
  expect(aclTokens.all(world.store)).toHaveLength(before);
  expect(propose.mock.calls.length).toBeWithin(5, 12);
  world.maintenance.stop();
});

test("built-in policies and tokens are recreated after restoring a snapshot without them", async () => {
  const world: AclWorld = new AclWorld({ prepareToLead: () => world.maintenance.start() });
  const management = async (): Promise<string | undefined> =>
    (await world.read(anonymousId)).Token?.Description;
  expect(await management()).toBe("Anonymous Token");
  const bare = stateMachine(new StateStore());
  await world.context.consensus.restore([Uint8Array.from(Buffer.concat([...bare.snapshot()]))]);
  expect(aclTokens.all(world.store)).toEqual([]);
  expect(await management()).toBe("Anonymous Token");
  const short = await world.token({ ExpirationTTL: minute });
  await world.clock.pass(60_001);
  expect(aclTokens.get(world.store, short.AccessorID)).toBeUndefined();
});

test("the next reload writes the initial token that a start failed to write, and logs no error", async () => {
  const { context, store } = await AclWorld.open();
  const secret = "cccccccc-0000-4000-8000-000000000000";
  let isFailing = true;
  const propose = (command: Uint8Array): Promise<unknown> =>
    isFailing ? Promise.reject(new RpcError("timed out")) : context.consensus.propose(command);
  const consensus = Object.create(context.consensus, {
    propose: { value: propose },
  }) as typeof context.consensus;
  const levels: string[] = [];
  const maintenance = new AclMaintenance({
    context: { ...context, consensus },
    log: listeningLog((level) => levels.push(level)),
    initialManagement: () => secret,
  });
  expect(await rejection(maintenance.start())).toThrow("timed out");

  isFailing = false;
  maintenance.initialTokenChanged();
  await settled();
  expect(aclTokens.byAlias(store, secret)?.Description).toBe("Initial Management Token");
  expect(levels).toEqual(["info"]);
});

test("seeded terms give the recorded log entries and messages", async () => {
  expect(await recordCases(200, runMaintenanceCase)).toMatchInlineSnapshot(`
    "169 entry of type 11
    400 entry of type 159
    308 entry of type 17
    112 entry of type 18
    291 entry of type 19
    5 error: failed to create the initial management token
    270 info: Created ACL _ policy
    156 info: Created ACL anonymous token from configuration
    271 info: Created ACL token from configuration
    98 info: deleting expired ACL tokens
    47 leadership lost
    28 refused
    491 reload
    372 replication starts
    939 replication stops
    200 seed
    470 start
    239 stop
    123 warn: Configuring a non-UUID management token is deprecated
    14 warn: closed the ACL bootstrap, because this datacenter's ACLs come from another
    dbb2bf0c8c9a1811"
  `);
});
