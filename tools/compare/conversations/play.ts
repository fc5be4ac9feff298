/** Plays a recorded conversation against an agent. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { messageOf } from "../../../src/lib/errors.ts";
import { checkResponse, checkAsserts } from "./check.ts";
import { canRunInProcess, runInProcess } from "./command.ts";
import { sendDns, sendHttp, runCommand, type Answer, type Exchange } from "./exchange.ts";
import { Labels } from "./match.ts";
import type { Scenario, Step, Variables } from "./scenario.ts";
import { fill, fillText, valueAt } from "./variables.ts";

/** An agent on 127.0.0.1 and its CLI executable. */
export interface Target {
  readonly httpPort: number;
  readonly dnsPort: number;
  readonly program: string;
  /** Token for querying the agent's details; absent if it cannot be queried before the scenario starts. */
  readonly token?: string;
  /** Variables from the agent's setup. */
  readonly vars?: Variables;
}

/** A step that did not go as recorded. */
export interface Mismatch {
  readonly step: string;
  readonly problem: string;
}

const startDelayMs = 250;
const pendingMs = 500;
const awaitMs = 5_000;
const commandStartMs = 20_000;
const pollMs = 100;

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Plays a scenario and its cleanup steps. Returns the mismatches. */
export async function playScenario(scenario: Scenario, target: Target): Promise<readonly Mismatch[]> {
  const folder = mkdtempSync(join(tmpdir(), "conversation-"));
  const player = new Player(target, {
    ...(await agentVariables(target)),
    ...target.vars,
    ...scenario.vars,
    tmp: folder,
  });
  try {
    for (const step of scenario.steps) await player.play(step);
    return player.mismatches;
  } finally {
    await player.end(scenario.cleanup ?? []);
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Returns the variables that describe the agent. */
async function agentVariables({ httpPort, dnsPort, token }: Target): Promise<Variables> {
  const known = {
    http_host: "127.0.0.1",
    http_port: httpPort,
    dns_port: dnsPort,
    run: `r${Math.random().toString(36).slice(2, 9)}`,
  };
  if (token === undefined) return known;
  const headers: Readonly<Record<string, string>> = token === "" ? {} : { "X-Consul-Token": token };
  const request = { port: httpPort, method: "GET", path: "/v1/agent/self", headers, body: undefined };
  const response = await sendHttp(request).answer;
  if (response.kind !== "http" || response.status !== 200) throw new Error("the agent does not answer");
  const self: unknown = JSON.parse(response.body.toString());
  const fact = (fieldPath: string): string => String(valueAt(self, fieldPath));
  return {
    ...known,
    dc: fact("Config.Datacenter"),
    node: fact("Config.NodeName"),
    nodeid: fact("Config.NodeID"),
    version: fact("Config.Version"),
    serf_port: fact("Member.Port"),
    server_port: fact("Member.Tags.port"),
  };
}

class Player {
  readonly mismatches: Mismatch[] = [];
  readonly #target: Target;
  readonly #variables: Record<string, string | number>;
  readonly #labels = new Labels();
  readonly #running = new Map<string, Exchange>();

  constructor(target: Target, variables: Variables) {
    this.#target = target;
    this.#variables = { ...variables };
  }

  async play(step: Step): Promise<void> {
    try {
      await this.#play(step);
    } catch (error) {
      this.#record(step, `could not run: ${messageOf(error)}`);
    }
  }

  async end(cleanup: readonly Step[]): Promise<void> {
    for (const exchange of this.#running.values()) exchange.stop();
    for (const step of cleanup) await this.#begin(step).answer;
  }

  #record(step: Step, problem: string): void {
    this.mismatches.push({ step: step.id ?? "", problem });
  }

  async #play(step: Step): Promise<void> {
    if (step.sleep !== undefined) return sleep(step.sleep);
    if (step.start !== undefined) {
      const exchange = this.#begin(step);
      this.#running.set(step.start, exchange);
      // A command starts slowly on a busy host. Long-running commands print something first.
      if (step.cli !== undefined) await printed(exchange, "", commandStartMs);
      return sleep(step.startDelay ?? startDelayMs);
    }
    if (step.pending !== undefined) {
      const early = await this.#within(step.pending, step.for ?? pendingMs);
      if (early !== undefined) this.#record(step, `${step.pending} returned early`);
      return;
    }
    if (step.await !== undefined) {
      const response = await this.#within(step.await, step.within ?? awaitMs);
      if (response === undefined) this.#record(step, `${step.await} did not return in time`);
      else this.#verify(step, { answer: response, tookMs: 0 });
      return;
    }
    if (step.stop !== undefined) return this.#stop(step, this.#named(step.stop));
    if (step.path === undefined && step.dns === undefined && step.cli === undefined) {
      return this.#verifyAsserts(step);
    }
    const untilMs = performance.now() + (step.eventually ?? 0);
    for (;;) {
      const startMs = performance.now();
      const response = await this.#begin(step).answer;
      const isLast = performance.now() >= untilMs || this.#fits(step, response);
      if (isLast) return this.#verify(step, { answer: response, tookMs: performance.now() - startMs });
      await sleep(pollMs);
    }
  }

  #named(name: string): Exchange {
    const exchange = this.#running.get(name);
    if (exchange === undefined) throw new Error(`nothing is called ${name}`);
    return exchange;
  }

  #within(name: string, ms: number): Promise<Answer | undefined> {
    return Promise.race([this.#named(name).answer, sleep(ms).then(() => undefined)]);
  }

  async #stop(step: Step, exchange: Exchange): Promise<void> {
    await printed(exchange, fillText(step.waitFor ?? "", this.#variables), step.within ?? awaitMs);
    exchange.stop(step.signal);
    this.#verify(step, { answer: await exchange.answer, tookMs: 0 });
  }

  #begin(step: Step): Exchange {
    const variables = this.#variables;
    const folder = String(variables["tmp"]);
    for (const [name, content] of Object.entries(fill(step.files ?? {}, variables))) {
      const path = join(folder, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
    }
    const token = step.token === undefined ? undefined : fillText(step.token, variables);
    if (step.cli !== undefined) {
      const env = {
        CONSUL_HTTP_ADDR: `127.0.0.1:${this.#target.httpPort}`,
        ...fill(step.env ?? {}, variables),
        ...(token === undefined ? {} : { CONSUL_HTTP_TOKEN: token }),
      };
      const stdin = fillText(step.stdin ?? "", variables);
      const args = fill(step.cli, variables);
      const call = { program: this.#target.program, args, cwd: folder, stdin, env };
      return canRunInProcess(args) ? runInProcess(call) : runCommand(call);
    }
    if (step.dns !== undefined) return sendDns(this.#target.dnsPort, fill(step.dns, variables));
    return sendHttp({
      port: this.#target.httpPort,
      method: step.method ?? "GET",
      path: fillText(step.path ?? "", variables),
      headers: {
        ...fill(step.headers ?? {}, variables),
        ...(token === undefined ? {} : { "X-Consul-Token": token }),
      },
      body: bodyOf(step, variables),
    });
  }

  /** Reports whether a response matches, without side effects. */
  #fits(step: Step, response: Answer): boolean {
    const variables = { ...this.#variables, ...captured(step, response).found };
    const labels = this.#labels.copy();
    return checkResponse(step.expect ?? {}, response, { variables, labels }).length === 0;
  }

  #verify(
    step: Step,
    { answer: response, tookMs }: { readonly answer: Answer; readonly tookMs: number },
  ): void {
    // An expectation can use variables captured from its own response.
    const { found, missing } = captured(step, response);
    Object.assign(this.#variables, found);
    const problems =
      step.expect === undefined
        ? []
        : checkResponse(step.expect, response, { variables: this.#variables, labels: this.#labels });
    for (const problem of problems.length > 0 ? problems : missing) this.#record(step, problem);
    const { minMs = 0, maxMs = Number.POSITIVE_INFINITY } = step;
    if (tookMs < minMs || tookMs > maxMs) this.#record(step, `took ${Math.round(tookMs)} ms`);
    this.#verifyAsserts(step);
  }

  #verifyAsserts(step: Step): void {
    for (const text of checkAsserts(step, this.#variables)) this.#record(step, `does not hold: ${text}`);
  }
}

/** Waits until a command has printed `text` (anything, for "") or the timeout expires. */
async function printed(exchange: Exchange, text: string, timeoutMs: number): Promise<void> {
  const untilMs = performance.now() + timeoutMs;
  const has = (): boolean => exchange.output() !== "" && exchange.output().includes(text);
  while (!has() && performance.now() < untilMs) await sleep(pollMs);
}

function bodyOf(step: Step, variables: Variables): Buffer | undefined {
  if (step.json !== undefined) return Buffer.from(JSON.stringify(fill(step.json, variables)));
  if (step.jsonArray !== undefined) {
    const { times, item } = step.jsonArray;
    return Buffer.from(
      JSON.stringify(Array.from({ length: times }, (_, i) => fill(item, { ...variables, i }))),
    );
  }
  if (step.bodyBase64 !== undefined) return Buffer.from(step.bodyBase64, "base64");
  if (step.bodyFile !== undefined) return readFileSync(join(String(variables["tmp"]), step.bodyFile));
  return step.body === undefined ? undefined : Buffer.from(fillText(step.body, variables));
}

/** Returns the variables captured from a response, and the missing ones. */
function captured(
  { capture = {} }: Step,
  response: Answer,
): { readonly found: Variables; readonly missing: readonly string[] } {
  const found: Record<string, string | number> = {};
  const missing: string[] = [];
  for (const [name, fieldPath] of Object.entries(capture)) {
    const value = valueIn(response, fieldPath);
    if (value === undefined || value === null) missing.push(`nothing at ${fieldPath} for ${name}`);
    found[name] =
      typeof value === "number" || typeof value === "string" ? value : JSON.stringify(value ?? "");
  }
  return { found, missing };
}

function valueIn(response: Answer, fieldPath: string): unknown {
  const [, kind, argument = ""] = /^(\w+):([\s\S]*)$/.exec(fieldPath) ?? [];
  if (kind === "header")
    return response.kind === "http" ? response.headers[argument.toLowerCase()] : undefined;
  const text =
    response.kind === "http" ? response.body.toString() : response.kind === "cli" ? response.stdout : "";
  if (kind === "regex") {
    const match = new RegExp(argument, "m").exec(text);
    return match?.[1] ?? match?.[0];
  }
  try {
    return valueAt(JSON.parse(text), argument);
  } catch (error) {
    // The body is not JSON.
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
