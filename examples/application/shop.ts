// A whole application. docs/build/application.md takes it to production.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout } from "node:timers/promises";
import { Consul } from "proconsul-client";

const consul = new Consul();
const onError = (error: unknown) => console.error(String(error));
const patiently = { waitForAgentMs: 60_000, onError };

// Configuration: the watch skips an invalid value, so the last valid one stays.
function parseConfig(value: unknown): { refreshMs: number } {
  const { refreshMs } = Object(value) as { refreshMs?: unknown };
  if (typeof refreshMs === "number" && refreshMs >= 100) return { refreshMs };
  throw new Error("refreshMs must be at least 100");
}
const defaults = { refreshMs: 10_000 };
let config = defaults;
async function followConfig() {
  for await (const stored of consul.kv.json(parseConfig).watch("shop/config", { onError })) {
    config = stored ?? defaults;
    console.log("refreshing every", config.refreshMs, "ms");
  }
}

// Discovery and work: every instance takes jobs. One that throws is retried.
const prices = await consul.discover("prices", { ...patiently, tryTimeoutMs: 2000 });
const jobs = consul.queue<{ item: string }>("shop/jobs");
const worker = jobs.work(
  async ({ item }, { signal }) => {
    const response = await prices.fetch(`/${item}`, { signal });
    if (!response.ok) throw new Error(`prices responded with ${response.status}`);
    console.log(item, "costs", await response.text());
  },
  { concurrency: 4, maxAttempts: 10, jobTimeoutMs: 30_000, onError },
);

// Leader election: one instance schedules the jobs.
async function schedule() {
  for await (const { signal } of consul.lead("shop/leader", { onError })) {
    console.log("leading");
    while (!signal.aborted) {
      await jobs.push({ item: "tea" }).catch(onError);
      await setTimeout(config.refreshMs, undefined, { signal }).catch(() => undefined);
    }
  }
}

// Registration: others find this instance once it listens.
const server = createServer((_request, response) => response.end("shop")).listen(0);
await once(server, "listening");
await consul.register({ name: "shop", port: (server.address() as AddressInfo).port }, patiently);
console.log("registered");

// Shutdown: close() deregisters, lets the running jobs finish, and resigns.
for (const name of ["SIGTERM", "SIGINT"]) process.once(name, () => void consul.close());

// An error that no retry can fix, such as a denial, ends the process.
await Promise.all([followConfig(), schedule(), worker.done]);
server.close();
