import { describe, expect, test } from "bun:test";
import type { Member } from "../../ports/members.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { memberActions, unknownNodeActions, type MemberAction, type MemberFacts } from "./members.ts";

const serverTags = {
  role: "consul",
  dc: "dc1",
  id: "id-1",
  segment: "",
  port: "8300",
  vsn: "2",
  raft_vsn: "3",
  build: "1.16.4:abc",
  grpc_tls_port: "8503",
} as const;
const clientTags = { role: "node", dc: "dc1", id: "id-1", build: "1.9.0:" } as const;

function member(tags: Readonly<Record<string, string>>, over: Partial<Member> = {}): Member {
  return {
    name: "n1",
    address: "10.0.0.1",
    port: 8301,
    tags,
    status: "alive",
    protocolMin: 1,
    protocolMax: 5,
    protocolCur: 2,
    delegateMin: 2,
    delegateMax: 5,
    delegateCur: 4,
    ...over,
  };
}

function facts(over: Partial<MemberFacts> = {}): MemberFacts {
  const one = over.member ?? member(clientTags);
  return {
    member: one,
    status: one.status,
    datacenter: "dc1",
    ownName: "leader",
    bootstrapServers: [],
    isIdAliveOnOtherNode: false,
    isNameAliveInOtherCase: false,
    node: undefined,
    serverService: undefined,
    gossipCheck: undefined,
    ...over,
  };
}

const node = Node.make({ Node: "n1", ID: "id-1", Address: "10.0.0.1", Meta: { a: "b" } });
const check = (status: string): HealthCheck =>
  HealthCheck.make({ Node: "n1", CheckID: "serfHealth", Status: status });
const service = NodeService.make({
  ID: "consul",
  Service: "consul",
  Port: 8300,
  Meta: {
    non_voter: "false",
    read_replica: "false",
    raft_version: "3",
    serf_protocol_current: "2",
    serf_protocol_min: "1",
    serf_protocol_max: "5",
    version: "1.16.4",
    grpc_tls_port: "8503",
  },
});

const kinds = (duties: readonly MemberAction[]): string => duties.map(({ kind }) => kind).join(" ");

describe("reconciliation actions for a member", () => {
  const server = member(serverTags);
  const client = { node, gossipCheck: check("passing") };
  const registered = { ...client, serverService: service };
  const cases: readonly (readonly [string, Partial<MemberFacts>, string])[] = [
    ["a new client", {}, "register"],
    ["a client that is registered", client, ""],
    ["a client that was failed", { node, gossipCheck: check("critical") }, "register"],
    ["a node that others registered", { node }, "register"],
    ["a client that moved", { ...client, node: { ...node, Address: "10.0.0.9" } }, "updateNode register"],
    ["a node without an id", { ...client, node: { ...node, ID: "" } }, "updateNode register"],
    [
      "a machine in place of another",
      { ...client, node: { ...node, ID: "id-9" } },
      "register updateNode register",
    ],
    [
      "a machine in place of one that failed",
      { node: { ...node, ID: "id-9" }, gossipCheck: check("critical") },
      "updateNode register",
    ],
    [
      "a machine in place of what others registered",
      { node: { ...node, ID: "id-9" } },
      "updateNode register",
    ],
    ["a client that was a server", { ...client, serverService: service }, "deregister"],
    [
      "a client with a service that its users call consul",
      { ...client, serverService: { ...service, Meta: { version: "7" } } },
      "",
    ],
    ["a new server", { member: server }, "joinServer register"],
    ["a server that is registered", { member: server, ...registered }, "joinServer"],
    [
      "a server that became another",
      { member: server, ...registered, serverService: { ...service, Meta: {} } },
      "joinServer register",
    ],
    [
      "a server on another port",
      { member: server, ...registered, serverService: { ...service, Port: 1 } },
      "joinServer register",
    ],
    ["a second server in bootstrap mode", bootstrap(["other"]), "report register"],
    ["the only server in bootstrap mode", bootstrap(["N1"]), "joinServer register"],
    ["a failed client", { status: "failed", node, gossipCheck: check("passing") }, "register"],
    ["a failed client that is known to be", { status: "failed", node, gossipCheck: check("critical") }, ""],
    ["a failed client that nobody registered", { status: "failed" }, "report"],
    ["a client that leaves", { status: "leaving", node }, ""],
    ["a client that left", { status: "left", node }, "deregister"],
    ["a client that left and is gone", { status: "left" }, ""],
    ["a server that left", { status: "left", node, member: server }, "removeServer deregister"],
    ["a server that is forgotten", { status: "reaped", node, member: server }, "removeServer deregister"],
    [
      "the old name of a server that was renamed",
      { status: "left", node, member: server, isIdAliveOnOtherNode: true },
      "deregister",
    ],
    ["the leader's own end", { status: "left", node, member: server, ownName: "N1" }, "report"],
    ["another datacenter's client", { member: member({ ...clientTags, dc: "dc2" }) }, "report"],
    ["another datacenter's server", { member: member({ ...serverTags, dc: "dc2" }) }, "report"],
    ["another segment's server", { member: member({ ...serverTags, segment: "x" }) }, "report"],
    ["a stranger", { member: member({}) }, "report"],
  ];
  for (const [title, over, expected] of cases) {
    test(`${title}: ${expected === "" ? "nothing" : expected}`, () => {
      expect(kinds(memberActions(facts(over)))).toBe(expected);
    });
  }

  test("reports a second server in bootstrap mode in the words that log scanners match", () => {
    const [report] = memberActions(facts(bootstrap(["other"])));
    expect(report).toMatchObject({
      text: expect.stringContaining("Only one node should be in bootstrap mode, not adding Raft peer."),
    });
  });

  function bootstrap(bootstrapServers: readonly string[]): Partial<MemberFacts> {
    return { member: member({ ...serverTags, bootstrap: "1" }), bootstrapServers };
  }
});

