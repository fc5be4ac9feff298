/** Times a small read from a thread of its own, so that pauses of the load generator do not count as the server's. */
import { once } from "node:events";
import { parentPort, Worker, workerData, type MessagePort } from "node:worker_threads";
import { forEachConcurrently, HttpClient } from "./http-client.ts";

/** The key must exist. */
export const probedKey = "/v1/kv/bench/first";
/** Stale, so that a follower answers by itself. */
const path = `${probedKey}?stale`;
/** A stall can read shorter by this much. */
const intervalMs = 5;

/** Sends the read `count` times. */
export async function warmUpRead(url: string, count: number): Promise<void> {
  using client = new HttpClient(url);
  await forEachConcurrently({ count, concurrency: 8 }, () => client.get(path));
}

/** Returns the longest latency of the read while `work` runs. */
export async function longestReadMs(url: string, work: () => Promise<void>): Promise<number> {
  const worker = new Worker(import.meta.filename, { workerData: url });
  try {
    await once(worker, "message");
    const result = once(worker, "message");
    await Promise.race([work(), result]);
    worker.postMessage("stop");
    return Number((await result)[0]);
  } finally {
    await worker.terminate();
  }
}

async function probe(port: MessagePort, url: string): Promise<void> {
  using client = new HttpClient(url);
  await client.get(path);
  const stopped = once(port, "message");
  port.postMessage("connected");
  let longestMs = 0;
  do {
    const startMs = performance.now();
    await client.get(path);
    longestMs = Math.max(longestMs, performance.now() - startMs);
  } while (!(await Promise.race([stopped, Bun.sleep(intervalMs)])));
  port.postMessage(longestMs);
}

if (parentPort !== null) void probe(parentPort, String(workerData));
