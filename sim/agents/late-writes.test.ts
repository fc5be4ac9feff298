/** An agent that gives a write up resets its connection, since TCP would deliver the write later. Nothing else does. */
import { afterEach, describe, expect, setDefaultTimeout, spyOn, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { clientPoolOptions, RpcPool } from "../../src/rpc/rpc-pool.ts";
import { DirEntry, KVSRequest } from "../../src/wire/kv/structs.ts";
import { kvsApply } from "../../src/wire/rpc/methods.ts";
import { rpcType } from "../../src/wire/rpc/rpc-type.ts";
import { managementSecret } from "../cluster/host-config.ts";
import type { SimHost } from "../cluster/host.ts";
import { StreamEnd } from "../cluster/stream.ts";
import { SimCluster, type ClusterOptions } from "./cluster.ts";
import { http, textOf, type Sending } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

setDefaultTimeout(timeoutMs);

const places = ["follower", "client"] as const;
type Place = (typeof places)[number];

/** TCP's first retransmission after a cut of 8 s comes 12.6 s after its start. */
const retransmissionMs = 13_000;

let resets: ReturnType<typeof spyOn<StreamEnd, "reset">>;
afterEach(() => resets.mockRestore());

/** Counts the resets of pooled connections. */
function resetCount(): number {
  return (resets.mock.contexts as StreamEnd[]).filter(({ firstByte }) => firstByte === rpcType.multiplex)
    .length;
}

/** Starts three servers with the default timing, and a client agent. */
function start(place: Place, { plan, config }: ClusterOptions = {}) {
  resets = spyOn(StreamEnd.prototype, "reset");
  const cluster = new SimCluster({
    plan: { serverCount: 3, stepMs: 0, raftMultiplier: 5, ...plan },
    config: { autopilot: { cleanup_dead_servers: false }, ...config },
  }).start();
  cluster.network.hasTcpBackoff = true;
  cluster.pass(3_000);

  const { leader, servers, client } = cluster;
  const follower = servers.find((one) => one !== leader)!;
  const host = place === "client" ? client : follower;
  const headers = cluster.plan.hasAcls ? { "x-consul-token": managementSecret } : {};
  const send = (line: string, sending?: Sending) => http(host, line, { headers, ...sending });
  const call = (line: string, sending?: Sending) => cluster.run(() => send(line, sending));
  call("PUT /v1/kv/warm");

  /** Repeats a write until it succeeds. Returns the status of its first attempt. */
  const insist = async (line: string, body: string): Promise<number> => {
    const { status } = await send(line, { body });
    if (status !== 200) await cluster.sleep(200).then(() => insist(line, body));
    return status;
  };
  /** Writes `old` and then `new`. Returns the first status, and the value once all connections have delivered. */
  const correct = (): readonly [number, string] => {
    const line = "PUT /v1/kv/mode";
    const status = cluster.run(() => insist(line, "old"));
    cluster.run(() => insist(line, "new"));
    cluster.pass(retransmissionMs);
    return [status, call("GET /v1/kv/mode?raw&consistent").text];
  };
  /** Returns the server that receives the host's next write. */
  const nextHop = (): SimHost => {
    using write = spyOn(StreamEnd.prototype, "write");
    call("PUT /v1/kv/warm", { body: "(probe)" });
    const at = write.mock.calls.findIndex(([bytes]) => Buffer.from(bytes).includes("(probe)"));
    const { remote } = write.mock.contexts[at] as StreamEnd;
    return must(
      servers.find(({ address }) => address === remote.host),
      "a server has received the write",
    );
  };
  return { cluster, leader, host, send, call, insist, correct, nextHop };
}

function cut(cluster: SimCluster, one: SimHost, { ms = 8_000, from = cluster.hosts } = {}): void {
  for (const { address } of from.filter((other) => other !== one)) {
    cluster.network.cut(one.address, address);
    cluster.network.cut(address, one.address);
  }
  cluster.scheduler.after(ms, undefined, () => cluster.network.heal());
}

describe("a write that its agent has given up does not replace a later one", () => {
  test.each([...places])("after a cut of the leader, at a %s", (place) => {
    const { cluster, leader, correct } = start(place);
    cut(cluster, leader);
    expect(correct()).toEqual([500, "new"]);
  });

  test("after `rpc_client_timeout`", () => {
    const { cluster, host, correct, nextHop } = start("client", {
      config: { limits: { rpc_client_timeout: "2s" } },
    });
    cut(cluster, nextHop(), { from: [host] });
    expect(correct()).toEqual([500, "new"]);
  });

  test("in another datacenter", () => {
    const datacenters = ["dc1", "dc2", "dc2", "dc2"];
    resets = spyOn(StreamEnd.prototype, "reset");
    const cluster = new SimCluster({
      plan: { serverCount: 4, agentCount: 0, datacenters, stepMs: 0, raftMultiplier: 5 },
      config: { retry_join_wan: ["10.0.0.1"], autopilot: { cleanup_dead_servers: false } },
    }).start();
    cluster.network.hasTcpBackoff = true;
    const [local, ...remote] = cluster.servers as [SimHost, ...SimHost[]];
    const put = (key: number, body: string) => http(local, `PUT /v1/kv/k${key}?dc=dc2`, { body });
    const keys = [...Array(20).keys()];
    const putAll = (body: string) => cluster.run(() => Promise.all(keys.map((key) => put(key, body))));
    cluster.pass(3_000);
    expect(putAll("first").map(({ text }) => text)).toEqual(keys.map(() => "true"));

    cut(
      cluster,
      remote.find(({ core }) => core?.consensus?.status().role === "leader")!,
    );
    expect(putAll("old").map(({ status }) => status)).toContain(500);
    expect(putAll("new").map(({ text }) => text)).toEqual(keys.map(() => "true"));
    cluster.pass(retransmissionMs);
    const values = keys.map((key) => cluster.run(() => http(local, `GET /v1/kv/k${key}?raw&dc=dc2`)).text);
    expect(values).toEqual(keys.map(() => "new"));
  });
});

test("a deposed leader forwards the write of an unknown sender, such as a server of another datacenter", () => {
  const { cluster, leader, call } = start("client");
  leader.stall(3_000);
  cluster.pass(3_500);
  expect(cluster.leader).not.toBe(leader);

  const life = must(cluster.client.life, "the client agent runs");
  const net = cluster.network.netOf({ address: "10.0.1.1", isOver: false, stalledUntilMs: 0 });
  const pool = new RpcPool({ net, clock: life.clock }, clientPoolOptions);
  const DirEnt = DirEntry.make({ Key: utf8ByteString("order"), Value: new TextEncoder().encode("paid") });
  const request = KVSRequest.make({ Datacenter: "dc1", Op: "set", DirEnt });
  const server = { name: leader.name, rpc: { host: leader.address, port: 8300 } };
  cluster.run(() => pool.call(server, { method: kvsApply, request }));

  expect(call("GET /v1/kv/order?raw").text).toBe("paid");
});

describe.each([...places])("at a %s, no connection is reset", (place) => {
  test("by a leader's pause below the limit, which fails no write", () => {
    const { cluster, leader, send } = start(place);
    leader.stall(4_000);
    const replies = [0, 50, 500, 3_000].map((ms) => cluster.sleep(ms).then(() => send(`PUT /v1/kv/k${ms}`)));

    const statuses = cluster.run(() => Promise.all(replies)).map(({ status }) => status);
    expect([statuses, resetCount()]).toEqual([[200, 200, 200, 200], 0]);
  });

  test("by a cancellation, so other applications' writes succeed", () => {
    const { cluster, send, call } = start(place);
    for (const server of cluster.servers) server.disk.extraSyncMs = 300;
    cluster.leader.stall(1_000);
    const other = send("PUT /v1/kv/other", { from: "127.0.0.2" });
    const cancelled = send("PUT /v1/kv/mode", { body: "old", signal: cluster.timeout(700) });
    cluster.pass(800);

    expect(call("PUT /v1/kv/mode", { body: "new" }).status).toBe(200);
    const statuses = cluster.run(() => Promise.all([other, cancelled])).map(({ status }) => status);
    expect([statuses, call("GET /v1/kv/mode?raw").text, resetCount()]).toEqual([[200, 500], "new", 0]);
  });

  test("by an abandoned read, renewal or snapshot", () => {
    const { cluster, send, call, nextHop } = start(place);
    const { ID } = JSON.parse(call("PUT /v1/session/create", { body: { TTL: "1m" } }).text);
    nextHop().stall(place === "client" ? 1_500 : 4_500);
    const lines = ["GET /v1/kv/warm", `PUT /v1/session/renew/${ID}`, "GET /v1/snapshot"];

    const replies = cluster.run(() => Promise.all(lines.map((line) => send(line))));
    expect([replies.map(({ status }) => status), resetCount()]).toEqual([[200, 200, 200], 0]);
  });

  test.each(["leave", "transfer"] as const)("by a leader's %s, which fails no write", (step) => {
    const { cluster, leader, send } = start(place);
    const write = (ms: number) => cluster.sleep(ms).then(() => send(`PUT /v1/kv/k${ms}`));
    const replies = Array.from({ length: 80 }, (_, at) => write(at * 100));
    cluster.pass(500);
    if (step === "transfer") cluster.spawn(() => http(leader, "POST /v1/operator/raft/transfer-leader"));
    else leader.leave();

    const failed = cluster.run(() => Promise.all(replies)).filter(({ status }) => status !== 200);
    expect([failed, resetCount()]).toEqual([[], 0]);
  });
});

test("a timeout at the only server resets no connection, so later writes succeed", () => {
  const config = { limits: { rpc_client_timeout: "2s" } };
  const { cluster, leader, send } = start("client", { plan: { serverCount: 1 }, config });
  leader.stall(2_500);
  const replies = [0, 1_000].map((ms) => cluster.sleep(ms).then(() => send(`PUT /v1/kv/k${ms}`)));

  const statuses = cluster.run(() => Promise.all(replies)).map(({ status }) => status);
  expect([statuses, resetCount()]).toEqual([[500, 200], 0]);
});

test.each([...places])("at a %s, waits and sessions outlast a reset", (place) => {
  const { cluster, leader, send, call, insist } = start(place);
  const sessions = [0, 1, 2].map(
    () => JSON.parse(call("PUT /v1/session/create", { body: { TTL: "1m", LockDelay: "0s" } }).text).ID,
  );
  const holders: string[] = [];
  const lock = async (ID: string): Promise<void> => {
    while ((await send(`PUT /v1/kv/lock?acquire=${ID}&queue=60s`)).text !== "true") await cluster.sleep(200);
    holders.push(ID);
  };
  for (const ID of sessions) {
    cluster.spawn(() => lock(ID));
    cluster.pass(100);
  }
  let events = "";
  const subscribe = { read: (part: Uint8Array | string) => void (events += textOf(part)) };
  cluster.spawn(() => send("GET /v1/stream?topic=kv:seen/", subscribe));
  const watch = send(`GET /v1/kv/warm?raw&index=${call("GET /v1/kv/warm").index}`);
  cluster.pass(100);

  cut(cluster, leader);
  expect(call("PUT /v1/kv/mode").status).toBe(500);
  expect(resetCount()).toBeGreaterThan(0);
  for (const key of ["seen/a", "seen/b", "warm"]) cluster.run(() => insist(`PUT /v1/kv/${key}`, "changed"));
  cluster.pass(retransmissionMs);
  for (const ID of sessions) call(`PUT /v1/kv/lock?release=${ID}`);
  cluster.pass(1_000);

  expect(cluster.run(() => watch).text).toBe("changed");
  expect(events.match(/(?<="Key":"seen\/)./gu)).toEqual(["a", "b"]);
  expect(JSON.parse(call("GET /v1/session/list").text)).toHaveLength(3);
  expect(holders).toEqual(sessions);
});

test.each([...places])(
  "at a %s, a close may follow the later write, while the leader is deposed",
  (place) => {
    const { cluster, leader, send, call } = start(place);
    cut(cluster, leader, { ms: 3_000, from: cluster.servers });
    cluster.spawn(() => send("PUT /v1/kv/mode", { body: "old", signal: cluster.timeout(920) }));
    cluster.pass(900);

    expect(call("PUT /v1/kv/mode", { body: "new" }).status).toBe(200);
    cluster.pass(retransmissionMs);
    expect([cluster.leader === leader, call("GET /v1/kv/mode?raw").text]).toEqual([false, "new"]);
  },
);

test("a large write that waits keeps its place before its correction, beside another token's denial", () => {
  const { cluster, send, call } = start("client", { plan: { hasAcls: true, memoryLimitBytes: 32 << 20 } });
  for (const server of cluster.servers) server.disk.extraSyncMs = 100;
  const body = "x".repeat(400_000);
  const large = Array.from({ length: 12 }, (_, at) => send(`PUT /v1/kv/k${at}`, { body }));
  cluster.pass(20);
  const denied = send("PUT /v1/kv/k11", { headers: {} });
  const correction = send("PUT /v1/kv/k11", { body: "new" });

  const statuses = cluster.run(() => Promise.all([denied, correction, ...large])).map(({ status }) => status);
  expect(statuses).toEqual([403, 200, ...large.map(() => 200)]);
  expect(cluster.hosts.some(({ waits }) => waits.waitingWrites > 0)).toBe(true);
  expect([call("GET /v1/kv/k11?raw").text, resetCount()]).toEqual(["new", 0]);
});
