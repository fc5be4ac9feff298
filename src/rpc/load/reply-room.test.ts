import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { Scheduler } from "../../lib/scheduling/scheduler.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { DirEntry, IndexedDirEntries } from "../../wire/kv/structs.ts";
import { kvsList } from "../../wire/rpc/methods.ts";
import { RpcPool, serverPoolOptions } from "../rpc-pool.ts";
import { defaultRpcListenerOptions, RpcListener } from "../rpc-server.ts";
import { noSnapshots, testMethod, testService } from "../testing/kit.ts";

const replyBytes = 2_000_000;

function startRead(scheduler: Scheduler, address: string): Job {
  const job = scheduler.startJob(address);
  job.startRead({ signal: undefined });
  return job;
}

/** Connects an agent to a server that is 100 ms away. */
async function connect(rowCount: number, kind: "read" | "write" = "read") {
  const clock = new ManualClock();
  const network = new MemoryNet({ defer: (run) => void clock.after(100, run) });
  const Value = new Uint8Array(replyBytes / rowCount);
  const reply = IndexedDirEntries.make({
    Entries: Array.from({ length: rowCount }, () => DirEntry.make({ Value })),
  });
  const method = { ...kvsList, kind };
  const service = testService([testMethod(method, () => Promise.resolve(reply))]);
  const deps = {
    service,
    snapshots: noSnapshots,
    clock,
    log: silentLog,
    metrics: noMetrics,
    retention: new Retention(),
  };
  const rpc = { host: "10.0.0.1", port: 8300 };
  await new RpcListener(deps, defaultRpcListenerOptions).listen(network.host(rpc.host), rpc);
  const pool = new RpcPool({ net: network.host("10.0.0.2"), clock }, serverPoolOptions);
  const call = async (job: Job) => {
    const sent = { method: { ...method, job }, request: method.request.zero, timeoutMs: 600_000 };
    return (await pool.call({ name: "far", rpc }, sent)).Entries?.length;
  };
  const passUntil = async (isDone: () => boolean) => {
    for (await settled(); !isDone(); await clock.pass(100)) expect(clock.monotonicMs()).toBeLessThan(600_000);
  };
  const finish = async <T>(calls: Promise<T>[]) => {
    let isDone = false;
    void Promise.allSettled(calls).then(() => (isDone = true));
    await passUntil(() => isDone);
    return Promise.all(calls);
  };
  return { clock, call, passUntil, finish };
}

test("replies that arrive slowly leave room for local reads, also of their own caller", async () => {
  const { clock, call, passUntil, finish } = await connect(20);
  const agent = new Scheduler(clock);
  const calls = Array.from({ length: 8 }, async (_, at) => {
    using job = startRead(agent, `host ${at % 4}`);
    return await call(job);
  });
  await passUntil(() => agent.claimCount === 8);
  expect(agent.budgets().transfers.heldBytes).toBeLessThan(8 * replyBytes);
  expect(startRead(agent, "host 0").reserve()).toBeUndefined();
  expect(await finish(calls)).toEqual(Array(8).fill(20));
});

test("replies stop arriving when their caller's share is full", async () => {
  const { clock, call, passUntil, finish } = await connect(20);
  const agent = new Scheduler(clock, { memoryLimitBytes: 256 << 20 });
  const calls = Array.from({ length: 10 }, async () => {
    using job = startRead(agent, "host");
    return await call(job);
  });
  await passUntil(() => agent.budgets().transfers.waitingCount > 0);
  expect(agent.budgets().transfers.heldBytes).toBeLessThan(6 * replyBytes);
  expect([await finish(calls), agent.claimCount]).toEqual([Array(10).fill(20), 0]);
});

test("slow readers of equal replies count once toward the budget", async () => {
  const { clock, call, finish } = await connect(20);
  const agent = new Scheduler(clock, { memoryLimitBytes: 256 << 20 });
  const first = startRead(agent, "first");
  await finish([call(first)]);
  expect(first.source?.bytes).toBeWithin(replyBytes, 1.1 * replyBytes);
  for (let at = 0; at < 40; at += 1) {
    Object.assign(startRead(agent, `host ${at}`), { source: first.source }).hold(1);
  }
  expect(startRead(agent, "other").reserve()).toBeUndefined();
});

test.each([
  [20, "read"],
  [20, "write"],
  [400, "write"],
] as const)("a server holds one frame of an unread reply with %d rows to a %s", async (rowCount, kind) => {
  const { clock, call, passUntil, finish } = await connect(rowCount, kind);
  const calling = call(new Scheduler(clock).startJob(""));
  await passUntil(() => clock.slicer.claimCount > 0);
  expect(clock.slicer.budgets().transfers.heldBytes).toBeLessThan(600_000);
  expect([await finish([calling]), clock.slicer.claimCount]).toEqual([[rowCount], 0]);
});

test("the frames of a long reply take turns", async () => {
  const { clock, call, finish } = await connect(400);
  const startJob = clock.slicer.startJob.bind(clock.slicer);
  let turnCount = 0;
  clock.slicer.startJob = (address) => {
    const job = startJob(address);
    const checkpoint = job.checkpoint.bind(job);
    job.checkpoint = (queue) => checkpoint(queue).then(() => void (turnCount += 1));
    return job;
  };
  await finish([call(new Scheduler(clock).startJob(""))]);
  expect(turnCount).toBeGreaterThan(replyBytes / (256 * 1024));
});
