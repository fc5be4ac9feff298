/** Sends large reads through three agents that forward to each other, with little memory and slow callers. */
import { pause } from "../../src/lib/async/pause.ts";
import type { SlicedWork } from "../../src/lib/async/sliced-work.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import type { Clock } from "../../src/lib/clock.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { must } from "../../src/lib/assert.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { Scheduler } from "../../src/lib/scheduling/scheduler.ts";
import type { Job } from "../../src/lib/scheduling/slicer.ts";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import { MemoryNet } from "../../src/lib/testing/memory-net.ts";
import { RpcPool, serverPoolOptions } from "../../src/rpc/rpc-pool.ts";
import { defaultRpcListenerOptions, RpcListener } from "../../src/rpc/rpc-server.ts";
import { noSnapshots, testMethod, testService } from "../../src/rpc/testing/kit.ts";
import { DirEntry, IndexedDirEntries, KeyRequest } from "../../src/wire/kv/structs.ts";
import { kvsGet } from "../../src/wire/rpc/methods.ts";

const agentCount = 3;
const requestCount = 40;
const runMsMax = 600_000;
/** Gives a caller room for two replies. */
const memoryLimitBytes = 64 * 1024 * 1024;
const reply = IndexedDirEntries.make({ Entries: [DirEntry.make({ Value: new Uint8Array(700_000) })] });

export interface LoadReport {
  /** `answered`, `abandoned`, `waiting` or an error, for each request. */
  readonly outcomes: readonly string[];
  /** The callers that the agents saw. */
  readonly origins: ReadonlySet<string>;
  readonly claimsMax: number;
  readonly claimsLeft: number;
}

interface World {
  readonly time: ManualClock;
  readonly network: MemoryNet;
  readonly rng: Rng;
  readonly origins: Set<string>;
}

interface SimulatedAgent {
  readonly scheduler: Scheduler;
  /** `route` has one digit for each further agent. */
  read(job: Job, route: string, signal: AbortSignal | undefined): Promise<typeof reply>;
}

async function startAgent({ time, network, rng, origins }: World, number: number): Promise<SimulatedAgent> {
  const scheduler = new Scheduler(time, { memoryLimitBytes });
  const clock: Clock = {
    monotonicMs: () => time.monotonicMs(),
    wallMs: () => time.wallMs(),
    after: (delayMs, run) => time.after(delayMs, run),
    slicer: scheduler,
  };
  const host = `10.0.0.1${number}`;
  const net = network.host(host);
  const pool = new RpcPool({ net, clock, originHeader: (_, address) => address }, serverPoolOptions);
  function* compute(): SlicedWork<typeof reply> {
    for (let left = rng.below(20); left > 0; left -= 1) {
      time.spend(1);
      yield;
    }
    return reply;
  }
  const read: SimulatedAgent["read"] = async (job, route, signal) => {
    origins.add(job.address);
    if (route === "") return job.run(compute());
    const server = { name: route.charAt(0), rpc: { host: `10.0.0.1${route.charAt(0)}`, port: 8300 } };
    const request = KeyRequest.make({ Key: utf8ByteString(route.slice(1)) });
    // No timeout may end a deadlock.
    return pool.call(server, { method: { ...kvsGet, job }, request, signal, timeoutMs: 2 * runMsMax });
  };
  const service = testService([
    testMethod(kvsGet, ({ Key }, signal, { job }) => read(must(job, "an RPC has a job"), Key, signal)),
  ]);
  const deps = { service, snapshots: noSnapshots, clock, log: silentLog, metrics: noMetrics };
  await new RpcListener(deps, defaultRpcListenerOptions).listen(net, { host, port: 8300 });
  return { scheduler, read };
}

async function sendRequest({ time, rng }: World, agent: SimulatedAgent, caller: string): Promise<string> {
  const leaving = new AbortController();
  const { signal } = leaving;
  if (rng.chance(1, 5)) time.after(rng.below(300), () => leaving.abort());
  using job = agent.scheduler.startJob(caller);
  job.startRead({ signal });
  const read = (): Promise<unknown> =>
    agent.read(job, Array.from({ length: rng.below(4) }, () => rng.below(agentCount)).join(""), signal);
  try {
    await (rng.chance(1, 8) ? Promise.all([read(), read()]) : read());
    if (rng.chance(1, 8)) await read();
    // The client stops reading for a while.
    if (rng.chance(1, 8)) await pause(time, 20_000, signal);
    return "answered";
  } catch (error) {
    return signal.aborted ? "abandoned" : messageOf(error);
  }
}

export async function runLoadSeed(seed: number, callers: readonly string[]): Promise<LoadReport> {
  const time = new ManualClock();
  const world = { time, network: new MemoryNet(), rng: seededRng(seed), origins: new Set<string>() };
  const agents = await Promise.all(Array.from({ length: agentCount }, (_, at) => startAgent(world, at)));
  const outcomes = Array<string>(requestCount).fill("waiting");
  for (const at of outcomes.keys()) {
    const agent = must(agents[world.rng.below(agentCount)], "the number is in range");
    void sendRequest(world, agent, callers[at % callers.length] ?? "").then((one) => (outcomes[at] = one));
  }
  const countClaims = (): number => agents.reduce((sum, { scheduler }) => sum + scheduler.claimCount, 0);
  let claimsMax = 0;
  while (outcomes.includes("waiting") && time.monotonicMs() < runMsMax) {
    await time.pass(100);
    claimsMax = Math.max(claimsMax, countClaims());
  }
  await time.pass(1_000);
  return { outcomes, origins: world.origins, claimsMax, claimsLeft: countClaims() };
}
