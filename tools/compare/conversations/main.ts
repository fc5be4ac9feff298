/**
 * Replays conversations recorded with Consul against Proconsul.
 *
 *     npm run conformance              the scenarios listed under "pass" in test/compare/conformance.json
 *     npm run conformance -- --all     every scenario, to see which pending ones would pass
 *     npm run conformance -- kv dns    scenarios whose name contains one of the words
 *     npm run conformance -- --threads serves every connection on an HTTP thread
 *     npm run conformance -- --http2   sends every request over HTTP/2
 *
 * The recordings are in test/fixtures/conversations. Prints `N passed, N failed`
 * (steps) and exits 1 if a failed step is not listed under "differing".
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as codes from "../../../src/domain/errors/codes.ts";
import { until } from "../../../src/runtime/testing/until.ts";
import { startAgent } from "../../harness/agent-process.ts";
import { program } from "../../harness/program.ts";
import { recordedScenarios, type AgentSetUp, type RecordedScenario } from "./groups.ts";
import { playScenario, type Target } from "./play.ts";
import { countSteps, type Expectation, type Scenario } from "./scenario.ts";

/** Scenarios that must pass, and pending ones. Names are file names without `.json`. */
export interface ConformanceStatus {
  readonly pass: readonly string[];
  /** Scenario name → reason why it is pending. */
  readonly waiting: Readonly<Record<string, string>>;
  /** `scenario / step` → reason for an intentional difference. */
  readonly differing: Readonly<Record<string, string>>;
  /** Reason → `scenario / step` → fields of the recorded expectation that intentionally differ. */
  readonly amended: Readonly<Record<string, Readonly<Record<string, Expectation>>>>;
}

/** Output of a replay. It passed if `problems` is empty. */
export interface ReplayOutcome {
  readonly problems: readonly string[];
  readonly output: string;
}

const root = join(import.meta.dirname, "../../..");

/** The names of all recorded scenarios, sorted. */
export function scenarioNames(): readonly string[] {
  return recordedScenarios().map(({ name }) => name);
}

/** Reads test/compare/conformance.json. */
export function readStatus(): ConformanceStatus {
  return JSON.parse(readFileSync(join(root, "test/compare/conformance.json"), "utf8")) as ConformanceStatus;
}

/**
 * Replays the named scenarios against dev agents. Scenarios recorded with the same settings run in sequence on one
 * agent, since a second agent would double the JIT work.
 *
 * Calls `echo` with each output line. Rejects if an agent cannot start.
 */
export async function replay(
  names: readonly string[],
  echo: (line: string) => void = () => undefined,
): Promise<ReplayOutcome> {
  const lines: string[] = [];
  const consume = (line: string): void => {
    lines.push(line);
    echo(line);
  };
  const counts = { passed: 0, failed: 0 };
  const play = async ({ name, scenario }: RecordedScenario, target: Target): Promise<void> => {
    const mismatches = await playScenario(amend(name, scenario), target);
    const failed = new Set(mismatches.map(({ step }) => step)).size;
    counts.failed += failed;
    counts.passed += countSteps(scenario) - failed;
    for (const { step, problem } of mismatches) consume(`FAIL ${name} / ${step}: ${problem}`);
    if (failed === 0) consume(`ok   ${name}`);
  };
  const shares = new Map<string, RecordedScenario[]>();
  for (const one of recordedScenarios().filter(({ name }) => names.includes(name)))
    shares.set(one.agentKey, [...(shares.get(one.agentKey) ?? []), one]);
  const playAll = async (share: readonly RecordedScenario[]): Promise<void> => {
    await using started = await startFor(share[0]?.agent ?? {});
    for (const one of share) await play(one, started.target);
  };
  await Promise.all([...shares.values()].map(playAll));
  consume(`${counts.passed} passed, ${counts.failed} failed`);
  return { problems: unexpectedResults(lines, names), output: lines.join("\n") };
}

