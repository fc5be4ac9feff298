import { expect, test } from "bun:test";
import {} from "../../../acl/authorizer.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { proposeFederationState } from "../../../fsm/federation/federation-commands.ts";
import { silentLog } from "../../../lib/log.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { aclPolicies, aclRoles, aclTokens, findTokenBySecret } from "../../../state/acl/tables.ts";
import { readConfigEntries } from "../../../state/mesh/config-entries.ts";
import { aclRoleSet, aclTokenDelete } from "../../../wire/rpc/acl-methods.ts";
import { RpcError, type Rpc } from "../../../wire/rpc/method.ts";
import { operatorHistoryOrigin, operatorResumeReplication } from "../../../wire/rpc/operator-methods.ts";
import { AclRole, type AclToken } from "../../../wire/structs/acl.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { FederationState } from "../../../wire/structs/federation-state.ts";
import { LocalAccess } from "../../acl/local-access.ts";
import { AclWorld, rootSecret } from "../../acl/testing/kit.ts";
import { AclReplicator } from "../../acl/replication/replicator.ts";
import { AclReplicationTracker } from "../../acl/replication/status.ts";
import { ensureHistoryId } from "../../leader/history-id.ts";
import { configEntryReplication } from "../../mesh/config/entry-replication.ts";
import { serverEndpoints } from "../../server-endpoints.ts";
import { Server } from "../../server.ts";
import { WriteThrough } from "../write-through.ts";
import { ReplicationGuard } from "./guard.ts";
import { resetProvenance } from "./provenance.ts";
import { anonymousId } from "../../../domain/well-known-names.ts";

const asRoot = { Datacenter: "dc1", Token: rootSecret };

/** Opens a cluster whose IDs start with `digit`. All have the same management secret. */
async function cluster(digit: number): Promise<AclWorld> {
  let count = 0;
  const uuid = (): string => `${digit}0000000-0000-4000-8000-${String((count += 1)).padStart(12, "0")}`;
  const world = new AclWorld({ uuid });
  await world.clock.pass(digit);
  await world.maintenance.start();
  await ensureHistoryId(world.context, { isRestored: false });
  return world;
}

async function intention({ context }: AclWorld, Action: string, Op = "upsert"): Promise<void> {
  const Entry = entryFromJson({ Kind: "service-intentions", Name: "db", Sources: [{ Name: "web", Action }] });
  await proposeConfigEntry(context.consensus, { ...asRoot, Entry, Op });
}

/** Creates one object of each kind. */
async function populate(world: AclWorld): Promise<AclToken> {
  await intention(world, "deny");
  await world.server.call(aclRoleSet, { ...asRoot, Role: AclRole.make({ Name: "r" }) });
  return world.token({ Policies: [await world.policy({ Name: "p" })] });
}

const labelsOf = ({ AccessorID }: AclToken): string[] => [
  'policy "p"',
  'role "r"',
  `token ${AccessorID}`,
  'service-intentions "db"',
];

const contentsOf = ({ store }: AclWorld): unknown => [
  [...aclPolicies.all(store), ...aclRoles.all(store)].map(({ ID, Name }) => [ID, Name]),
  aclTokens.all(store).map(({ SecretID, Policies }) => [SecretID, Policies?.map(({ ID }) => ID) ?? []]),
  readConfigEntries(store, "").map((entry) => ({ ...entry, CreateIndex: 0, ModifyIndex: 0 })),
];

const revoke = (server: Rpc, { AccessorID: TokenID }: AclToken): Promise<string> =>
  server.call(aclTokenDelete, { ...asRoot, TokenID });

interface Leader {
  readonly guard: ReplicationGuard;
  readonly server: Server;
  stop(): void;
}

