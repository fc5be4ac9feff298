import { completeWork } from "../lib/async/sliced-work.ts";
import { replicatedAdditions, storedAdditions } from "./stored-additions.ts";
import { expect, mock, test } from "bun:test";
import { VersionGate } from "../wire/gossip/version-gate.ts";
import { propose, proposeEncoded, type GatedConsensus } from "../fsm/propose.ts";
import type { ConsensusStatus, StateMachine } from "../ports/consensus.ts";
import type { Member } from "../ports/members.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { StateStore } from "../state/store/store.ts";
import { list } from "../wire/schema/collections.ts";
import { str } from "../wire/schema/scalars.ts";
import { added, field, fromJsonValue, struct } from "../wire/schema/struct.ts";
import { aclWrites, proposeAcl } from "../fsm/acl/acl-writes.ts";
import { registerCommand } from "../fsm/catalog/catalog-commands.ts";
import { ignoreUnknownTypeFlag } from "../fsm/command.ts";
import { proposeConfigEntry } from "../fsm/mesh/config-commands.ts";
import { archiveTools as tools } from "../client/operator/archive-tools.ts";
import { withWriteGate } from "../wire/rpc/additions.ts";
import { configEntryApply, configEntryDelete } from "../wire/rpc/config-entry-methods.ts";
import { RpcError, type Rpc } from "../wire/rpc/method.ts";
import type { JsonObject } from "../wire/schema/codec.ts";
import { AclAuthMethod, AclBindingRule, AclRole, AclToken } from "../wire/structs/acl.ts";
import { RegisterRequest } from "../wire/structs/catalog.ts";
import { entryFromJson } from "../wire/structs/config/from-json.ts";
import type { ConfigEntryRequest } from "../wire/structs/config/requests.ts";
import { configEntryEndpoints } from "./mesh/config/config-entry.ts";
import { Snapshots } from "./endpoints/snapshot.ts";
import { Reconciler } from "./leader/reconciler.ts";
import { refuseSnapshotAdditions, withFeatureGate } from "./mixed-cluster.ts";
import { Server } from "./server.ts";
import { InstantConsensus, stoppedClock, testContext, testPool, testServer } from "./testing/kit.ts";
import { stateMachine } from "../fsm/state-machine.ts";
import { features } from "../wire/gossip/features.ts";

const Inner = struct("Inner", {
  Old: str,
  Fresh: field(str, added("1.17")),
  Later: field(str, added("proconsul", features.operations.level)),
});
const Outer = struct("Outer", { Items: list(Inner) });
const [self] = testPool.members() as [Member];
const { ft_proconsul: _, ...consulTags } = self.tags;

/** Proposes a command with a nested added field beside another server. */
function proposeBeside(other: Partial<Member>, Fresh: string, Later = ""): Promise<unknown> {
  const consensus = new InstantConsensus({ apply: () => "applied" } as unknown as StateMachine);
  const pool = { ...testPool, members: () => [self, { ...self, name: "other", ...other }] };
  const gated = withFeatureGate(consensus, { ...testContext(new StateStore(), consensus), pool });
  return proposeEncoded(gated, { type: 1, codec: Outer }, { Items: [{ Old: "a", Fresh, Later }] });
}

test.each<[string, Partial<Member>]>([
  ["a Consul server", { tags: consulTags }],
  ["a failed Consul server", { tags: consulTags, status: "failed" }],
  ["an earlier Proconsul release", { tags: { ...self.tags, ft_proconsul: "2" } }],
])("an added field is refused beside %s, unless it is empty", async (_name, other) => {
  expect(await rejection(proposeBeside(other, "b"))).toThrow(
    "The field Fresh requires all servers to run a current Proconsul: other does not",
  );
  expect(await proposeBeside(other, "")).toBe("applied");
});

