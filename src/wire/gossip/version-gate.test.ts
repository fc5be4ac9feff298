import { expect, test } from "bun:test";
import type { Member } from "../../ports/members.ts";
import { features } from "./features.ts";
import { VersionGate } from "./version-gate.ts";

interface Cluster {
  /** Gossip status of a Consul server; absent if gossip does not know it. */
  readonly status?: Member["status"];
  readonly isPeer?: true;
  readonly isLogged?: true;
  readonly isStored?: true;
}

function gateOf({ status, isPeer, isLogged, isStored }: Cluster): VersionGate {
  const old = { name: "old", status, tags: { id: "old", dc: "dc1" } } as unknown as Member;
  const pool = {
    members: () => expect.unreachable("the gate reads only the servers"),
    servers: () => (status === undefined ? [] : [old]),
  };
  return new VersionGate(pool, "dc1", {
    peers: () => (isPeer ? [{ id: "old", address: "old:8300", voter: true }] : []),
    hasApplied: () => isLogged === true,
    needsLevel: () => isStored === true,
  });
}

test.each<[keyof typeof features, Cluster, string]>([
  ["keyTtl", { status: "alive" }, "Keys with a TTL require all servers to run Proconsul: old does not"],
  ["leases", { status: "failed" }, "A lease requires all servers to run a current Proconsul: old does not"],
  ["leaseExpiry", { status: "alive" }, "old does not"],
  ["keyHistory", { status: "failed", isPeer: true }, "old does not"],
  ["coordination", { status: "alive" }, "old does not"],
  ["coordination", { isPeer: true }, "the version of the Raft peer old:8300 is not known"],
  ["queueStalls", { status: "alive", isLogged: true }, "old does not"],
])("%s is refused with %j", (name, cluster, refusal) => {
  expect(gateOf(cluster).has(features[name])).toBe(false);
  expect(() => gateOf(cluster).require(features[name])).toThrow(refusal);
});

test.each<[keyof typeof features, Cluster]>([
  ["leases", { status: "left" }],
  ["leaseExpiry", { status: "failed" }],
  ["keyHistory", { status: "alive" }],
  ["keyHistory", { isPeer: true }],
  ["coordination", { status: "alive", isLogged: true }],
  ["coordination", { isPeer: true, isStored: true }],
  ["queueStalls", { isPeer: true, isLogged: true }],
])("%s is available with %j", (name, cluster) => {
  expect(gateOf(cluster).has(features[name])).toBe(true);
  expect(() => gateOf(cluster).require(features[name])).not.toThrow();
});

test("the gate sees an older server that joins or leaves after it was asked", () => {
  const old = { name: "old", status: "alive", tags: { dc: "dc1" } } as unknown as Member;
  let servers: readonly Member[] = [];
  const gate = new VersionGate({ members: () => servers, servers: () => servers }, "dc1");
  const answers = [[], [old], []].map((now) => {
    servers = now;
    return gate.has(features.leases);
  });
  expect(answers).toEqual([true, false, true]);
});
