/**
 * Soak test: runs one durable server under a workload of unique names and reports leaks.
 *
 *     npm run soak -- [--minutes 30] [--rate 10]
 *
 * `--rate` is iterations per second, of about 30 requests each. Prints the metrics every minute. Exits 0 if none grew
 * between the third and the last quarter of the run. In runs under 30 minutes, retained state such as tombstones (15
 * minutes) counts as growth. Needs Linux for `/proc`.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTarget, type Target } from "../harness/measured-agent.ts";
import { growthOf, type Sample, type Tolerance } from "./growth.ts";
import type { HeapReport } from "./probe.ts";
import { Workload } from "./workload.ts";

const samplesMin = 16;
const sampleEveryMs = 60_000;
const reportTimeoutMs = 30_000;

/** Noise tolerance by metric. Object counts use `otherSlack`. */
const slacks: Readonly<Record<string, Tolerance>> = {
  "heap MiB": { share: 0.04, count: 1 },
  "resident MiB": { share: 0.1, count: 8 },
  "data MiB": { share: 0.5, count: 64 },
  sockets: { share: 0, count: 10 },
  "open files": { share: 0, count: 5 },
  "files on disk": { share: 0, count: 10 },
};
const otherSlack: Tolerance = { share: 0.05, count: 500 };

/** List endpoints whose lengths give the table sizes. */
const tables: Readonly<Record<string, string>> = {
  keys: "/v1/kv/?keys",
  nodes: "/v1/catalog/nodes",
  services: "/v1/catalog/services",
  checks: "/v1/health/state/any",
  sessions: "/v1/session/list",
  queries: "/v1/query",
};

async function takeSample(target: Target, reportFile: string): Promise<Sample> {
  const { heapBytes, objects } = await heapOf(target, reportFile);
  const files = readdirSync(target.dataDir, { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  const open = readdirSync(`/proc/${target.pid}/fd`).map((fd) => linkOf(`/proc/${target.pid}/fd/${fd}`));
  const sizes = await Promise.all(
    Object.entries(tables).map(async ([name, path]) => {
      const rows = (await (await fetch(target.url + path)).json()) as object | null;
      return [name, Object.keys(rows ?? {}).length] as const;
    }),
  );
  return {
    "heap MiB": heapBytes / 2 ** 20,
    "resident MiB": target.memoryMib(),
    sockets: open.filter((one) => one.startsWith("socket:")).length,
    "open files": open.filter((one) => one.startsWith("/")).length,
    "files on disk": files.length,
    "data MiB":
      files.reduce((sum, { name, parentPath }) => sum + sizeOf(join(parentPath, name)), 0) / 2 ** 20,
    ...Object.fromEntries(sizes),
    ...Object.fromEntries(Object.entries(objects).map(([kind, count]) => [`objects: ${kind}`, count])),
  };
}

async function heapOf({ pid }: Target, reportFile: string): Promise<HeapReport> {
  rmSync(reportFile, { force: true });
  process.kill(pid, "SIGUSR2");
  const deadlineMs = performance.now() + reportTimeoutMs;
  while (!existsSync(reportFile)) {
    if (performance.now() > deadlineMs) throw new Error("the agent does not tell what its heap holds");
    await Bun.sleep(20);
  }
  return JSON.parse(readFileSync(reportFile, "utf8")) as HeapReport;
}

/** Returns 0 for a file that has been deleted. */
function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Returns "" for a descriptor that has been closed. */
function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return "";
  }
}

function line(minutes: number, now: Sample, { answered: responded, failures }: Workload): string {
  const shown = Object.entries(now)
    .filter(([name]) => !name.startsWith("objects: "))
    .map(([name, value]) => `${name} ${value.toFixed(name.endsWith("MiB") ? 1 : 0)}`);
  return `${minutes.toFixed(1)} min: ${responded} requests, ${failures} failed; ${shown.join(", ")}`;
}

async function main(minutes: number, rate: number): Promise<boolean> {
  const folder = mkdtempSync(join(tmpdir(), "proconsul-soak-"));
  const reportFile = join(folder, "heap.json");
  const configDir = join(folder, "config");
  mkdirSync(configDir);
  const target = await startTarget("proconsul", join(import.meta.dirname, "../../bin/proconsul"), {
    extra: [`-config-dir=${configDir}`],
    env: { SOAK_REPORT: reportFile, BUN_OPTIONS: `--preload=${join(import.meta.dirname, "probe.ts")}` },
  });
  try {
    const workload = new Workload({ ...target, configFile: join(configDir, "services.json") });
    await workload.fill();
    const samples: Sample[] = [];
    const startMs = performance.now();
    const endMs = startMs + minutes * 60_000;
    const everyMs = Math.min(sampleEveryMs, (minutes * 60_000) / samplesMin);
    let nextSampleMs = startMs + everyMs;
    for (let turn = 0; performance.now() < endMs; turn += 1) {
      await Promise.all([workload.turn(turn), Bun.sleep(1000 / rate)]);
      if (performance.now() < nextSampleMs) continue;
      nextSampleMs += everyMs;
      samples.push(await takeSample(target, reportFile));
      console.log(line((performance.now() - startMs) / 60_000, samples.at(-1) as Sample, workload));
    }
    for (const what of workload.failed) console.log(`failed: ${what}`);
    const grown = growthOf(samples, (name) => slacks[name] ?? otherSlack).filter(({ hasGrown }) => hasGrown);
    for (const { name, before, after } of grown)
      console.log(`grew: ${name} from ${before.toFixed(1)} to ${after.toFixed(1)}`);
    if (grown.length === 0) console.log("flat");
    return grown.length === 0 && workload.failures === 0;
  } finally {
    await target.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function numberAfter(flag: string, otherwise: number): number {
  const at = process.argv.indexOf(flag);
  const value = at < 0 ? otherwise : Number(process.argv[at + 1]);
  if (!(value > 0)) throw new Error(`${flag} wants a number above 0`);
  return value;
}

if (!(await main(numberAfter("--minutes", 30), numberAfter("--rate", 10)))) process.exitCode = 1;
