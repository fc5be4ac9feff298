import { expect, test } from "bun:test";
import { aclPolicies, aclRoles, aclTokens } from "../../../state/acl/tables.ts";
import { silentLog } from "../../../lib/log.ts";
import { aclPolicyDelete, aclRoleSet, aclTokenDelete } from "../../../wire/rpc/acl-methods.ts";
import type { Rpc } from "../../../wire/rpc/method.ts";
import { AclRole } from "../../../wire/structs/acl.ts";
import { AclWorld, besideConsulServer, rootSecret, templated } from "../testing/kit.ts";
import { testPool } from "../../testing/kit.ts";
import { AclReplicator } from "./replicator.ts";
import { AclReplicationTracker } from "./status.ts";
import { aclLogs } from "../../../state/activity/acl-log.ts";

/** Builds a secondary datacenter that calls the primary directly. */
async function twoDatacenters(
  token = rootSecret,
  pool = testPool,
): Promise<{
  readonly main: AclWorld;
  readonly branch: AclWorld;
  readonly copy: AclReplicator;
  readonly report: AclReplicationTracker;
}> {
  const main = await AclWorld.open();
  const primary: Rpc = { call: (method, request, signal) => main.server.call(method, request, signal) };
  const branch = new AclWorld({ primary, pool }, { primaryDatacenter: "main", tokenReplication: true });
  const report = new AclReplicationTracker(branch.clock);
  const copy = new AclReplicator({
    context: branch.context,
    log: silentLog,
    report,
    primary,
    // The fixture's datacenter name.
    primaryDatacenter: "dc1",
    withTokens: true,
    token: () => token,
  });
  return { main, branch, copy, report };
}

const rowsOf = ({ store }: AclWorld): unknown => ({
  policies: aclPolicies.all(store).map(({ ID, Name }) => [ID, Name]),
  roles: aclRoles.all(store).map(({ ID }) => ID),
  tokens: aclTokens
    .all(store)
    .filter(({ Local }) => !Local)
    .map(({ AccessorID, SecretID }) => [AccessorID, SecretID]),
});

test("policies and tokens are replicated from the primary datacenter", async () => {
  const { main, branch, copy, report } = await twoDatacenters();
  const { ID } = await main.policy({ Name: "p" });
  await main.token({ Description: "everywhere", Policies: [{ ID, Name: "" }] });
  await main.token({ Description: "there only", Local: true });
  copy.start();
  await branch.clock.pass(2000);
  expect(rowsOf(branch)).toEqual(rowsOf(main));
  expect(aclTokens.all(branch.store).map(({ Description }) => Description)).not.toContain("there only");
  await main.policy({ ID, Name: "renamed" });
  await branch.clock.pass(2000);
  expect(rowsOf(branch)).toEqual(rowsOf(main));
  expect(report.status).toMatchObject({ Running: true, ReplicationType: "tokens", LastErrorMessage: "" });
  expect(report.status.ReplicatedIndex).toBe(aclPolicies.index(main.store));
  copy.stop();
  expect(report.status.Running).toBe(false);
});

test("of the replicated writes, the timeline has only the deletions of tokens, with their names", async () => {
  const { main, branch, copy } = await twoDatacenters();
  const { ID } = await main.policy({ Name: "p" });
  const { AccessorID } = await main.token({ Name: "alice" });
  copy.start();
  await branch.clock.pass(2000);
  await main.server.call(aclTokenDelete, { TokenID: AccessorID, Datacenter: "dc1", Token: rootSecret });
  await main.server.call(aclPolicyDelete, { PolicyID: ID, Datacenter: "dc1", Token: rootSecret });
  await branch.clock.pass(2000);
  copy.stop();
  expect(rowsOf(branch)).toEqual(rowsOf(main));
  expect(aclLogs.flatMap((log) => log.read(branch.store).toArray())).toMatchObject([
    { Operation: "delete", Name: "alice", Stamp: { Cause: "replicated" } },
  ]);
});

test("a token that cannot see secrets replicates no tokens, and the status reports why", async () => {
  const world = await twoDatacenters("bbbbbbbb-1111-4000-8000-000000000001");
  await world.main.policy({ Name: "reader", Rules: 'acl = "read"' });
  const Policies = [{ ID: "", Name: "reader" }];
  await world.main.token({ SecretID: "bbbbbbbb-1111-4000-8000-000000000001", Policies });
  world.copy.start();
  await world.branch.clock.pass(1000);
  expect(aclPolicies.all(world.branch.store).length).toBe(3);
  expect(aclTokens.all(world.branch.store)).toEqual([]);
  expect(world.report.status.LastErrorMessage).toContain("does not grant acl:write");
  world.copy.stop();
});

test("names and templated policies are left out beside a Consul server, and copied once it is gone", async () => {
  let { members } = besideConsulServer;
  const { main, branch, copy, report } = await twoDatacenters(rootSecret, {
    ...testPool,
    members: () => members(),
  });
  const TemplatedPolicies = [templated("service", "web")];
  const Role = AclRole.make({ Name: "r", TemplatedPolicies });
  const role = await main.server.call(aclRoleSet, { Role, Datacenter: "dc1", Token: rootSecret });
  const token = await main.token({ Name: "named", TemplatedPolicies });
  const copies = (): unknown => [
    aclRoles.get(branch.store, role.ID),
    aclTokens.get(branch.store, token.AccessorID),
  ];
  copy.start();
  await branch.clock.pass(2000);
  expect(copies()).toMatchObject([{ TemplatedPolicies: null }, { Name: "", TemplatedPolicies: null }]);
  expect(report.status.LastErrorMessage).toBe("");
  members = testPool.members;
  copy.start();
  await branch.clock.pass(2000);
  expect(copies()).toMatchObject([
    { TemplatedPolicies: role.TemplatedPolicies },
    { Name: "named", TemplatedPolicies: token.TemplatedPolicies },
  ]);
  copy.stop();
});
