import { describe, expect, test } from "bun:test";
import type { Member } from "../../../ports/members.ts";
import { monotonicMs } from "../../../lib/clock.ts";
import { serfCodec } from "../../../wire/gossip/serf-codec.ts";
import { lanChecks } from "./lan-checks.ts";
import { TestPool } from "./testing/pool.ts";
import { wanChecks } from "./wan-checks.ts";

const self = { nodeName: "self", nodeId: "id-self", datacenter: "dc1", segment: "" };
const nobody = (): undefined => undefined;

function member(
  name: string,
  tags: Readonly<Record<string, string>>,
  status: Member["status"] = "none",
): Member {
  return {
    name,
    address: `10.0.0.${name.charCodeAt(0)}`,
    port: 8301,
    tags: { role: "node", dc: "dc1", build: "1.16.4:abc", ...tags },
    status,
    protocolMin: 1,
    protocolMax: 5,
    protocolCur: 2,
    delegateMin: 2,
    delegateMax: 5,
    delegateCur: 4,
  };
}

describe("the LAN pool", () => {
  test.each<{ what: string; members: readonly Member[]; problem: string | undefined }>([
    { what: "an agent of the datacenter", members: [member("a", { id: "1" })], problem: undefined },
    { what: "this node", members: [member("SELF", { id: "id-self" })], problem: undefined },
    {
      what: "a node that is no agent",
      members: [member("a", { role: "web", dc: "dc9" })],
      problem: undefined,
    },
    {
      what: "this node's id under another name",
      members: [member("a", { id: "id-self" })],
      problem: "Member 'a' has conflicting node ID 'id-self' with this agent's ID",
    },
    {
      what: "this node's id under another name that is dead",
      members: [member("a", { id: "id-self" }, "failed")],
      problem: undefined,
    },
    {
      what: "one id twice",
      members: [member("a", { id: "1" }), member("b", { id: "1" })],
      problem: "Member 'b' has conflicting node ID '1' with member 'a'",
    },
    {
      what: "one id twice, of builds whose ids collide",
      members: [member("a", { id: "1", build: "0.8.4:" }), member("b", { id: "1", build: "0.8.4:" })],
      problem: undefined,
    },
    {
      what: "one id twice, one of them dead",
      members: [member("a", { id: "1" }, "failed"), member("b", { id: "1" })],
      problem: undefined,
    },
    {
      what: "one id twice at one address: an agent under a new name",
      members: [member("a", { id: "1" }), { ...member("b", { id: "1" }), address: member("a", {}).address }],
      problem: undefined,
    },
    {
      what: "one id twice, one of them left",
      members: [member("a", { id: "1" }, "left"), member("b", { id: "1" })],
      problem: undefined,
    },
    {
      what: "a client of another datacenter",
      members: [member("a", { id: "1", dc: "dc2" })],
      problem: "Member 'a' part of wrong datacenter 'dc2'",
    },
    {
      what: "a server of another datacenter",
      members: [member("a", { role: "consul", dc: "dc2" })],
      problem: "Member 'a' part of wrong datacenter 'dc2'",
    },
    {
      what: "another segment",
      members: [member("a", { segment: "alpha" })],
      problem: "Member 'a' part of wrong segment 'alpha' (expected '')",
    },
    {
      what: "another partition",
      members: [member("a", { ap: "p1" })],
      problem: "Member 'a' part of partition 'p1'; Partitions are a Consul Enterprise feature",
    },
  ])("$what", ({ members, problem }) => {
    const found = lanChecks(self)(members, nobody);
    expect(found?.replace(/: if one node is a clone .*/, "")).toBe(problem);
  });

  test("rejects a duplicate node ID, also through a third agent, until the first node is gone", () => {
    const check = lanChecks(self);
    const pool = new Map<string, Member>();
    const problemOf = (one: Member): string | undefined => check([one], (name) => pool.get(name));
    const first = member("first", { id: "1" });
    const clone = member("clone", { id: "1" });
    expect(problemOf(first)).toBeUndefined();
    // SWIM did not add the first node after all.
    expect(problemOf(clone)).toBeUndefined();
    expect(problemOf(first)).toBeUndefined();
    pool.set("first", { ...first, status: "alive" });
    expect(problemOf(clone)).toContain("conflicting node ID '1' with member 'first': if one node is a clone");
    expect(problemOf(first)).toBeUndefined();
    pool.set("first", { ...first, status: "failed" });
    expect(problemOf(clone)).toBeUndefined();
  });

  test("accepts this node's previous name while that is still listed as alive", () => {
    const local = member("self", { id: "id-self" });
    const former = { ...member("old", { id: "id-self" }), address: local.address };
    expect(lanChecks(self)([former], () => local)).toBeUndefined();
  });
});

describe("servers of different logs", () => {
  const raft = member("r", { role: "consul" }, "alive");
  const etcd = member("e", { role: "consul", log: "etcd:1" }, "alive");

  test("a server admits only servers of its own log, and all clients", () => {
    const onEtcd = lanChecks({ ...self, log: "etcd:1" });
    expect(onEtcd([etcd, member("c", {})], nobody)).toBeUndefined();
    expect(onEtcd([raft], nobody)).toContain(
      "'r' uses Raft, but the servers of this datacenter use the log etcd:1",
    );
    expect(onEtcd([{ ...raft, status: "failed" }], nobody)).toBeUndefined();
    expect(lanChecks({ ...self, log: "etcd:2" })([etcd], nobody)).toContain("'e' uses the log etcd:1");
    expect(lanChecks({ ...self, log: "" })([etcd], nobody)).toContain("this datacenter use Raft");
  });

  test("a client keeps to its servers until none of them is alive", () => {
    const check = lanChecks(self);
    expect(check([raft, etcd], nobody)).toContain("'e' uses");
    expect(check([raft], nobody)).toBeUndefined();
    const knowing = (one: Member) => (name: string) => (name === one.name ? one : undefined);
    expect(check([etcd], knowing(raft))).toContain("'e' uses");
    expect(check([{ ...etcd, name: "r" }], knowing(raft))).toBeUndefined();
    expect(check([etcd], knowing({ ...raft, status: "failed" }))).toBeUndefined();
  });
});

test("the WAN pool admits only servers", () => {
  const wan = wanChecks(({ tags }) => tags["role"] === "consul");
  expect(wan([member("s.dc2", { role: "consul", dc: "dc2" })], nobody)).toBeUndefined();
  expect(wan([member("s.dc2", { role: "consul" }), member("c", {})], nobody)).toBe(
    "Member 'c' is not a server",
  );
});

test("serf runs the check on alive messages and on push/pull", () => {
  const pool = new TestPool(serfCodec);
  const { serf } = pool.start("self", { check: lanChecks(self) });
  const meta = serfCodec.encodeTags({ role: "node", dc: "dc2" });
  const node = pool.swimNode("a", meta);
  const { name, address, incarnation, vsn } = node;
  const alive = { kind: "alive", node: name, address, incarnation, meta, vsn } as const;
  expect(serf.aliveProblem(alive)).toBe("Member 'a' part of wrong datacenter 'dc2'");
  expect(serf.mergeProblem([node])).toBe("Member 'a' part of wrong datacenter 'dc2'");
  expect(serf.aliveProblem({ ...alive, meta: new Uint8Array(513) })).toBe(
    "Encoded length of tags exceeds limit of 512 bytes",
  );
  serf.clock(monotonicMs(pool.nowMs));
});
