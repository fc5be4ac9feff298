/**
 * Benchmarks a work queue on one durable server, beside BullMQ on a Redis that syncs each write:
 *
 *     bun bench/queues.ts [--program PROGRAM] [--redis PROGRAM --bullmq FOLDER]
 *                         [--only PATTERN] [--seconds N] [--rounds N] [--warm-up N]
 *
 * FOLDER is where `npm install bullmq ioredis` ran. Both clients run in this process.
 * Handlers do nothing, and finished jobs are deleted.
 */
import { parseArgs } from "node:util";
import { program } from "../tools/harness/program.ts";
import { cpuMeter } from "./support/meters.ts";
import { startBullMq, startProconsul, type BenchQueue, type QueueSystem } from "./support/queue-systems.ts";
import { renderTables, roundOptions, takeTurns, warmUp, type Figure, type Sample } from "./support/rounds.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: program },
    redis: { type: "string" },
    bullmq: { type: "string" },
    only: { type: "string", default: "" },
    seconds: { type: "string", default: "0.7" },
    ...roundOptions,
  },
});
const { redis, bullmq } = options;
if ((redis === undefined) !== (bullmq === undefined)) throw new Error("--redis and --bullmq need each other");
const durationMs = Number(options.seconds) * 1_000;
const manyCount = 32;
/** Backlog of a warm-up round, whose rate sizes the later ones. */
const firstBacklog = 500;
/** Jobs that each queue handles before any load, so that the JIT has compiled their path. */
const warmUpBacklog = Number(options["warm-up"]);
/** Jobs, or batches, of each load before it is measured. */
const loadWarmUpCount = warmUpBacklog / 40;
/** Lets the worker become idle before the next push. */
const idleMs = 3;

interface Result {
  readonly jobCount: number;
  readonly rate: number;
  readonly serverUs: number;
  readonly clientUs: number;
  /** Times from push to start. */
  readonly delaysMs?: readonly number[];
}

interface Round {
  readonly queue: BenchQueue;
  /** Number of jobs that the previous round handled in `--seconds`. */
  readonly backlog: number;
  /** Starts the clocks. The returned function reads them, given the number of jobs. */
  measure(this: void): (jobCount: number) => Result;
}

function startClocks(pid: number): (jobCount: number) => Result {
  const serverMs = cpuMeter([pid]);
  const usage = process.cpuUsage();
  const startMs = performance.now();
  return (jobCount) => {
    const rate = (jobCount * 1_000) / (performance.now() - startMs);
    const { user, system } = process.cpuUsage(usage);
    return { jobCount, rate, serverUs: (serverMs() * 1e3) / jobCount, clientUs: (user + system) / jobCount };
  };
}

/** Returns the number of pushed jobs. */
async function pushWhile(
  queue: BenchQueue,
  producerCount: number,
  continues: (count: number) => boolean,
): Promise<number> {
  let count = 0;
  const produce = async (): Promise<void> => {
    while (continues(count)) await queue.push((count += 1));
  };
  await Promise.all(Array.from({ length: producerCount }, produce));
  return count;
}

async function push({ queue, measure }: Round, producerCount: number): Promise<Result> {
  const endMs = performance.now() + durationMs;
  const read = measure();
  return read(await pushWhile(queue, producerCount, () => performance.now() < endMs));
}

async function pushBatches({ queue, measure }: Round): Promise<Result> {
  const endMs = performance.now() + durationMs;
  const read = measure();

  let count = 0;
  const nextId = (): number => (count += 1);
  while (performance.now() < endMs) await queue.pushAll(Array.from({ length: manyCount }, nextId));
  return read(count);
}

/** Measures from the first job's start to the last one's, which leaves out the worker's start and stop. */
async function drain({ queue, backlog, measure }: Round, concurrency: number): Promise<Result> {
  await pushWhile(queue, 4 * manyCount, (count) => count < backlog);
  const drained = Promise.withResolvers<Result>();
  const started = new Set<number>();
  let read: ReturnType<typeof measure> | undefined;
  await using _ = queue.work(concurrency, drained.reject, (id) => {
    read ??= measure();
    if (started.add(id).size === backlog) drained.resolve(read(backlog - 1));
  });
  return await drained.promise;
}

