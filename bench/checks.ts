/**
 * Health check overhead: `bun bench/checks.ts [--peer PROGRAM] [--checks N] [--interval S] [--seconds S]`.
 *
 * Registers N HTTP checks against a server in this process (whose cost is not counted) and waits one interval. Then
 * measures the agent's CPU seconds per second, including its idle load.
 */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";

function option(name: string, fallback: string): string {
  const at = process.argv.indexOf(name);
  return at < 0 ? fallback : (process.argv[at + 1] ?? fallback);
}

const checkCount = Number(option("--checks", "1000"));
const intervalSeconds = Number(option("--interval", "10"));
const seconds = Number(option("--seconds", "30"));

let requestCount = 0;
const server = createServer((_request, response) => {
  requestCount += 1;
  response.end("up and well");
});
await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
const { port } = server.address() as AddressInfo;

/** Returns the agent's CPU usage as a fraction of one core. */
async function load(target: Target): Promise<number> {
  const before = target.cpuSeconds();
  await Bun.sleep(seconds * 1000);
  return (target.cpuSeconds() - before) / seconds;
}

async function measure(target: Target): Promise<void> {
  const idle = await load(target);
  for (let index = 0; index < checkCount; index += 1) {
    const reply = await fetch(`${target.url}/v1/agent/check/register`, {
      method: "PUT",
      body: JSON.stringify({
        Name: `web ${index}`,
        HTTP: `http://127.0.0.1:${port}/health/${index}`,
        Interval: `${intervalSeconds}s`,
      }),
    });
    if (!reply.ok) throw new Error(await reply.text());
  }
  await Bun.sleep(intervalSeconds * 1000);
  requestCount = 0;
  const busy = await load(target);
  const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
  const request = (requestCount / seconds).toFixed(0);
  const memory = target.memoryMib().toFixed(0);
  const cells = [target.name, checkCount, request, percent(idle), percent(busy), memory];
  console.log(`| ${cells.join(" | ")} |`);
}

console.log("| program | checks | asked a second | idle, of a core | with checks, of a core | memory, MiB |");
console.log("|---|---|---|---|---|---|");
const peer = option("--peer", "");
const programs: readonly (readonly [string, string])[] = [
  ["proconsul", join(import.meta.dirname, "../bin/proconsul")],
  ...(peer === "" ? [] : [["peer", peer] as const]),
];
for (const [name, program] of programs) {
  const target = await startTarget(name, program);
  try {
    await measure(target);
  } finally {
    await target.stop();
  }
}
server.closeAllConnections();
server.close();
