import { describe, expect, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import type { SimHost } from "../cluster/host.ts";
import type { ClusterPlan } from "../cluster/plan.ts";
import { SimCluster } from "./cluster.ts";
import { http, type Reply, type Sending } from "./http.ts";

const places = ["client", "follower", "client's follower"] as const;
type Place = (typeof places)[number];
type Request = readonly [line: string, sending?: Sending];

const timeoutMs = 60_000;

function start(place: Place, plan: Partial<ClusterPlan> = {}, config: object = {}) {
  const cluster = new SimCluster({
    seed: 1,
    plan: { serverCount: 3, stepMs: 0, raftMultiplier: 10, ...plan },
    config,
  }).start();
  const { client, leader, servers } = cluster;
  const follower = must(
    servers.find((one) => one !== leader),
    "the cluster has a follower",
  );
  const host = place === "follower" ? follower : client;

  if (place === "client's follower") {
    // The client agent leaves the leader, if that is its server.
    leader.stall(900);
    cluster.run(() => http(client, "GET /v1/kv/a?stale"));
  }
  cluster.pass(2_500);
  expect(cluster.leader.name).toBe(leader.name);

  const get = (path: string): string => cluster.run(() => http(host, `GET /v1/kv/${path}`)).text;
  /** Stalls the next hop, or all that a client agent could choose, until the host has noticed. */
  const silence = (ms: number, noticeMs = 300): void => {
    const hops: readonly SimHost[] = place === "client" ? servers : [leader];
    for (const hop of hops) hop.stall(ms);
    cluster.spawn(() => http(host, "GET /v1/kv/a?consistent"));
    cluster.pass(noticeMs);
  };
  /** Sends the requests 5 ms apart. Returns a function that waits for the replies. */
  const send = (requests: readonly Request[]): (() => Reply[]) => {
    const replies = requests.map(([line, sending]) => {
      const reply = http(host, line, sending);
      cluster.pass(5);
      return reply;
    });
    return () => cluster.run(() => Promise.all(replies));
  };
  return { cluster, host, get, silence, send };
}

const statusesOf = (replies: readonly Reply[]): number[] => replies.map(({ status }) => status);
const put = (path: string, body: string): Request => [`PUT /v1/kv/${path}`, { body }];
const txn = (...ops: readonly object[]): Request => ["PUT /v1/txn", { body: ops.map((KV) => ({ KV })) }];
const set = (Key: string, value: string) => ({ Verb: "set", Key, Value: btoa(value) });

/** Each history must leave `7` in the key that it is named after. */
function histories(session: string): Record<string, readonly Request[]> {
  return {
    plain: [["DELETE /v1/kv/plain"], put("plain?ttl=10m", "7")],
    keyless: [["PUT /v1/session/create"], put("keyless?ttl=10m", "7")],
    left: [["DELETE /v1/kv/left", { signal: AbortSignal.abort() }], put("left?ttl=10m", "7")],
    "tree/a": [["DELETE /v1/kv/tree/?recurse"], put("tree/a?ttl=10m", "7")],
    large: [put("large", "x".repeat(400_000)), put("large?ttl=10m", "7")],
    lock: [put(`lock?acquire=${session}`, "1"), put(`lock?release=${session}&ttl=10m`, "7")],
    acquired: [["DELETE /v1/kv/acquired"], put(`acquired?acquire=${session}&ttl=10m`, "7")],
    counter: [put("counter", "5"), put("counter?add=2&ttl=10m", "")],
    txn: [["DELETE /v1/kv/txn"], txn(set("txn-other", "1"), { ...set("txn", "7"), TTL: "10m" })],
    chain: [["DELETE /v1/kv/chain"], txn(set("chain", "7"), set("link", "1")), put("link?ttl=10m", "2")],
    later: [put("later", "x".repeat(400_000)), put("later?ttl=10m", "1"), put("later", "7")],
    "team?ns=team": [["DELETE /v1/kv/team?ns=team"], put("team?ns=team&ttl=10m", "7")],
  };
}

describe.each([...places])("at a %s", (place) => {
  test(
    "a write with a TTL follows its caller's held writes",
    () => {
      const { cluster, host, get, silence, send } = start(place);
      cluster.run(() => http(host, "PUT /v1/namespace", { body: { Name: "team" } }));
      const { ID } = JSON.parse(cluster.run(() => http(host, "PUT /v1/session/create")).text);

      const values: Record<string, string> = {};
      for (const [path, requests] of Object.entries(histories(ID))) {
        silence(900);
        expect(statusesOf(send(requests)())).toEqual(requests.map(() => 200));
        values[path] = get(`${path}${path.includes("?") ? "&" : "?"}raw`).slice(0, 10);
        // A busy client agent would go to the leader directly.
        cluster.pass(500);
      }

      expect(values).toEqual(Object.fromEntries(Object.keys(values).map((path) => [path, "7"])));
      expect(cluster.claimProblem()).toBeUndefined();
    },
    timeoutMs,
  );

  test(
    "a write behind a released one renews a key that is due during the stall, on links of 300 ms",
    () => {
      const network = { delayMs: 150, longDelayMs: 0, longDelayRate: 0, lossRate: 0, copyRate: 0 };
      const { cluster, get, silence, send } = start(place, { network });
      const startMs = cluster.scheduler.nowMs;
      cluster.run(() => http(cluster.leader, "PUT /v1/kv/k?ttl=8s", { body: "1" }));
      const [{ ModifyIndex }] = JSON.parse(get("k"));

      cluster.pass(startMs + 6_000 - cluster.scheduler.nowMs);
      silence(2_800, 1_200);
      const renewal = txn(set("first", "2"), {
        ...set("k", "2"),
        Verb: "cas",
        Index: ModifyIndex,
        TTL: "1m",
      });

      expect(statusesOf(send([put("first", "1"), renewal])())).toEqual([200, 200]);
      expect([get("first?raw"), get("k?raw")]).toEqual(["2", "2"]);
    },
    timeoutMs,
  );
});

test.each(["follower", "client's follower"] as const)(
  "at a %s, a leader that never responds fails only the released writes and their TTL write",
  (place) => {
    const { cluster, get, silence, send } = start(place, { raftMultiplier: 2 });
    silence(600_000);

    const replies = send([
      ["DELETE /v1/kv/a"],
      ["PUT /v1/kv/a", { body: "other", from: "127.0.0.2" }],
      put("b", "1"),
      put("a?ttl=10m", "1"),
      ["DELETE /v1/kv/tree/?recurse"],
      put("tree/a?ttl=10m", "1"),
    ])();

    expect(statusesOf(replies)).toEqual([500, 200, 200, 500, 500, 200]);
    expect([get("a?raw"), get("b?raw"), get("tree/a?raw")]).toEqual(["other", "1", "1"]);
    expect(cluster.claimProblem()).toBeUndefined();
  },
  timeoutMs,
);

test(
  "a follower stops holding the writes of a client agent that has gone",
  () => {
    const { cluster, host, get, silence, send } = start("client's follower");
    silence(5_000);
    send([["DELETE /v1/kv/tree/?recurse"], put("tree/a?ttl=10m", "1"), put("b", "1")]);

    host.crash(false);
    cluster.pass(5_000);
    cluster.start();

    expect(statusesOf(send([put("tree/a?ttl=10m", "2"), put("b?ttl=10m", "2")])())).toEqual([200, 200]);
    expect([get("tree/a?raw"), get("b?raw")]).toEqual(["2", "2"]);
    expect(cluster.claimProblem()).toBeUndefined();
  },
  timeoutMs,
);

test(
  "a client agent's held write counts once against its rate limit",
  () => {
    const limits = { rpc_rate: 0.001, rpc_max_burst: 100 };
    const { cluster, host, silence, send } = start("client", {}, { limits });
    silence(900);
    const replies = send([["DELETE /v1/kv/a"]]);

    const reads = Array.from({ length: limits.rpc_max_burst }, () => http(host, "GET /v1/kv/b"));

    expect(statusesOf(replies())).toEqual([200]);
    expect(statusesOf(cluster.run(() => Promise.all(reads)))).toContain(429);
  },
  timeoutMs,
);