/** Starts a new leader in `site`, which replicates from `main`. */
async function follow(
  site: AclWorld,
  main: AclWorld,
  { isConsul = false, isGuarded = true, staleSource = main } = {},
): Promise<Leader> {
  const { clock, store } = site;
  const mainServer = new Server(main.context, serverEndpoints());
  const follower = new Server(staleSource.context, serverEndpoints());
  const serverFor = (request: unknown): Server =>
    (request as { readonly AllowStale?: boolean }).AllowStale === true ? follower : mainServer;
  const wan: Rpc = {
    call: (method, request, signal) =>
      isConsul && method.name === operatorHistoryOrigin.name
        ? Promise.reject(new RpcError(`rpc: can't find method ${method.name}`))
        : serverFor(request).call(method, request, signal),
  };
  const primary = new WriteThrough({ primary: wan, clock });
  const shared = { log: silentLog, primary, primaryDatacenter: "dc1", token: () => rootSecret };
  const guard = new ReplicationGuard({ ...site.context, ...shared });
  const settings = {
    ...(main.context.access as LocalAccess).settings,
    datacenter: "dc2",
    tokenReplication: true,
  };
  const context = {
    ...site.context,
    access: new LocalAccess({ store, clock, settings }),
    primary,
    roundRequests: primary.requests,
    ...(isGuarded && { replicationGuard: guard }),
  };
  const loops = [
    configEntryReplication({ ...shared, context }),
    new AclReplicator({ ...shared, context, report: new AclReplicationTracker(clock), withTokens: true }),
  ];
  if (isGuarded) await guard.initialize();
  for (const loop of loops) loop.start();
  await clock.pass(2000);
  return {
    guard,
    server: new Server(context, serverEndpoints()),
    stop: () => loops.forEach((loop) => loop.stop()),
  };
}

test.each([false, true])(
  "a site keeps its objects until an operator resumes; Consul primary: %p",
  async (isConsul) => {
    const [main, site] = [await cluster(1), await cluster(2)];
    const token = await populate(site);
    const before = contentsOf(site);
    (await follow(site, main, { isConsul })).stop();
    const { guard, server } = await follow(site, main, { isConsul });
    expect(guard.status().Objects).toEqual(labelsOf(token));
    expect(await rejection(server.call(operatorResumeReplication, { ...asRoot, ID: "" }))).toThrow(
      "does not match",
    );
    expect(contentsOf(site)).toEqual(before);
    await server.call(operatorResumeReplication, { ...asRoot, ID: guard.status().ID });
    await site.clock.pass(1000);
    expect([contentsOf(site), guard.status().Count]).toEqual([contentsOf(main), 0]);
  },
);

test.each([
  [false, false],
  [true, true],
  [false, true],
  [true, false],
])(
  "a rebuilt primary causes a pause, which its restore ends; Consul before: %p, after: %p",
  async (wasConsul, isConsul) => {
    const [main, site] = [await cluster(1), new AclWorld()];
    const token = await populate(main);
    (await follow(site, main, { isConsul: wasConsul })).stop();
    const paused = await follow(site, await cluster(3), { isConsul });
    expect([contentsOf(site), paused.guard.status().Objects]).toEqual([contentsOf(main), labelsOf(token)]);
    paused.stop();
    await ensureHistoryId(main.context, { isRestored: true });
    const { guard } = await follow(site, main, { isConsul });
    await revoke(main.server, token);
    await site.clock.pass(2000);
    expect([contentsOf(site), guard.status().Count]).toEqual([contentsOf(main), 0]);
  },
);

test("a site's intentions, anonymous permissions and policies are not overwritten", async () => {
  const [main, site] = [await cluster(1), await cluster(2)];
  const policy = await site.policy({ Name: "p", Rules: 'node_prefix "" { policy = "read" }' });
  await site.token({ AccessorID: anonymousId, Policies: [policy] });
  await main.policy({ Name: "p" });
  await intention(site, "deny");
  await intention(main, "allow");
  const { guard } = await follow(site, main);
  expect(readConfigEntries(site.store, "")).toMatchObject([{ Sources: [{ Action: "deny" }] }]);
  expect(aclTokens.get(site.store, anonymousId)?.Policies).toMatchObject([{ ID: policy.ID }]);
  expect(aclPolicies.get(site.store, policy.ID)?.Rules).toBe(policy.Rules);
  expect(guard.status().Count).toBe(3);
  await intention(main, "deny");
  await site.clock.pass(2000);
  expect(guard.status().Count).toBe(2);
});

