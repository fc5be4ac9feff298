import { expect, test } from "bun:test";
import { anonymousSecret } from "../../../acl/access.ts";
import {
  builtInPolicies,
  globalManagement,
  globalReadOnly,
  type BuiltInPolicy,
} from "../../../acl/rules/built-in.ts";
import { anonymousId } from "../../../domain/well-known-names.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";
import { proposeFederationState } from "../../../fsm/federation/federation-commands.ts";
import { propose } from "../../../fsm/propose.ts";
import { systemMetadataCommand } from "../../../fsm/system-commands.ts";
import { silentLog } from "../../../lib/log.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { aclTokens, bootstrapIndex } from "../../../state/acl/tables.ts";
import { aclBootstrap } from "../../../wire/rpc/acl-methods.ts";
import { AclPolicy, AclRole, AclToken } from "../../../wire/structs/acl.ts";
import { FederationState } from "../../../wire/structs/federation-state.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../../wire/structs/operator.ts";
import { writeProvenance } from "../../federation/guard/provenance.ts";
import { snapshotsOf } from "../../snapshot/testing/kit.ts";
import { AclMaintenance } from "../acl-maintenance.ts";
import { serverTokenKey } from "../local-access.ts";
import { AclWorld, rootSecret } from "../testing/kit.ts";

type Write = (world: AclWorld) => Promise<unknown>;

const policies =
  (...some: readonly Pick<BuiltInPolicy, "id" | "name" | "rules">[]): Write =>
  ({ context }) => {
    const Policies = some.map(({ id, name, rules }) => AclPolicy.make({ ID: id, Name: name, Rules: rules }));
    return proposeAcl(context.consensus, aclWrites.setPolicies, { Policies });
  };
const token =
  (given: Partial<AclToken>): Write =>
  ({ context }) =>
    proposeAcl(context.consensus, aclWrites.setTokens, { Tokens: [AclToken.make(given)] });
const role: Write = ({ context }) =>
  proposeAcl(context.consensus, aclWrites.setRoles, { Roles: [AclRole.make({ ID: "r", Name: "r" })] });
const serverToken: Write = ({ context }) => {
  const Entry = SystemMetadataEntry.make({ Key: serverTokenKey, Value: "server" });
  return propose(
    context.consensus,
    systemMetadataCommand,
    SystemMetadataRequest.make({ Op: "upsert", Entry }),
  );
};
const follows =
  (identity: { origin?: string; bootstrapId?: string }): Write =>
  ({ context }) => {
    const record = { datacenter: "dc0", origin: "", bootstrapId: "", foreign: new Set<string>() };
    return writeProvenance(context.consensus, "policies", { ...record, ...identity });
  };
const federationState: Write = ({ context }) => {
  const State = FederationState.make({ Datacenter: "dc0", PrimaryModifyIndex: 900 });
  return proposeFederationState(context.consensus, { Op: "upsert", State });
};
const anonymous = token({ AccessorID: anonymousId, SecretID: anonymousSecret });

/** Runs a primary's leader without an initial management token. */
const elect: Write = ({ context }) =>
  new AclMaintenance({ context, log: silentLog, initialManagement: () => "" }).start();

async function worldAfter(
  writes: readonly Write[],
  ...given: ConstructorParameters<typeof AclWorld>
): Promise<AclWorld> {
  const world = new AclWorld(...given);
  for (const write of writes) await write(world);
  return world;
}

const bootstrap = ({ server }: AclWorld): Promise<AclToken> =>
  server.call(aclBootstrap, { ...aclBootstrap.request.zero, Datacenter: "dc1" });

const replicated = [serverToken, policies(...builtInPolicies)];

test.each<[string, readonly Write[]]>([
  ["only built-in policies", replicated],
  ["only built-in policies, promoted by an earlier release", [...replicated, anonymous]],
  ["the only built-in policy of an old Consul", [serverToken, policies(globalManagement)]],
  ["that policy, by a Consul without a server token", [federationState, policies(globalManagement)]],
  ["a global token", [elect, token({ AccessorID: "a", SecretID: "s" })]],
  ["a policy", [elect, policies({ id: "p", name: "p", rules: "" })]],
  ["a role", [elect, role]],
  ["nothing that differed from a primary's", [elect, follows({ origin: "o" })]],
  ["nothing that differed from Consul's", [elect, follows({ bootstrapId: "1" })]],
])("the bootstrap stays closed after the replication of %s", async (_what, writes) => {
  const world = await worldAfter([...writes, elect]);
  const index = world.store.maxIndex(bootstrapIndex);
  await elect(world);
  expect(await rejection(bootstrap(world))).toThrow(`no longer allowed (reset index: ${index})`);
  expect(aclTokens.all(world.store).filter(({ Local }) => Local)).toEqual([]);
});

test.each<[string, readonly Write[]]>([
  ["a new cluster", []],
  ["a new cluster after another election", [elect]],
  ["a new cluster whose first leader wrote one policy", [policies(globalManagement)]],
  [
    "a new cluster whose first leader wrote both policies",
    [policies(globalManagement), policies(globalReadOnly)],
  ],
  [
    "a new cluster with a token from auto_config",
    [elect, token({ AccessorID: "a", SecretID: "s", Local: true })],
  ],
  ["a secondary that never replicated", [serverToken, follows({})]],
  ["a secondary that never replicated, after another election", [serverToken, follows({}), elect]],
])("%s can be bootstrapped", async (_what, writes) => {
  const world = await worldAfter([...writes, elect]);
  expect(await bootstrap(world)).toMatchObject({ Policies: [{ Name: "global-management" }] });
});

test("a secondary's leader does not close the bootstrap", async () => {
  const world = await worldAfter([...replicated, elect], {}, { primaryDatacenter: "dc0" });
  expect(world.store.maxIndex(bootstrapIndex)).toBe(0);
});

test("the initial management token gives access to a promoted datacenter", async () => {
  const world = await worldAfter(replicated);
  await world.maintenance.start();
  await world.token({}, { as: rootSecret });
  expect(await rejection(bootstrap(world))).toThrow("no longer allowed");
});

test("a restore of a secondary's snapshot does not call the bootstrap open", async () => {
  const target = { datacenter: "dc1", allowStale: false };
  const { archive } = await snapshotsOf(await worldAfter(replicated), { access: undefined }).save(target);
  const world = await AclWorld.open();
  let text = "";
  await snapshotsOf(world, {}).restore(archive, { ...target, token: rootSecret }, ({ warning }) => {
    text = warning;
  });
  expect(text).toContain("stays closed");
  await elect(world);
  expect(await rejection(bootstrap(world))).toThrow("no longer allowed");
});