async function pushToStart({ queue, measure }: Round, concurrency: number): Promise<Result> {
  let started = Promise.withResolvers<number>();
  await using _ = queue.work(
    concurrency,
    (error) => started.reject(error),
    () => started.resolve(performance.now()),
  );
  const pushOne = async (id: number): Promise<number> => {
    started = Promise.withResolvers();
    const pushedMs = performance.now();
    const [startedMs] = await Promise.all([started.promise, queue.push(id)]);
    await Bun.sleep(idleMs);
    return startedMs - pushedMs;
  };
  // The first jobs wait for the worker's start.
  for (let count = 0; count < 5; count += 1) await pushOne(0);
  const delaysMs: number[] = [];
  const read = measure();
  for (const endMs = performance.now() + durationMs; performance.now() < endMs;)
    delaysMs.push(await pushOne(delaysMs.length));
  return { ...read(delaysMs.length), delaysMs };
}

const loads: Readonly<Record<string, (round: Round) => Promise<Result>>> = {
  "push, 1 producer": (round) => push(round, 1),
  [`push, ${manyCount} producers`]: (round) => push(round, manyCount),
  [`pushAll or addBulk of ${manyCount}, 1 producer`]: pushBatches,
  "drain, concurrency 1": (round) => drain(round, 1),
  [`drain, concurrency ${manyCount}`]: (round) => drain(round, manyCount),
  "push to start": (round) => pushToStart(round, 1),
};

function figuresOf(name: string, { rate, serverUs, clientUs, delaysMs }: Result): readonly Figure[] {
  const cpu = Object.entries({ server: serverUs, client: clientUs }).map(([role, value]) => ({
    table: `CPU µs of the ${role} per job`,
    name,
    value,
    lessIsBetter: true,
  }));
  if (delaysMs === undefined) return [{ table: "Jobs per second", name, value: rate }, ...cpu];
  const sorted = delaysMs.toSorted((a, b) => a - b);
  const delays = Object.entries({ median: 0.5, "99th percentile": 0.99 }).map(([label, share]) => ({
    table: "Milliseconds",
    name: `${name}, ${label}`,
    value: sorted[Math.floor(sorted.length * share)] ?? Number.NaN,
    lessIsBetter: true,
  }));
  return [...delays, ...cpu];
}

/** Returns a function that runs one round on a new queue. */
function runnerOf(system: QueueSystem, load: (round: Round) => Promise<Result>): () => Promise<Result> {
  let backlog = firstBacklog;
  return async () => {
    await using queue = system.open(`jobs-${crypto.randomUUID().slice(0, 8)}`);
    const result = await load({ queue, backlog, measure: () => startClocks(system.pid) });
    backlog = Math.max(firstBacklog, Math.round((result.rate * durationMs) / 1_000));
    return result;
  };
}

await using ours = await startProconsul(options.program);
await using peer = redis === undefined || bullmq === undefined ? undefined : await startBullMq(redis, bullmq);
const systems = peer === undefined ? [ours] : [ours, peer];
for (const system of warmUpBacklog > 0 ? systems : []) {
  await using queue = system.open("warm-up");
  await drain({ queue, backlog: warmUpBacklog, measure: () => startClocks(system.pid) }, manyCount);
}
const samples: Sample[] = [];
for (const [name, load] of Object.entries(loads)) {
  if (!new RegExp(options.only, "u").test(name)) continue;
  const runners = systems.map((system) => runnerOf(system, load));
  const warmUpCount = loadWarmUpCount * (load === pushBatches ? manyCount : 1);
  for (const run of runners) await warmUp(warmUpCount, async () => (await run()).jobCount);
  samples.push(...(await takeTurns(runners, options, async (run) => figuresOf(name, await run()))));
}
const names = systems.map(({ name }) => name);
console.log(renderTables(names, samples));
