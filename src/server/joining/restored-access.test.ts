import { expect, spyOn, test } from "bun:test";
import { globalManagement } from "../../acl/rules/built-in.ts";
import { machineLabels } from "../../domain/joining/machine-tokens.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { must } from "../../lib/assert.ts";
import { aclTokens, bootstrapIndex } from "../../state/acl/tables.ts";
import { invitationCreate } from "../../wire/joining/invitations.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { AclWorld, rootSecret, templated } from "../acl/testing/kit.ts";
import type { SnapshotOptions } from "../endpoints/snapshot.ts";
import { Server } from "../server.ts";
import { invitationEndpoints } from "./endpoints.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { snapshotsOf } from "../snapshot/testing/kit.ts";

const target = { datacenter: "dc1", allowStale: false };
const fromInit = { hasSetupRecord: async () => true };

/** Returns the warning or the error. The default source has never had ACLs. */
async function restore(
  world: AclWorld,
  over: Partial<SnapshotOptions>,
  { source = new AclWorld(), token = rootSecret } = {},
): Promise<string> {
  const { archive } = await snapshotsOf(source, { access: undefined }).save(target);
  let text = "";
  return snapshotsOf(world, over)
    .restore(archive, { ...target, token }, ({ warning }) => void (text = warning))
    .then(() => text, String);
}

test.each(["record", "tokens"])("a cluster with the %s of init keeps the caller's token", async (sign) => {
  const world = await AclWorld.open();
  if (sign === "tokens") {
    await world.token({ ...machineLabels("DNS", "a"), TemplatedPolicies: [templated("dns")] });
  }
  const other = await world.token({});
  expect(await restore(world, sign === "record" ? fromInit : {})).toContain("has closed it");
  expect(world.store.maxIndex(bootstrapIndex)).toBeGreaterThan(0);
  expect(aclTokens.get(world.store, other.AccessorID)).toBeUndefined();
  // Needs acl:write, before the leader has written anything.
  await world.token({});
});

test("the caller's token replaces those that share its secret or accessor, and no other", async () => {
  const world = await AclWorld.open();
  const source = new AclWorld();
  const { AccessorID } = must(aclTokens.byAlias(world.store, rootSecret), "it exists");
  const Tokens = [
    AclToken.make({ AccessorID, SecretID: "old" }),
    AclToken.make({ AccessorID: "a", SecretID: rootSecret }),
    AclToken.make({ AccessorID: "b", SecretID: "other" }),
  ];
  await proposeAcl(source.context.consensus, aclWrites.setTokens, { Tokens });
  await restore(world, fromInit, { source });
  expect(
    aclTokens
      .all(world.store)
      .map(({ SecretID }) => SecretID)
      .toSorted(),
  ).toEqual([rootSecret, "other"].toSorted());
  expect(aclTokens.get(world.store, "a")).toBeUndefined();
});

test.each(["expires", "lacks the policy"])(
  "a token that %s restores only a closed bootstrap",
  async (flaw) => {
    const world = await AclWorld.open();
    const Policies = [AclPolicy.make({ ID: crypto.randomUUID(), Name: "acl", Rules: 'acl = "write"' })];
    await proposeAcl(world.context.consensus, aclWrites.setPolicies, { Policies });
    const { SecretID: token } = await world.token(
      flaw === "expires"
        ? { Policies: [{ ID: globalManagement.id, Name: "" }], ExpirationTTL: 3_600e9 }
        : { Policies: [{ ID: "", Name: "acl" }] },
    );
    expect(await restore(world, fromInit, { token })).toContain("Nothing was restored");
    expect(await restore(world, fromInit, { token, source: await AclWorld.open() })).toBe("");
    expect(aclTokens.byAlias(world.store, token)).toBeUndefined();
  },
);

test.each([{ AuthMethod: "ci" }, machineLabels("Agent", "n1")])(
  "a token with %j is not kept",
  async (labels) => {
    const world = await AclWorld.open();
    const token = await world.token({ Policies: [{ ID: globalManagement.id, Name: "" }] });
    using _ = spyOn(aclTokens, "byAlias").mockReturnValue({ ...token, ...labels });
    expect(await restore(world, fromInit, { token: token.SecretID })).toContain("Nothing was restored");
  },
);

test("a cluster with an initial management token keeps that one, whoever restores", async () => {
  const world = await AclWorld.open();
  const { SecretID: token } = await world.token({ Policies: [{ ID: globalManagement.id, Name: "" }] });
  expect(await restore(world, { initialManagement: () => rootSecret }, { token })).toContain("has closed it");
  expect(world.store.maxIndex(bootstrapIndex)).toBeGreaterThan(0);
  expect(aclTokens.all(world.store).map(({ SecretID }) => SecretID)).toEqual([rootSecret]);
});

test("a cluster that was set up by hand keeps the caller's token, or refuses", async () => {
  const world = await AclWorld.open();
  const Policies = [{ ID: globalManagement.id, Name: "" }];
  const { SecretID: token } = await world.token({ Policies, ExpirationTTL: 3_600e9 });
  expect(await restore(world, {}, { token })).toContain("Nothing was restored");

  expect(await restore(world, {})).toContain("kept your token");
  expect(world.store.maxIndex(bootstrapIndex)).toBeGreaterThan(0);
  expect(aclTokens.all(world.store).map(({ SecretID }) => SecretID)).toEqual([rootSecret]);
});

test("a cluster whose own bootstrap is open only warns", async () => {
  const world = await AclWorld.open();
  world.store.setIndex(bootstrapIndex, 0);
  expect(await restore(world, {})).toContain("acl bootstrap");
  expect(world.store.maxIndex(bootstrapIndex)).toBe(0);
  expect(await restore(world, { access: undefined })).toBe("");
  const secondary = await AclWorld.open();
  const settings = { ...secondary.context.settings, primaryDatacenter: "dc0" };
  expect(await restore(secondary, { ...fromInit, machines: { ...secondary.context, settings } })).toBe("");
});

test("a restore warns of the open invitations of the snapshot or the cluster", async () => {
  const joining = {
    domain: "consul",
    signsClients: true,
    caHash: () => "a".repeat(64),
    auditLog: () => undefined,
  };
  const inviting = await AclWorld.open({ joining });
  const other = await AclWorld.open();
  const request = { ...invitationCreate.request.zero, Datacenter: "dc1", Token: rootSecret };
  await new Server(inviting.context, invitationEndpoints).call(invitationCreate, request);
  expect(await restore(other, {}, { source: inviting })).toContain("ended all invitations");
  other.clock.advance(1e9);
  expect(await restore(other, {}, { source: inviting })).toBe("");
  expect(await restore(inviting, {}, { source: other })).toContain("ended all invitations");
});

test("the management policy is stored once", async () => {
  const [world, source] = [await AclWorld.open(), await AclWorld.open()];
  source.store.setIndex(bootstrapIndex, 0);

  expect(await restore(world, fromInit, { source })).toContain("has closed it");
  const state = Buffer.concat([...stateMachine(world.store).snapshot()]);
  expect(state.toString().split(globalManagement.rules)).toHaveLength(2);
});