test("every token can be revoked during a pause", async () => {
  const [main, site] = [await cluster(1), await cluster(2)];
  const own = await populate(site);
  const shared = await main.token({ SecretID: (await site.token({})).SecretID });
  const { guard, server } = await follow(site, main);
  const later = await main.token({});
  const validCount = async (): Promise<number> => {
    await site.clock.pass(2000);
    return [own, shared, later].flatMap(({ SecretID }) => findTokenBySecret(site.store, SecretID) ?? [])
      .length;
  };
  expect(await validCount()).toBe(3);
  await revoke(main.server, shared);
  await revoke(main.server, later);
  expect(await validCount()).toBe(1);
  await revoke(server, own);
  expect([await validCount(), guard.status().Count]).toEqual([0, 3]);
});

test("a local token can revoke a held token", async () => {
  const [main, site] = [await cluster(1), await cluster(2)];
  const held = await populate(site);
  const policy = await site.policy({ Name: "admin", Rules: 'acl = "write"' });
  const { SecretID: Token } = await site.token({ Local: true, Policies: [policy] });
  const { server } = await follow(site, main);
  await site.clock.pass(2000);

  await server.call(aclTokenDelete, { ...asRoot, Token, TokenID: held.AccessorID });
  expect(findTokenBySecret(site.store, held.SecretID)).toBeUndefined();
});

test.each([
  { name: "a new secondary", first: {}, second: {} },
  { name: "a secondary of Consul", first: { isConsul: true }, second: { isConsul: true } },
  { name: "a secondary whose primary is upgraded", first: { isConsul: true }, second: {} },
  { name: "a secondary whose primary returns to Consul", first: {}, second: { isConsul: true } },
  { name: "an upgraded secondary", first: { isGuarded: false }, second: {} },
])("$name replicates the deletions that it has missed", async ({ first, second }) => {
  const [main, site] = [await cluster(1), await cluster(2)];
  const token = await populate(main);
  (await follow(site, main, first)).stop();
  expect(contentsOf(site)).toEqual(contentsOf(main));
  const State = FederationState.make({ Datacenter: "dc1", PrimaryModifyIndex: 1 });
  await proposeFederationState(site.context.consensus, { Op: "upsert", State });
  await revoke(main.server, token);
  await intention(main, "deny", "delete");
  await ensureHistoryId(main.context, { isRestored: true });
  const { guard } = await follow(site, main, second);
  expect([contentsOf(site), guard.status().Count]).toEqual([contentsOf(main), 0]);
});

test("a secondary keeps what it wrote while it was its own primary", async () => {
  const [main, site] = [await cluster(1), await cluster(2)];
  (await follow(site, main)).stop();
  await resetProvenance(site.context.consensus, site.store);
  const token = await populate(site);
  expect((await follow(site, main)).guard.status().Objects).toEqual(labelsOf(token));
});

test("a paused token is listed with the start of its description, on one line", async () => {
  const [main, site] = [await cluster(1), await cluster(2)];
  const short = await site.token({ Description: "web\nshop" });
  const long = await site.token({ Description: "x".repeat(1000) });
  const { guard } = await follow(site, main);
  expect(guard.status().Objects).toEqual([
    `token ${short.AccessorID} "web\\nshop"`,
    `token ${long.AccessorID} "${"x".repeat(60)}"...`,
  ]);
});

test("a lagging server of the primary deletes nothing", async () => {
  const [main, lagging, site] = [await cluster(1), await cluster(1), await cluster(2)];
  await populate(main);
  (await follow(site, main)).stop();
  await follow(site, main, { staleSource: lagging });
  expect(contentsOf(site)).toEqual(contentsOf(main));
});