test("a new server is registered from its tags", () => {
  const [join, register] = memberActions(facts({ member: member(serverTags) }));
  expect(join).toEqual({ kind: "joinServer", id: "id-1", address: "10.0.0.1:8300" });
  expect(register).toMatchObject({
    request: {
      Datacenter: "dc1",
      Node: "n1",
      ID: "id-1",
      Address: "10.0.0.1",
      NodeMeta: { "consul-version": "1.16.4" },
      Service: { ID: "consul", Port: 8300, Weights: { Passing: 1, Warning: 1 }, Meta: service.Meta },
      Check: {
        CheckID: "serfHealth",
        Name: "Serf Health Status",
        Status: "passing",
        Output: "Agent alive and reachable",
      },
      SkipNodeUpdate: true,
    },
  });
});

test("a moved node keeps the fields that its agent wrote", () => {
  const known = { ...node, TaggedAddresses: { wan: "192.0.2.1" }, Locality: { Region: "r", Zone: "z" } };
  const [update] = memberActions(facts({ node: { ...known, Address: "10.0.0.9" } }));
  expect(update).toEqual({ kind: "updateNode", node: { ...known, Datacenter: "dc1" } });
});

test("a failed member changes only its check", () => {
  const [register] = memberActions(facts({ status: "failed", node }));
  expect(register).toMatchObject({
    request: {
      SkipNodeUpdate: true,
      Service: null,
      Check: { Status: "critical", Output: "Agent not live or unreachable" },
    },
  });
});

test("a replacement node takes over the name but none of the old node's data", () => {
  const former = { ...node, ID: "id-9", Address: "10.0.0.9", TaggedAddresses: { lan: "10.0.0.9" } };
  const duties = memberActions(facts({ node: former, gossipCheck: check("passing") }));
  expect(duties).toMatchObject([
    { request: { Node: "n1", ID: "id-9", SkipNodeUpdate: true, Check: { Status: "critical" } } },
    { node: { Node: "n1", ID: "id-1", Address: "10.0.0.1" } },
    { request: { Node: "n1", ID: "id-1", Address: "10.0.0.1", Check: { Status: "passing" } } },
  ]);
  expect(duties[1]).toMatchObject({
    node: { TaggedAddresses: null, Meta: { "consul-version": "1.9.0" } },
  });
});

test("a node unknown to gossip turns critical, then is deregistered", () => {
  const dayMs = 86_400_000;
  const duties = (status: string, ageMs: number): readonly MemberAction[] =>
    unknownNodeActions({
      node,
      gossipCheck: { ...check(status), LastTransition: 9 * dayMs - ageMs },
      datacenter: "dc1",
      nowMs: 9 * dayMs,
      rememberMs: 3 * dayMs,
    });
  expect(duties("passing", 5 * dayMs)).toMatchObject([
    { kind: "register", request: { Node: "n1", SkipNodeUpdate: true, Check: { Status: "critical" } } },
  ]);
  expect(duties("critical", 3 * dayMs - 1)).toEqual([]);
  expect(duties("critical", 3 * dayMs)).toMatchObject([
    { kind: "deregister", request: { Node: "n1", Datacenter: "dc1", ServiceID: "" } },
  ]);
});

test("a failed node is revived only after its agent's first sync, unlike a new node", () => {
  const unsynced = member({ ...clientTags, unsynced: "1" });
  const failed = { node, gossipCheck: check("critical") };
  const cases = [{ ...failed, member: unsynced }, failed, { member: unsynced }];
  expect(cases.map((one) => kinds(memberActions(facts(one))))).toEqual(["", "register", "register"]);
});
