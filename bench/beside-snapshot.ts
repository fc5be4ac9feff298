/**
 * Read latency while a snapshot of many keys is saved:
 * `bun bench/beside-snapshot.ts [--peer PROGRAM] [--keys N]`.
 *
 * One client reads a key repeatedly, first alone, then concurrently with `GET /v1/snapshot`.
 */
import { Agent, request } from "node:http";
import { join } from "node:path";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";

const rounds = 5;
const quietMs = 3_000;
/** Maximum number of operations in a transaction. */
const keysATransaction = 128;
const fillers = 8;

/** Sends one request (PUT if it has a body) and discards the response body. */
function call(agent: Agent, url: string, body?: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const sent = request(url, { method: body === undefined ? "GET" : "PUT", agent }, (response) => {
      response.resume();
      response.on("error", reject);
      response.on("end", () =>
        response.statusCode === 200 ? resolve() : reject(new Error(`${url}: ${response.statusCode}`)),
      );
    });
    sent.on("error", reject);
    sent.end(body);
  });
}

async function fill(agent: Agent, target: Target, count: number): Promise<void> {
  let next = 0;
  const one = async (): Promise<void> => {
    while (next < count) {
      const first = next;
      next += keysATransaction;
      const sets = Array.from({ length: keysATransaction }, (_, at) => ({
        KV: { Verb: "set", Key: `bench/${first + at}`, Value: btoa(`value ${first + at} `.repeat(4)) },
      }));
      await call(agent, `${target.url}/v1/txn`, JSON.stringify(sets));
    }
  };
  await Promise.all(Array.from({ length: fillers }, one));
}

/** Reads until `end` settles. Returns the latencies in ascending order. */
async function readBeside(agent: Agent, target: Target, end: Promise<unknown>): Promise<readonly number[]> {
  const tookMs: number[] = [];
  let isOver = false;
  const over = end.finally(() => (isOver = true));
  while (!isOver) {
    const startMs = performance.now();
    await call(agent, `${target.url}/v1/kv/bench/7?raw`);
    tookMs.push(performance.now() - startMs);
  }
  await over;
  return tookMs.sort((a, b) => a - b);
}

async function measure(target: Target, count: number): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  await fill(agent, target, count);
  const pause = Bun.sleep(quietMs);
  const alone = await readBeside(agent, target, pause);
  const all: number[] = [];
  const longest: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    // Writes first; otherwise the previous snapshot would be reused.
    await call(agent, `${target.url}/v1/kv/bench/new`, String(round));
    const tookMs = await readBeside(agent, target, call(agent, `${target.url}/v1/snapshot`));
    all.push(...tookMs);
    longest.push(tookMs.at(-1) ?? 0);
  }
  agent.destroy();
  all.sort((a, b) => a - b);
  longest.sort((a, b) => a - b);
  const p999 = all[Math.floor(all.length * 0.999)] ?? 0;
  const figures = [alone.at(-1) ?? 0, p999, longest[Math.floor(rounds / 2)] ?? 0].map((ms) => ms.toFixed(1));
  console.log(`| ${target.name} | ${count} | ${figures.join(" | ")} | ${target.memoryMib().toFixed(0)} |`);
}

function option(name: string): string | undefined {
  const at = process.argv.indexOf(name);
  return at < 0 ? undefined : process.argv[at + 1];
}

const programs = [["proconsul", join(import.meta.dirname, "../bin/proconsul")] as const];
const peer = option("--peer");
console.log(
  "| program | keys | longest alone, ms | p99.9 beside, ms | longest beside, median of rounds, ms | MiB |\n|---|---|---|---|---|---|",
);
for (const [name, program] of peer === undefined ? programs : [...programs, ["peer", peer] as const]) {
  const target = await startTarget(name, program);
  try {
    await measure(target, Number(option("--keys") ?? 1_000_000));
  } finally {
    await target.stop();
  }
}