/** Applies the amendments to a recording, so that the rest of each amended step is still checked. */
function amend(name: string, scenario: Scenario): Scenario {
  const amended = new Map(Object.values(readStatus().amended).flatMap((steps) => Object.entries(steps)));
  const steps = scenario.steps.map((step) => {
    const members = amended.get(`${name} / ${step.id ?? ""}`);
    if (members === undefined) return step;
    // A text body replaces a recorded JSON one.
    const { json: _, ...withoutJson } = step.expect ?? {};
    return { ...step, expect: { ...("text" in members ? withoutJson : step.expect), ...members } };
  });
  return { ...scenario, steps };
}

/** Starts an agent and waits until it is ready for its scenarios. */
async function startFor(setUp: AgentSetUp): Promise<AsyncDisposable & { readonly target: Target }> {
  const folder = mkdtempSync(join(tmpdir(), "conformance-"));
  const file = join(folder, "agent.json");
  writeFileSync(file, JSON.stringify(setUp.config ?? {}));
  const agent = await startAgent([program], {
    extra: [
      `-config-file=${file}`,
      ...(process.argv.includes("--threads") ? ["-hcl=http_config { threads = 2 }"] : []),
    ],
    https: process.argv.includes("--http2") ? "proxy" : undefined,
    // Some recorded ACL rules match this node name prefix.
    nodeName: "agent-1",
  });
  const end = async (): Promise<void> => {
    await agent[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  };
  const { token = "", vars = {}, open = true } = setUp;
  const send = (path: string): Promise<Response> =>
    fetch(agent.httpUrl + path, { headers: { "X-Consul-Token": token } });
  // A server registers itself and initializes its CA shortly after becoming leader.
  const isReady = async (): Promise<boolean> => {
    const listed = await send("/v1/health/service/consul?passing");
    if (!listed.ok || ((await listed.json()) as readonly unknown[]).length === 0) return false;
    const roots = await send("/v1/connect/ca/roots");
    if (!roots.ok) return (await roots.text()).includes(codes.connectOff.text);
    return ((await roots.json()) as { readonly ActiveRootID: string }).ActiveRootID !== "";
  };
  try {
    if (open) await until("the agent is in the catalog, with a certificate authority", isReady);
  } catch (error) {
    await end();
    throw error;
  }
  const httpPort = Number(new URL(agent.httpUrl).port);
  const target = { httpPort, dnsPort: agent.dnsPort, program, vars, ...(open ? { token } : {}) };
  return { target, [Symbol.asyncDispose]: end };
}

/** Returns unexpected failures, and steps listed as differing that passed. */
function unexpectedResults(lines: readonly string[], names: readonly string[]): string[] {
  const failures = lines.filter((line) => line.startsWith("FAIL "));
  const differing = Object.keys(readStatus().differing);
  const isOf = (failure: string, step: string): boolean => failure.startsWith(`FAIL ${step}: `);
  const alike = differing.filter(
    (step) => names.includes(step.split(" / ")[0] ?? "") && !failures.some((one) => isOf(one, step)),
  );
  return [
    ...failures.filter((one) => !differing.some((step) => isOf(one, step))),
    ...alike.map((step) => `${step} is said to differ, and does not`),
  ];
}

async function main(): Promise<void> {
  const args = process.argv.slice(2).filter((word) => word !== "--threads" && word !== "--http2");
  const all = scenarioNames();
  const names = args.includes("--all")
    ? all
    : args.length > 0
      ? all.filter((name) => args.some((word) => name.includes(word)))
      : readStatus().pass;
  if (names.length === 0) {
    console.log("conformance: no scenario is chosen");
    console.log("0 passed, 0 failed");
    return;
  }
  const { problems } = await replay(names, (line) => console.log(line));
  for (const problem of problems) console.log(`problem: ${problem}`);
  if (problems.length > 0) process.exitCode = 1;
}

if (import.meta.main) await main();
