/** The misbehaving application. It has a thread of its own, so that it does not delay the bystander's timing. */
import { once } from "node:events";
import { Agent, request } from "node:http";
import { parentPort, Worker, workerData, type MessagePort } from "node:worker_threads";
import { must } from "../../src/lib/assert.ts";

export interface Call {
  readonly path: string;
  /** Makes the request a `PUT`. */
  readonly body?: string;
  readonly timeoutMs?: number;
}

export interface Application {
  readonly url: string;
  readonly token: string;
}

export interface Timed {
  /** 0 for a timeout or a broken connection. */
  readonly status: number;
  readonly ms: number;
}

interface Noise extends Application {
  readonly name: string;
  readonly nodeCount: number;
  readonly policyId: string;
  readonly connections: number;
  readonly seconds: number;
}

const agent = new Agent({ keepAlive: true });
const large = "x".repeat(400_000);
const rules = Array.from({ length: 8_000 }, (_, at) => `key_prefix "team/${at}/" { policy = "write" }`).join(
  "\n",
);

export const noises: Readonly<Record<string, (serial: number, noise: Noise) => Call>> = {
  "small writes": (serial) => ({ path: `kv/noise/${serial % 1_000}`, body: `${serial}` }),
  "transactions of 64 writes": (serial) => {
    const operations = Array.from({ length: 64 }, (_, at) => ({
      KV: { Verb: "set", Key: `noise/${(serial % 100) * 64 + at}`, Value: btoa(`${serial}`) },
    }));
    return { path: "txn", body: JSON.stringify(operations) };
  },
  "values of 400 kB": (serial) => ({ path: `kv/noise/${serial % 20}`, body: `${serial}${large}` }),
  "polls a changing tree": () => ({ path: "kv/tree/?recurse" }),
  "the same, gives up after 1 s": () => ({ path: "kv/tree/?recurse", timeoutMs: 1_000 }),
  "a filter for each node": (serial, { nodeCount }) => ({
    path: `health/state/any?filter=${encodeURIComponent(`Node == "host-${serial % nodeCount}"`)}`,
  }),
  "policies of 8,000 rules": (serial, { policyId }) => ({
    path: `acl/policy/${policyId}`,
    body: JSON.stringify({ Name: "teams", Rules: `# ${serial}\n${rules}` }),
  }),
  "costly filters": (serial) => {
    const patterns = [30, 31, 32, 33].map((gap) => `Output matches "[0-7].{${gap}}[x-z]{2}${serial}?"`);
    return { path: `health/state/warning?filter=${encodeURIComponent(patterns.join(" or "))}` };
  },
};

/** Discards the response's body. Never rejects. */
export function timeCall(
  { url, token }: Application,
  { path, body, timeoutMs = 30_000 }: Call,
): Promise<Timed> {
  return new Promise((resolve) => {
    const startMs = performance.now();
    const end = (status = 0): void => {
      clearTimeout(timer);
      resolve({ status, ms: performance.now() - startMs });
      if (status === 0) sent.destroy();
    };
    const timer = setTimeout(() => end(), timeoutMs);
    const options = {
      method: body === undefined ? "GET" : "PUT",
      agent,
      headers: { "X-Consul-Token": token },
    };
    const sent = request(`${url}/v1/${path}`, options, (response) => {
      response.on("error", () => end()).on("end", () => end(response.statusCode));
      response.resume();
    });
    sent.on("error", () => end()).end(body);
  });
}

/** Returns the number of responses by status. */
export async function makeNoise(noise: Noise): Promise<unknown> {
  const worker = new Worker(import.meta.filename, { workerData: noise });
  try {
    return (await once(worker, "message"))[0];
  } finally {
    await worker.terminate();
  }
}

async function run(port: MessagePort, noise: Noise): Promise<void> {
  const callOf = must(noises[noise.name], "the noise is listed");
  const statuses: Record<number, number> = {};
  const endMs = performance.now() + noise.seconds * 1_000;
  let serial = 0;
  const repeat = async (): Promise<void> => {
    while (performance.now() < endMs) {
      const { status } = await timeCall(noise, callOf(serial++, noise));
      statuses[status] = (statuses[status] ?? 0) + 1;
      if (status !== 200) await Bun.sleep(100);
    }
  };
  for (let at = 0; at < noise.connections; at += 1) void repeat();
  await Bun.sleep(endMs - performance.now());
  agent.destroy();
  port.postMessage(statuses);
}

if (parentPort !== null) void run(parentPort, workerData as Noise);