test.each<[string, Partial<Member>]>([
  ["a current server", {}],
  ["a Consul server that has left", { tags: consulTags, status: "left" }],
  ["a Consul client", { tags: { ...consulTags, role: "node" } }],
])("an added field is accepted beside %s", async (_name, other) => {
  expect(await proposeBeside(other, "b")).toBe("applied");
});

test("a server of an earlier feature level is older only for the fields of later levels", async () => {
  const earlier = { tags: { ...self.tags, ft_proconsul: "3" } };
  expect(await proposeBeside(earlier, "b")).toBe("applied");
  expect(await rejection(proposeBeside(earlier, "b", "c"))).toThrow("The field Later requires all servers");
  expect(await proposeBeside({}, "b", "c")).toBe("applied");
  const { store, consensus } = open();
  await proposeConfigEntry(consensus, requestOf(mesh));
  expect(
    VersionGate.ofCandidate({ ...self, ...earlier }, "dc1").findLoss("join", () =>
      replicatedAdditions(store),
    ),
  ).toBeUndefined();
});

const consul: Member = { ...self, name: "other", tags: { ...consulTags, id: "other" } };
const mixedPool = { ...testPool, members: () => [self, consul] };

function open(): { readonly store: StateStore; readonly consensus: InstantConsensus } {
  const store = new StateStore();
  return { store, consensus: new InstantConsensus(stateMachine(store)) };
}

function requestOf(json: JsonObject, Op = "upsert"): ConfigEntryRequest {
  return { Datacenter: "dc1", Entry: entryFromJson(json), Op, Token: "" };
}

const mesh = { Kind: "mesh", ValidateClusters: true };
const certificate = { Kind: "file-system-certificate", Name: "c", Certificate: "/a", PrivateKey: "/b" };
const inverted = { Matches: [{ Headers: [{ Match: "exact", Name: "a", Value: "b", Invert: true }] }] };

test.each<[string, JsonObject]>([
  ["field ValidateClusters", mesh],
  ["field Invert", { Kind: "http-route", Name: "r", Rules: [inverted] }],
  ["kind file-system-certificate", certificate],
])("the %s of a config entry is refused beside a Consul server", async (subject, json) => {
  const { store, consensus } = open();
  const gated = withFeatureGate(consensus, { ...testContext(store, consensus), pool: mixedPool });
  expect(await rejection(proposeConfigEntry(gated, requestOf(json)))).toThrow(`The ${subject} requires all`);
  await proposeConfigEntry(consensus, requestOf(json));
  expect(VersionGate.ofCandidate(consul, "dc1").findLoss("join", () => replicatedAdditions(store))).toContain(
    `has the ${subject}. Remove these`,
  );
  expect(await proposeConfigEntry(gated, requestOf(json, "delete"))).toBe(true);
  expect(
    VersionGate.ofCandidate(consul, "dc1").findLoss("join", () => replicatedAdditions(store)),
  ).toBeUndefined();
});

test("a peer that returns as Consul while a newer field is stored is removed", async () => {
  const { store, consensus } = open();
  await proposeConfigEntry(consensus, requestOf(mesh));
  let other: Member = { ...consul, tags: { ...self.tags, id: "other" } };
  const pool = { ...testPool, members: () => [self, other] };
  const peers = { ...consensus.status(), servers: [{ id: "other", address: "h:8300", voter: true }] };
  const calls: string[] = [];
  const reconciler = new Reconciler({
    ...testContext(store, consensus),
    consensus: { status: () => peers, propose: async () => undefined } as unknown as GatedConsensus,
    pool,
    autopilot: {
      addServer: async ({ id }) => void calls.push(`add ${id}`),
      removeServer: async (id) => void calls.push(`remove ${id}`),
    },
    datacenter: "dc1",
    nodeName: self.name,
    rememberMs: 0,
  });
  expect(await reconciler.reconcile({ member: other, reaped: false })).toBe(true);
  other = consul;
  expect(await reconciler.reconcile({ member: other, reaped: false })).toBe(false);
  expect(calls).toEqual(["add other", "remove other"]);
});

