/** Latency of a small read while the agent does heavy work for other clients. */
import { Agent, get } from "node:http";
import { AdsProxy } from "../tools/harness/ads-proxy.ts";
import { changingList, put } from "./loads.ts";
import type { Target } from "../tools/harness/measured-agent.ts";
import { runWrk } from "./wrk.ts";

export interface HeavyWork {
  readonly name: string;
  prepare?(target: Target): Promise<void>;
  run(target: Target, seconds: number): Promise<unknown>;
}

const proxyCount = 500;
const snapshotCount = 3;

async function saveSnapshots({ url }: Target): Promise<void> {
  for (let round = 0; round < snapshotCount; round += 1) {
    // Writes first; otherwise the previous snapshot would be reused.
    await put(url, "/v1/kv/bench/new", String(round));
    await (await fetch(`${url}/v1/snapshot`)).arrayBuffer();
  }
}

async function registerProxies({ url }: Target): Promise<void> {
  for (let at = 0; at < proxyCount; at += 1) {
    await put(url, "/v1/agent/service/register", {
      Kind: "connect-proxy",
      Name: `s${at}-proxy`,
      Port: 10_000 + at,
      Proxy: { DestinationServiceName: `s${at}` },
    });
  }
}

async function startProxies({ grpcPort }: Target): Promise<void> {
  const proxies = Array.from(
    { length: proxyCount },
    (_, at) => new AdsProxy({ grpcPort, id: `s${at}-proxy` }),
  );
  const isReady = ({ names }: AdsProxy): boolean => names.some((name) => name.startsWith("listener "));
  try {
    await Promise.all(proxies.map((proxy) => proxy.until(() => isReady(proxy))));
  } finally {
    for (const proxy of proxies) proxy[Symbol.dispose]();
  }
}

export const heavyWork: readonly HeavyWork[] = [
  { name: "nothing", run: (_, seconds) => Bun.sleep(seconds * 1_000) },
  {
    name: "lists of 100,000 changing keys",
    prepare: ({ url }) => changingList.prepare(url),
    run: (target, seconds) =>
      runWrk(target, { url: target.url, clients: 2, seconds, script: changingList.script }),
  },
  { name: "snapshots of 100,000 keys", prepare: ({ url }) => changingList.prepare(url), run: saveSnapshots },
  {
    name: "TLS handshakes of 32 clients",
    run: (target, seconds) =>
      runWrk(target, {
        url: `${target.httpsUrl}/v1/kv/bench/first`,
        clients: 32,
        seconds,
        header: "Connection: close",
      }),
  },
  { name: `${proxyCount} starting proxies`, prepare: registerProxies, run: startProxies },
];

/** Reads one key in a loop until `work` settles. Returns the latencies in milliseconds, in ascending order. */
export async function readBeside({ url }: Target, work: Promise<unknown>): Promise<readonly number[]> {
  const agent = new Agent({ keepAlive: true });
  const tookMs: number[] = [];
  let isOver = false;
  const over = work.finally(() => (isOver = true));
  while (!isOver) {
    const startMs = performance.now();
    await new Promise((resolve, reject) => {
      get(`${url}/v1/kv/bench/first`, { agent }, (response) => response.resume().on("end", resolve)).on(
        "error",
        reject,
      );
    });
    tookMs.push(performance.now() - startMs);
  }
  await over;
  agent.destroy();
  return tookMs.sort((a, b) => a - b);
}
