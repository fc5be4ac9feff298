/**
 * Measures the CPU time and private memory of a client agent on an ordinary day. All programs run at the same time.
 *
 *     bun bench/day/main.ts [--program PROGRAM]... [--peer PROGRAM] [--rounds 3] [--first 60] [--later 180] [--busy 0]
 *
 * `--first` and `--later` are the seconds of the two windows. `--busy` adds that many busy processes during both.
 * A ratio is a program's cost divided by the peer's, or without a peer by the first program's.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { LaunchedAgent } from "../../tools/harness/launch.ts";
import { cpuSecondsOf, memoryMibOf } from "../../tools/harness/process-usage.ts";
import { program } from "../../tools/harness/program.ts";
import { createAuthorityIn } from "../../tools/soak/authority.ts";
import { startCheckedServices, type CheckedServices } from "../../tools/soak/checked-services.ts";
import { renderCell, roundOptions } from "../support/rounds.ts";
import { printHead, printRow } from "../support/table.ts";
import { Application } from "./application.ts";
import { Datacenter, range } from "./datacenter.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", multiple: true },
    peer: { type: "string" },
    rounds: roundOptions.rounds,
    first: { type: "string", default: "60" },
    later: { type: "string", default: "180" },
    busy: { type: "string", default: "0" },
  },
});
const busyPerCoreMax = 50;
const programs = [options.peer ?? [], options.program ?? program].flat();
const roundCount = integerOption("rounds", 1, 100);
const firstSeconds = integerOption("first", 1, 86_400);
const laterSeconds = integerOption("later", 1, 86_400);
const busyCount = integerOption("busy", 0, busyPerCoreMax * availableParallelism());
/** Spins while this process exists, so that a killed benchmark leaves no load behind. */
const busyCommand = ["sh", "-c", `while [ -e /proc/${process.pid}/exe ]; do :; done`];

/** Figures of one program in one round, by row. */
type Figures = Readonly<Record<string, number>>;
type Result = Readonly<Record<"costs" | "counts", Figures>>;

function integerOption(name: "rounds" | "first" | "later" | "busy", min: number, max: number): number {
  const value = Number(options[name]);
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new Error(`--${name} must be an integer from ${min} to ${max}`);
}

/** Returns the means over the window. */
async function measureWindow(agent: LaunchedAgent, name: string, seconds: number): Promise<Figures> {
  const startMs = performance.now();
  const before = cpuSecondsOf(agent.pid);
  const mibs: number[] = [];
  while (performance.now() - startMs < seconds * 1_000) {
    await Bun.sleep(1_000);
    if (!agent.isRunning) throw new Error("a client agent ended early");
    mibs.push(memoryMibOf(agent.pid, "private"));
  }

  return {
    [`CPU ms per second, ${name}`]:
      ((cpuSecondsOf(agent.pid) - before) * 1e6) / (performance.now() - startMs),
    [`private MiB, ${name}`]: mibs.reduce((sum, mib) => sum + mib, 0) / mibs.length,
  };
}

async function measure(app: Application): Promise<Result> {
  const { datacenter, counts } = app;
  const first = await measureWindow(datacenter.client.agent, `first ${firstSeconds} s`, firstSeconds);
  const later = await measureWindow(datacenter.client.agent, `next ${laterSeconds} s`, laterSeconds);

  const failingChecks = await app.countFailingChecks();
  if (busyCount === 0 && counts.errors + failingChecks > 0) process.exitCode = 1;

  return {
    costs: { ...first, ...later },
    counts: {
      "periodic requests": counts.requests,
      "wake-ups": counts.wakeUps,
      errors: counts.errors,
      "failing checks at the end": failingChecks,
      "client suspected": datacenter.countLogged("no acks received"),
      "client declared failed": datacenter.countLogged("EventMemberFailed"),
    },
  };
}

/** Awaits all steps before it rejects, so that none starts an agent after the cleanup. */
async function settle(steps: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(steps);
  await Promise.all(steps);
}

async function runRound(services: CheckedServices): Promise<readonly Result[]> {
  await using cleanup = new AsyncDisposableStack();
  const datacenters = programs.map((one) => cleanup.use(new Datacenter(one)));
  await settle(datacenters.map((one) => one.startServer()));
  await settle(datacenters.map((one) => one.startClient()));

  const apps = datacenters.map((one) => cleanup.use(new Application(one)));
  await settle(apps.map((app) => app.start(services)));

  for (let at = 0; at < busyCount; at += 1)
    cleanup.use(new LaunchedAgent(busyCommand, { output: "discard" }));
  return await Promise.all(apps.map(measure));
}

function printTable(title: string, rounds: readonly (readonly Figures[])[]): void {
  printHead([title, ...programs]);
  for (const row of Object.keys(rounds[0]?.[0] ?? {}))
    printRow([
      row,
      ...programs.map((_, at) => renderCell(rounds.map((round) => round[at]?.[row] ?? Number.NaN))),
    ]);
}

function ratiosOf(round: readonly Figures[]): readonly Figures[] {
  return round.map((figures) =>
    Object.fromEntries(
      Object.entries(figures).map(([row, value]) => [row, value / (round[0]?.[row] ?? Number.NaN)]),
    ),
  );
}

await using stack = new AsyncDisposableStack();
const folder = mkdtempSync(join(tmpdir(), "proconsul-day-"));
stack.defer(() => rmSync(folder, { recursive: true, force: true }));
const checked = await startCheckedServices(await createAuthorityIn(folder), stack);
// The agents inherit this environment.
Object.assign(process.env, checked.env);

const results: (readonly Result[])[] = [];
for (const round of range(roundCount)) {
  results.push(await runRound(checked));
  console.error(`round ${round + 1}: ${JSON.stringify(results.at(-1))}`);
}

const costs = results.map((round) => round.map((one) => one.costs));
const totals = results.map((round) => round.map((one) => one.counts));
printTable("Client agent", costs);
printTable("Ratio to the first column", costs.map(ratiosOf));
printTable(`Per round, beside ${busyCount} busy processes`, totals);