test.each(["upsert", "delete"])("Consul may skip the %s of a kind that it lacks", async (op) => {
  const types: unknown[] = [];
  await proposeConfigEntry(
    { gate: VersionGate.ofNoServers(), propose: async ([type]) => types.push(type) },
    requestOf(certificate, op),
  );
  expect(types).toEqual([61 | ignoreUnknownTypeFlag]);
});

const ID = "44444444-0000-4000-8000-000000000004";
const register = (json: JsonObject) => (log: GatedConsensus) =>
  propose(log, registerCommand, fromJsonValue(RegisterRequest, { Node: "n", Address: "a", ...json }));
const Ports = [{ Name: "http", Port: 80, Default: true }];
const TemplatedPolicies = [
  { TemplateID: "", TemplateName: "builtin/dns", TemplateVariables: null, Datacenters: null },
];
const method = AclAuthMethod.make({ Name: "m", Type: "jwt" });

test.each<[string, (log: GatedConsensus) => Promise<unknown>]>([
  ['service "s" has the field Ports', register({ Service: { ID: "s", Service: "s", Ports } })],
  [
    'check "c" has the field SessionName',
    register({ Checks: [{ Node: "n", CheckID: "c", Definition: { SessionName: "s" } }] }),
  ],
  [
    `token ${ID} has the field Name`,
    (log) =>
      proposeAcl(log, aclWrites.setTokens, {
        Tokens: [AclToken.make({ AccessorID: ID, SecretID: ID, Name: "t" })],
      }),
  ],
  [
    'role "r" has the field TemplatedPolicies',
    (log) =>
      proposeAcl(log, aclWrites.setRoles, { Roles: [AclRole.make({ ID, Name: "r", TemplatedPolicies })] }),
  ],
  [
    'auth method "m" has the field TokenNameFormat',
    (log) =>
      proposeAcl(log, aclWrites.setAuthMethods, { AuthMethods: [{ ...method, TokenNameFormat: "t" }] }),
  ],
  [
    `binding rule ${ID} has the BindType "policy"`,
    async (log) => {
      await proposeAcl(log, aclWrites.setAuthMethods, { AuthMethods: [method] });
      const rule = AclBindingRule.make({ ID, AuthMethod: "m", BindType: "policy" });
      return proposeAcl(log, aclWrites.setBindingRules, { BindingRules: [rule] });
    },
  ],
])("a Consul server cannot join, nor be given the snapshot, while %s", async (clause, write) => {
  const { store, consensus } = open();
  await write(consensus);
  expect(VersionGate.ofCandidate(consul, "dc1").findLoss("join", () => replicatedAdditions(store))).toContain(
    clause,
  );
  expect(() =>
    completeWork(refuseSnapshotAdditions(store, { ...testContext(store, consensus), pool: mixedPool })),
  ).toThrow(clause);
  expect(
    VersionGate.ofCandidate(self, "dc1").findLoss("join", () => replicatedAdditions(store)),
  ).toBeUndefined();
});

test("the remedy for a token's name is the command that removes it", async () => {
  const { store, consensus } = open();
  const Tokens = [AclToken.make({ AccessorID: ID, SecretID: ID, Name: "t" })];
  await proposeAcl(consensus, aclWrites.setTokens, { Tokens });
  expect([...storedAdditions(store)].map(({ remedy }) => remedy)).toEqual([
    'Run "proconsul acl token update -accessor-id=ID -name=".',
  ]);
});

test("a Raft peer that gossip does not know blocks only the first addition", async () => {
  const { store, consensus } = open();
  await consensus.addServer({ ...testServer, id: "unknown", address: "192.0.2.1:8300" });
  const gated = withFeatureGate(consensus, testContext(store, consensus));
  expect(await rejection(proposeConfigEntry(gated, requestOf(mesh)))).toThrow(
    "the version of the Raft peer 192.0.2.1:8300 is not known",
  );
  await proposeConfigEntry(consensus, requestOf(certificate));
  expect(await proposeConfigEntry(gated, requestOf(mesh))).toBe(true);
});

