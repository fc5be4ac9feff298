/** The etcd engine on a real etcd: the consensus contract, and the failures that only this engine has. */
import { afterAll, beforeAll, describe, expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { cpSync, rmSync } from "node:fs";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { EtcdClient } from "../../src/etcd/client.ts";
import { LeadershipLostError, serversFormQuorum } from "../../src/ports/consensus.ts";
import { monotonicMs } from "../../src/lib/clock.ts";
import { silentLog, type Log } from "../../src/lib/log.ts";
import type { Net } from "../../src/lib/net.ts";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { text } from "../../src/raft/node/testing/kit.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { systemNet } from "../../src/runtime/net/system-net.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { compact, leaseKeepAlive, range, txn } from "../../src/wire/etcd/api.ts";
import { statusError } from "../../src/wire/etcd/errors.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { consensusContract, expectEverywhere, leaderOf, numbered } from "../support/consensus-contract.ts";
import { startEtcd, type EtcdCluster } from "../../tools/harness/etcd-server.ts";
import { EtcdNodes, hasEtcd, Link, lost, type EtcdServer, type NodesOptions } from "./nodes.ts";

let etcd: EtcdCluster;
beforeAll(async () => {
  if (hasEtcd) etcd = await startEtcd();
});
afterAll(async () => {
  if (hasEtcd) await etcd[Symbol.asyncDispose]();
});

const noSnapshots = { schedule: { snapshotThreshold: 1_000_000 } };

async function start(count: number, options: NodesOptions = {}, { endpoints } = etcd) {
  const nodes = await new EtcdNodes(endpoints, options).start(count);
  const [leader, follower] = nodes.servers as [EtcdServer, EtcdServer];
  return Object.assign(nodes, { leader, follower });
}

async function write({ node }: EtcdServer, items: readonly string[]): Promise<void> {
  for (const item of items) await node.propose(text(item));
}

/** Collects the `error` fields of warnings. */
function warningLog(): Log & { readonly errors: string } {
  const warn: Log["warn"] = (_, fields) => void (log.errors += `${fields?.["error"]}\n`);
  const log = { ...silentLog, warn, errors: "" };
  return log;
}

const problemOf = ({ node }: EtcdServer): string => node.status().externalLog?.problem ?? "";
const mentions = (message: Uint8Array, word: string): boolean => Buffer.from(message).includes(word);

describe.skipIf(!hasEtcd)("contract", () => {
  consensusContract(() => new EtcdNodes(etcd.endpoints, { leaseTtlMs: 4_000 }).start(3));
});

describe.skipIf(!hasEtcd)("appends", () => {
  test("lost requests, lost responses, reordering and late duplicates apply each command once", async () => {
    await using nodes = await start(2);
    const { node, link } = nodes.leader;
    let count = 0;
    const late: Promise<unknown>[] = [];
    link.intercept = async ({ path }, send) => {
      if (path !== txn.path) return send();
      count += 1;
      const fault = count % 7;
      if (fault === 1) throw lost();
      if (fault === 2) return send().then(() => Promise.reject(lost()));
      if (fault === 3) await Bun.sleep(10);
      if (fault !== 4) return send();
      late.push(Bun.sleep(150).then(send).catch(String));
      throw lost();
    };
    const items = numbered(2_000);
    const results = await Promise.all(items.map((item) => node.propose(text(item))));
    expect(results).toEqual(items.map((_, at) => at + 1));
    await Promise.all(late);
    await nodes.restart();
    await expectEverywhere(nodes, items);
  });

  test("a deposed leader's delayed append is fenced, and its unfinished command is dropped", async () => {
    await using nodes = await start(2, { ...noSnapshots, payloadBytesMax: 1_000 });
    const { leader, follower } = nodes;
    const held = Promise.withResolvers<() => Promise<Uint8Array>>();
    leader.link.intercept = ({ message }, send) => {
      if (!mentions(message, "THE END")) return send();
      held.resolve(send);
      return new Promise(() => undefined);
    };
    const { lastIndex } = leader.node.status();
    const outcome = rejection(leader.node.propose(text(`${"x".repeat(2_500)}THE END`)));
    const send = await held.promise;
    await nodes.until(() => follower.node.status().lastIndex === lastIndex + 2);
    await etcd.ctl("del", `${nodes.prefix}/@meta/leader`);
    expect(await outcome).toThrow(LeadershipLostError);
    expect(txn.decode(await send())).toBe(false);
    await (await leaderOf(nodes)).node.propose(text("next"));
    await expectEverywhere(nodes, ["next"]);
  });

  test("a request over etcd's limit names the setting, and later writes succeed", async () => {
    await using nodes = await start(1, { payloadBytesMax: 1_900_000 });
    const { node } = nodes.leader;
    expect(await rejection(node.propose(new Uint8Array(1_800_000)))).toThrow("etcd.max_request_bytes");
    await (await leaderOf(nodes)).node.propose(text("a"));
    await expectEverywhere(nodes, ["a"]);
  });
});

describe.skipIf(!hasEtcd)("following", () => {
  test("a follower resumes after etcd has compacted the revisions that it missed", async () => {
    await using nodes = await start(2, noSnapshots);
    nodes.isolate(nodes.follower);
    await write(nodes.leader, numbered(150));
    await nodes.until(() => problemOf(nodes.follower) !== "");
    await etcd.compact();
    nodes.heal();
    await expectEverywhere(nodes, numbered(150));
    await nodes.until(() => problemOf(nodes.follower) === "");
  });

  test("a server catches up over a link that is too slow for a full page of records", async () => {
    await using nodes = await start(2, noSnapshots);
    const { leader, follower } = nodes;
    const items = numbered(6).map((item) => item.padEnd(10_000));
    nodes.isolate(follower);
    await write(leader, items);
    await nodes.until(() => problemOf(follower) !== "");
    follower.link.intercept = async (_, send) => {
      const response = await send();
      if (response.length > 25_000) throw lost();
      return response;
    };
    nodes.heal();
    await expectEverywhere(nodes, items);
  });

  test("a follower with a paused command limits its backlog, and then catches up", async () => {
    await using nodes = await start(2, noSnapshots);
    const { leader, follower } = nodes;
    const items = ["long", ...numbered(10_000)];
    let isPaused = true;
    follower.machine.isPaused = (item) => isPaused && item === "long";
    for (let at = 0; at < items.length; at += 500)
      await Promise.all(items.slice(at, at + 500).map((item) => leader.node.propose(text(item))));
    await nodes.until(() => follower.node.status().lastIndex > 8_192);
    const { lastIndex } = follower.node.status();
    isPaused = false;
    expect(lastIndex).toBeLessThan(9_000);
    await expectEverywhere(nodes, items);
  });

  test("a watch that stalls without an error is noticed", async () => {
    await using nodes = await start(2);
    nodes.follower.link.isWatchStalled = true;
    await write(nodes.leader, ["a"]);
    await expectEverywhere(nodes, ["a"]);
  });
});

describe.skipIf(!hasEtcd)("leadership", () => {
  test("a single survivor leads, and a read replica never does", async () => {
    await using nodes = await start(3);
    await write(nodes.leader, ["a"]);
    const replica = await nodes.add({ mayLead: false });
    for (const { node } of nodes.servers.slice(0, 3)) await node.close();
    const fresh = await nodes.add();
    expect(await leaderOf(nodes)).toBe(fresh);
    await write(fresh, ["b"]);
    await nodes.until(() => replica.machine.items.length === 2);
    expect(fresh.machine.items).toEqual(["a", "b"]);
    expect(serversFormQuorum(fresh.node.status())).toBe(false);
  });

  test("a leader that restarts takes its key back without waiting for the lease", async () => {
    await using nodes = await start(2, { leaseTtlMs: 600_000 });
    nodes.isolate(nodes.leader);
    await nodes.leader.node.close();
    const again = await nodes.add({ id: nodes.leader.id });
    expect(await leaderOf(nodes)).toBe(again);
  });

  test("a leader that was paused beyond its lease says so before its timer runs", async () => {
    await using nodes = await start(1, { leaseTtlMs: 600_000 });
    const { node } = nodes.leader;
    expect(node.status().leaseMs).toBeUndefined();

    const laterMs = monotonicMs(systemClock.monotonicMs() + 600_000);
    using _ = spyOn(systemClock, "monotonicMs").mockReturnValue(laterMs);
    expect(node.status()).toMatchObject({ role: "leader", leaseMs: 0 });
  });

  test.concurrent("a leader that can renew its lease but cannot read steps down", async () => {
    await using nodes = await start(1, { leaseTtlMs: 1_000 });
    const { node, link } = nodes.leader;
    link.intercept = ({ path }, send) => (path === range.path ? new Promise(() => undefined) : send());
    await nodes.until(() => node.status().role === "follower" && problemOf(nodes.leader) !== "");
  });

  test.concurrent("a leader whose renewals fail names the cause", async () => {
    const log = warningLog();
    await using nodes = await start(1, { leaseTtlMs: 1_000, log });
    nodes.leader.link.intercept = ({ path }, send) =>
      path === leaseKeepAlive.path ? Promise.reject(lost()) : send();
    await nodes.until(() => log.errors.includes("not renewed in time: lost on the way"));
  });

  test.concurrent("the lease is renewed through etcd's gRPC proxy", async () => {
    using proxy = await etcd.startProxy();
    await using nodes = new EtcdNodes(proxy.endpoints, { leaseTtlMs: 2_000 });
    const { link } = await until("the proxy listens", () => nodes.add());
    const ttls: number[] = [];
    link.intercept = async ({ path }, send) => {
      const response = await send();
      if (path === leaseKeepAlive.path) ttls.push(leaseKeepAlive.decode(response));
      return response;
    };
    await nodes.until(() => ttls.includes(2));
  });

  test.concurrent("the leader resumes if its successor does not take over", async () => {
    await using nodes = await start(2);
    nodes.isolate(nodes.follower);
    expect(await rejection(nodes.leader.node.transferLeadership())).toThrow("leadership transfer timeout");
    expect(await leaderOf(nodes)).toBe(nodes.leader);
  });
});

describe.skipIf(!hasEtcd)("snapshots", () => {
  test("an abandoned upload is never published, the next removes its pieces, and the log is truncated", async () => {
    await using nodes = await start(1, { payloadBytesMax: 100 });
    const { leader, prefix } = nodes;
    const stuck = Promise.withResolvers<void>();
    leader.link.intercept = ({ message }, send) => {
      if (!mentions(message, "@snapshot/") || !mentions(message, "/0000000000000001")) return send();
      stuck.resolve();
      return new Promise(() => undefined);
    };
    const items = numbered(30).map((item) => item.padEnd(30));
    await write(leader, items);
    await stuck.promise;
    const [orphan] = await etcd.keys(`${prefix}/@snapshot/`);
    expect(orphan).toBeString();
    expect(await etcd.keys(`${prefix}/@meta/snapshot`)).toEqual([]);
    await nodes.restart();
    await nodes.until(() => nodes.servers[0]!.node.status().lastSnapshotIndex > 30);
    const pieces = await etcd.keys(`${prefix}/@snapshot/`);
    expect(pieces).not.toContain(orphan!);
    expect(pieces.length).toBe(Math.ceil(JSON.stringify(items).length / 100));
    expect((await etcd.keys(`${prefix}/@log/`)).length).toBe(2);
    await nodes.add();
    await expectEverywhere(nodes, items);
  });

  test("writes continue while a restore uploads its state, and its index follows theirs", async () => {
    await using nodes = await start(2, { payloadBytesMax: 100 });
    const { node, link } = nodes.leader;
    const held = Promise.withResolvers<void>();
    const gate = Promise.withResolvers<void>();
    link.intercept = ({ message }, send) => {
      if (!mentions(message, "@snapshot/") || !mentions(message, "/0000000000000001")) return send();
      held.resolve();
      return gate.promise.then(send);
    };

    const items = numbered(30).map((item) => item.padEnd(30));
    const restoring = node.restore([text(JSON.stringify(items))]);
    await held.promise;
    await node.compactLog?.(node.status().lastIndex);
    await write(nodes.leader, numbered(30));
    expect(await rejection(node.restore([text("[]")]))).toThrow("is being restored");
    const { lastIndex } = node.status();

    gate.resolve();
    await restoring;
    expect(node.status().lastSnapshotIndex).toBe(lastIndex + 1);
    await write(nodes.leader, ["later"]);
    await nodes.add();
    await expectEverywhere(nodes, [...items, "later"]);
  });

  test("a changed or missing piece, and a missing entry, are reported", async () => {
    await using nodes = await start(1, noSnapshots);
    await nodes.leader.node.restore([text('["a"]')]);
    await write(nodes.leader, ["b", "c"]);
    const [entry = ""] = await etcd.keys(`${nodes.prefix}/@log/`);
    const [piece = ""] = await etcd.keys(`${nodes.prefix}/@snapshot/`);
    await etcd.ctl("del", entry);
    expect(await rejection(nodes.add())).toThrow("the log entry 3 is missing");
    await etcd.ctl("put", piece, '["x"]');
    expect(await rejection(nodes.add())).toThrow("has a wrong checksum");
    await etcd.ctl("del", piece);
    expect(await rejection(nodes.add())).toThrow(/a piece of the snapshot \S+ is missing/u);
  });

  test("the leader compacts etcd if it is asked to", async () => {
    await using nodes = await start(1, { compacts: true });
    const { header } = JSON.parse(await etcd.ctl("get", "-w", "json", "x")) as {
      header: { revision: number };
    };
    await until("the revision is compacted", async () => {
      await write(nodes.leader, numbered(10));
      return (await etcd.ctl("get", `--rev=${header.revision}`, "x").catch(String)).includes("compacted");
    });
    expect(nodes.leader.node.status().role).toBe("leader");
  });

  test("a snapshot waits until the log is as large as the last one", async () => {
    await using nodes = await start(1, { schedule: { snapshotThreshold: 1 } });
    const { node } = nodes.leader;
    const isCovered = (): boolean => node.status().compactedIndex === node.status().lastIndex;
    await write(nodes.leader, ["x".repeat(200_000)]);
    await until("the first snapshot", isCovered);
    const { compactedIndex } = node.status();
    const endMs = performance.now() + 1_000;
    await until("many checks have passed", async () => {
      await write(nodes.leader, ["a"]);
      return performance.now() > endMs;
    });
    expect(node.status().compactedIndex).toBe(compactedIndex);
    await write(nodes.leader, ["x".repeat(210_000)]);
    await until("the second snapshot", isCovered);
  });

  test("a user that may not compact is told what to do instead", async () => {
    const log = warningLog();
    await using nodes = await start(1, { compacts: true, log, schedule: { snapshotThreshold: 1 } });
    const denied = statusError("e1", { status: 7, text: "etcdserver: permission denied" });
    nodes.leader.link.intercept = ({ path }, send) =>
      path === compact.path ? Promise.reject(denied) : send();
    await until("a warning", async () => {
      await write(nodes.leader, ["a"]);
      return log.errors.includes("permission denied");
    });
    expect(log.errors).toContain("--auto-compaction-retention");
  });
});

describe.skipIf(!hasEtcd)("prefixes", () => {
  test("logs whose prefixes begin with one another stay apart", async () => {
    await using outer = await start(2, { prefix: "/shared" });
    await using longer = await start(2, { prefix: "/shared2" });
    await using inner = await start(2, { prefix: "/shared/log" });
    const all = [outer, longer, inner];
    for (const nodes of all) await write(nodes.leader, [nodes.prefix]);
    await outer.leader.node.restore([text('["/shared"]')]);
    for (const nodes of all) {
      await nodes.restart();
      await expectEverywhere(nodes, [nodes.prefix]);
    }
  });

  test("another datacenter's prefix and a newer layout are refused", async () => {
    await using nodes = await start(1);
    await using other = new EtcdNodes(etcd.endpoints, { prefix: nodes.prefix, datacenter: "dc2" });
    expect(await rejection(other.add())).toThrow("belongs to datacenter dc1, not dc2");
    await etcd.ctl("put", `${nodes.prefix}/@meta/cluster`, '{"layout":2}');
    expect(await rejection(nodes.add())).toThrow("has layout 2, but this release reads layout 1");
  });

  test("running servers stop writing to a wiped prefix, and keep their state for a snapshot", async () => {
    await using nodes = await start(2);
    await write(nodes.leader, ["a"]);
    await expectEverywhere(nodes, ["a"]);
    await etcd.ctl("del", "--prefix", `${nodes.prefix}/`);
    expect(await rejection(nodes.leader.node.propose(text("b")))).toThrow();
    await nodes.until(() => nodes.servers.every((one) => problemOf(one).includes("etcd was wiped")));
    expect(nodes.follower.node.status().leaderId).toBeUndefined();
    expect(Buffer.concat([...(await nodes.follower.node.snapshot()).state]).toString()).toBe('["a"]');
    expect(await etcd.keys(`${nodes.prefix}/`)).toEqual([]);
  });
});

describe.skipIf(!hasEtcd)("etcd's own failures", () => {
  test("an etcd that went back to a backup is detected, and a rescued snapshot brings all back", async () => {
    await using local = await startEtcd();
    await using nodes = await start(2, noSnapshots, local);
    const member = local.members[0]!;
    const swap = async (from: string, to: string): Promise<void> => {
      await member.kill();
      rmSync(to, { recursive: true, force: true });
      cpSync(from, to, { recursive: true, filter: (path) => !path.endsWith(".tmp") });
      member.start();
    };
    await write(nodes.leader, ["a"]);
    await swap(member.dataDir, `${member.dataDir}-backup`);
    await write(nodes.leader, ["b"]);
    await expectEverywhere(nodes, ["a", "b"]);
    await swap(`${member.dataDir}-backup`, member.dataDir);
    await nodes.until(() => nodes.servers.every((one) => problemOf(one).includes("went back in time")));
    const rescued = await nodes.follower.node.snapshot();
    await nodes.leader.node.close();
    nodes.servers.shift();
    const restarted = await nodes.add({ id: nodes.leader.id });
    await nodes.until(() => problemOf(restarted).includes(`older than the server ${nodes.follower.id}`));
    expect(nodes.servers.map(({ node }) => node.status())).toMatchObject([
      { role: "follower", externalLog: { hasLostEntries: true } },
      { role: "follower", externalLog: { hasLostEntries: false } },
    ]);
    nodes.isPartitioned = true;
    await leaderOf(nodes);
    // The new history grows past the follower's index, and must still be refused.
    await write(restarted, ["x", "y", "z"]);
    await nodes.until(() => problemOf(nodes.follower).includes(`of term ${restarted.node.status().term}`));
    expect(nodes.follower.machine.items).toEqual(["a", "b"]);
    await restarted.node.restore(rescued.state, rescued.index);
    await write(restarted, ["c"]);
    await expectEverywhere(nodes, ["a", "b", "c"]);
    expect(nodes.follower.node.status().externalLog?.hasLostEntries).toBe(false);
  });

  test.concurrent("a quota that the live log fills needs a higher quota, as the error says", async () => {
    await using local = await startEtcd({
      args: ["--quota-backend-bytes=1000000", "--backend-batch-limit=1"],
    });
    await using nodes = await start(1, noSnapshots, local);
    const refusal = (): Promise<Error> =>
      write(nodes.leader, Array(50).fill("x".repeat(100_000))).then(
        () => expect.unreachable(),
        (error: Error) => error,
      );
    expect((await refusal()).message).toContain("higher --quota-backend-bytes");
    await local.members[0]!.kill();
    local.members[0]!.start(["--quota-backend-bytes=100000000"]);
    await local.ready();
    await local.ctl("alarm", "disarm");
    await until("writes resume", () => nodes.leader.node.propose(text("again")).then(() => true));
  });

  test.concurrent("the CORRUPT alarm fails writes with its remedy, until it is disarmed", async () => {
    await using local = await startEtcd();
    await using nodes = await start(1, noSnapshots, local);
    const body = JSON.stringify({ action: "ACTIVATE", memberID: "1", alarm: "CORRUPT" });
    await fetch(`${local.endpoints[0]}/v3/maintenance/alarm`, { method: "POST", body });
    expect(await rejection(nodes.leader.node.propose(text("a")))).toThrow("etcdctl alarm list");
    expect(problemOf(nodes.leader)).toContain("corrupt cluster");
    await local.ctl("alarm", "disarm");
    await until("writes resume", () => nodes.leader.node.propose(text("again")).then(() => true));
  });

  test.concurrent("writes that keep failing for an unknown reason are refused with it", async () => {
    await using nodes = await start(1, { leaseTtlMs: 3_000 });
    const busy = statusError("e1", { status: 8, text: "etcdserver: too many requests" });
    nodes.leader.link.intercept = ({ path }, send) => (path === txn.path ? Promise.reject(busy) : send());
    expect(await rejection(nodes.leader.node.propose(text("a")))).toThrow();
    await nodes.until(() => problemOf(nodes.leader).includes("too many requests"));
  });

  test.concurrent("the addresses of one name are tried in turn, past one that hangs and one that refuses", async () => {
    await using silent = createServer().listen(0, "127.0.0.1");
    await once(silent, "listening");
    const sockets: Socket[] = [];
    silent.on("connection", (socket) => sockets.push(socket.resume()));
    const portOf = new Map([
      ["a", (silent.address() as AddressInfo).port],
      ["b", await freePortRun(1)],
      ["c", Number(new URL(etcd.endpoints[0]!).port)],
    ]);
    const net: Net = {
      ...systemNet,
      resolve: () => Promise.resolve(["c", "a", "b"]),
      connect: ({ host }, options) =>
        systemNet.connect({ host: "127.0.0.1", port: portOf.get(host)! }, options),
    };
    const client = new EtcdClient({
      endpoints: ["http://etcd.test:2379"],
      open: (endpoint, turn) => Object.assign(new Link(), { net }).open(endpoint, turn),
      credentials: undefined,
      log: silentLog,
    });
    expect(await rejection(client.call(range, { key: "none" }, 300))).toThrow("no response");
    expect((await client.call(range, { key: "none" })).found).toEqual([]);
    client.close();
    for (const socket of sockets) socket.destroy();
  });

  test("over the quota, writes fail with advice, reads continue, and writes resume after the cleanup", async () => {
    await using local = await startEtcd({
      args: ["--quota-backend-bytes=2000000", "--backend-batch-limit=1"],
    });
    await using nodes = await start(2, noSnapshots, local);
    const { node, machine } = nodes.leader;
    let refusal = "";
    for (let at = 0; refusal === ""; at += 1) {
      await local.ctl("put", "ballast", "x".repeat(100_000)).catch(String);
      await node.propose(text(`item ${at}`)).catch((error: unknown) => (refusal = String(error)));
    }
    expect(refusal).toMatch(/may still be applied.*database space exceeded.*alarm disarm/u);
    await node.verifyLeader();
    expect(await rejection(node.propose(text("refused")))).toThrow("database space exceeded");
    await local.compact();
    await local.ctl("defrag");
    await local.ctl("alarm", "disarm");
    await until("writes resume", () => node.propose(text("again")));
    await expectEverywhere(nodes, [...numbered(machine.items.length - 1), "again"]);
  });

  test("writes continue when the member in use is paused, and when the next is killed", async () => {
    await using local = await startEtcd({ count: 3 });
    await using nodes = await start(2, {}, local);
    const [first, second] = local.members;
    first!.signal("SIGSTOP");
    await write(nodes.leader, ["a"]);
    await expectEverywhere(nodes, ["a"]);
    first!.signal("SIGCONT");
    await second!.kill();
    await write(nodes.leader, ["b"]);
    await expectEverywhere(nodes, ["a", "b"]);
  });
});

test.skipIf(!hasEtcd)(
  "a requested compaction publishes a snapshot ahead of the schedule",
  async () => {
    await using nodes = await start(1, noSnapshots);
    const { node } = nodes.leader;
    await write(nodes.leader, ["a", "b"]);
    const { lastIndex, compactedIndex } = node.status();
    expect(compactedIndex).toBe(0);
    await node.compactLog?.(lastIndex);
    await until("the snapshot", () => (node.status().compactedIndex ?? 0) >= lastIndex);
  },
  60_000,
);
