/**
 * Soak test: runs a durable server and a client agent under a workload of changing names, and reports leaks.
 *
 *     npm run soak -- [--program PROGRAM] [--minutes 30] [--rate 10] [--gentle]
 *
 * `--program` measures an executable from outside. Without it, the agents also count the objects on their heaps.
 * `--rate` is iterations per second, of about 30 requests to each agent. `--gentle` lowers its default, and slows the
 * checks and reloads.
 *
 * Prints the metrics every minute. Exits 0 if nothing failed, and no metric grew between the third and the last
 * quarter of the run. In runs under 30 minutes, retained state such as tombstones (15 minutes) counts as growth. Needs
 * Linux for `/proc`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { cpuSecondsOf } from "../harness/process-usage.ts";
import { startAgents, type SoakedAgent } from "./agents.ts";
import { createAuthorityIn } from "./authority.ts";
import { CheckWorkload } from "./check-workload.ts";
import { startCheckedServices } from "./checked-services.ts";
import { growthOf, type Sample, type Tolerance } from "./growth.ts";
import { takeSample } from "./sample.ts";
import { Workload } from "./workload.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string" },
    minutes: { type: "string" },
    rate: { type: "string" },
    gentle: { type: "boolean" },
  },
});
const pace = options.gentle === true ? { rate: 0.2, intervalMs: 10_000 } : { rate: 10, intervalMs: 1_000 };
const minutes = positiveOption("minutes", 30);
const rate = positiveOption("rate", pace.rate);

const samplesMin = 16;
const sampleEveryMs = 60_000;
/** The client's names repeat, so that its cache is full long before the middle of the run. */
const clientNameCount = 50;

/** Noise tolerance by metric. Object counts use `otherSlack`. */
const slacks: Readonly<Record<string, Tolerance>> = {
  "heap MiB": { share: 0.04, count: 1 },
  "resident MiB": { share: 0.1, count: 8 },
  "data MiB": { share: 0.5, count: 64 },
  "private MiB": { share: 0.1, count: 4 },
  threads: { share: 0, count: 8 },
  descriptors: { share: 0, count: 15 },
  sockets: { share: 0, count: 10 },
  "open files": { share: 0, count: 5 },
  "files on disk": { share: 0, count: 10 },
};
const otherSlack: Tolerance = { share: 0.05, count: 500 };

interface Subject {
  readonly agent: SoakedAgent;
  readonly workload: Workload;
  readonly samples: Sample[];
}

function positiveOption(name: "minutes" | "rate", otherwise: number): number {
  const value = Number(options[name] ?? otherwise);
  if (!(value > 0)) throw new Error(`--${name} wants a number above 0`);
  return value;
}

function subjectOf(agent: SoakedAgent, nameOf: (turn: number) => string): Subject {
  const configFile = join(agent.configDir, "services.json");
  return { agent, workload: new Workload({ ...agent, configFile, nameOf }), samples: [] };
}

async function record({ agent, workload, samples }: Subject, elapsedMs: number): Promise<void> {
  const sample = await takeSample(agent);
  samples.push(sample);

  const shown = Object.entries(sample)
    .filter(([name]) => !name.startsWith("objects: "))
    .map(([name, value]) => `${name} ${value.toFixed(name.endsWith("MiB") ? 1 : 0)}`);
  const work = `${workload.answered} requests, ${workload.failures} failed, ${cpuSecondsOf(agent.launched.pid)} CPU s`;
  console.log(`${(elapsedMs / 60_000).toFixed(1)} min, ${agent.role}: ${work}; ${shown.join(", ")}`);
}

function requireRunning({ role, launched }: SoakedAgent): void {
  if (launched.isRunning) return;
  const { exitCode, signalCode } = launched.process;
  throw new Error(`the ${role} ended with ${signalCode ?? exitCode}:\n${launched.output.slice(-4_000)}`);
}

async function run(subjects: readonly Subject[], checks: CheckWorkload): Promise<void> {
  const startMs = performance.now();
  const endMs = startMs + minutes * 60_000;
  const everyMs = Math.min(sampleEveryMs, (minutes * 60_000) / samplesMin);
  let nextSampleMs = startMs + everyMs;

  for (let turn = 0; performance.now() < endMs; turn += 1) {
    await Promise.all([...subjects.map(({ workload }) => workload.turn(turn)), Bun.sleep(1000 / rate)]);
    for (const { agent } of subjects) requireRunning(agent);
    await checks.turn();
    if (performance.now() < nextSampleMs) continue;

    nextSampleMs += everyMs;
    for (const subject of subjects) await record(subject, performance.now() - startMs);
  }
}

function problemsOf({ agent: { role }, workload, samples }: Subject): readonly string[] {
  const grown = growthOf(samples, (name) => slacks[name] ?? otherSlack).filter(({ hasGrown }) => hasGrown);
  return [
    ...workload.failed.map((what) => `failed: ${role}: ${what}`),
    ...grown.map(
      ({ name, before, after }) => `grew: ${role}: ${name} from ${before.toFixed(1)} to ${after.toFixed(1)}`,
    ),
  ];
}

async function main(): Promise<boolean> {
  await using cleanup = new AsyncDisposableStack();
  const folder = mkdtempSync(join(tmpdir(), "proconsul-soak-"));
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));

  const authority = await createAuthorityIn(folder);
  const { probes, env } = await startCheckedServices(authority, cleanup);
  const agents = await startAgents({ program: options.program, authority, env }, cleanup);
  const server = subjectOf(agents.server, (turn) => `soak-${turn}`);
  const client = subjectOf(agents.client, (turn) => `client-${turn % clientNameCount}`);
  const checks = new CheckWorkload({ agent: agents.client, authority, probes, intervalMs: pace.intervalMs });

  await checks.load();
  await server.workload.fill();
  await run([server, client], checks);

  const problems = [server, client].flatMap(problemsOf);
  if (checks.passed === 0) problems.push("failed: client: the checks never all passed");
  console.log(`${checks.passed} sets of checks passed`);
  console.log(problems.length === 0 ? "flat" : problems.join("\n"));
  return problems.length === 0;
}

if (!(await main())) process.exitCode = 1;