class Follower extends InstantConsensus {
  override status(): ConsensusStatus {
    return { ...super.status(), role: "follower" };
  }
  override onLeadership(): Disposable {
    return { [Symbol.dispose]: () => undefined };
  }
}

const sent = <R>(): Promise<R> => Promise.resolve(true as R);
const follower = new Follower(stateMachine(new StateStore()));

test.each<[string, (pool: typeof testPool) => Rpc]>([
  ["a client", (pool) => withWriteGate({ call: sent }, { pool, datacenter: "dc1" })],
  [
    "a follower",
    (pool) =>
      new Server({ ...testContext(new StateStore(), follower), pool }, configEntryEndpoints, {
        forward: sent,
        reaches: () => true,
        statsOf: async () => undefined,
      }),
  ],
])("%s does not send an addition to servers that would drop it", async (_name, rpcOn) => {
  expect(await rejection(rpcOn(mixedPool).call(configEntryApply, requestOf(mesh)))).toThrow(
    "The field ValidateClusters requires all servers to run a current Proconsul: a server of dc1 does not",
  );
  expect(await rpcOn(mixedPool).call(configEntryApply, requestOf({ Kind: "mesh" }))).toBe(true);
  expect<unknown>(await rpcOn(mixedPool).call(configEntryDelete, requestOf(certificate, "delete"))).toBe(
    true,
  );
  expect(await rpcOn(testPool).call(configEntryApply, requestOf(mesh))).toBe(true);
});

test.each([
  ["leader", open().consensus],
  ["follower", follower],
])("a %s checks a snapshot before it is restored", async (_name, consensus) => {
  const options = { tools, store: new StateStore(), clock: stoppedClock, datacenter: "dc1" };
  const target = { datacenter: "dc1", allowStale: false };
  const saved = await new Snapshots({ ...options, consensus: open().consensus }).save(target);
  const archive = await Array.fromAsync(saved.archive);
  const stateCheck = () => (): never => {
    throw new RpcError("too new");
  };
  const snapshots = new Snapshots({
    ...options,
    consensus,
    stateCheck,
    forwarder: () => ({ save: sent, authorize: () => Promise.resolve(), restore: sent }),
  });
  expect(await rejection(snapshots.restore(archive, target))).toThrow("too new");
});

test("among current servers, the gate neither encodes a write nor lists all members", async () => {
  const unused = mock(() => []);
  const method = { ...configEntryApply, request: { ...configEntryApply.request, encode: unused } };
  const receivers = { pool: { members: unused, servers: () => [self] }, datacenter: "dc1" };
  expect(await withWriteGate({ call: sent }, receivers).call(method, requestOf(mesh))).toBe(true);
  expect(unused).not.toHaveBeenCalled();
});

test.each([
  ["leader", open().consensus, 0],
  ["follower", follower, 1],
])(
  "a snapshot that passes a %s's check is restored by the leader, without a warning",
  async (_name, consensus, forwards) => {
    const options = { tools, store: new StateStore(), clock: stoppedClock, datacenter: "dc1" };
    const target = { datacenter: "dc1", allowStale: false };
    const saved = await new Snapshots({ ...options, consensus: open().consensus }).save(target);
    const archive = await Array.fromAsync(saved.archive);
    const [restore, onReport] = [mock(), mock()];
    const snapshots = new Snapshots({
      ...options,
      consensus,
      stateCheck: () => (store) =>
        refuseSnapshotAdditions(store, { ...testContext(options.store, consensus), pool: mixedPool }),
      forwarder: () => ({ save: sent, authorize: () => Promise.resolve(), restore }),
    });
    await snapshots.restore(archive, target, onReport);
    expect(restore).toHaveBeenCalledTimes(forwards);
    expect(onReport).not.toHaveBeenCalled();
  },
);
