/** Writes the files of `debug` as data arrives, under Consul's file names. */
import { agentMonitor, agentSelf } from "../../client/agent/agent.ts";
import { agentHost, agentMetricsStream, agentProfile, agentWanMembers } from "../../client/agent/debug.ts";
import { renderGoJson, toGoJson, type GoJson } from "../../client/go/go-json.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { CliFiles } from "../host.ts";
import type { LoadView } from "./load/debug-views.ts";
import { fetchLoad, type LoadDeps } from "./load/fetch.ts";

/** Capture targets in display order. */
export const targets = ["metrics", "logs", "pprof", "host", "agent", "members", "load"] as const;

/** A capture target; `cluster` is the legacy name of `members`. */
export type Target = (typeof targets)[number] | "cluster";

export function isTarget(name: string): name is Target {
  return name === "cluster" || targets.some((target) => target === name);
}

/** Maximum trace length, since traces grow quickly. */
const traceSecondsMax = 30;

export interface CapturePlan {
  readonly folder: string;
  readonly capture: readonly Target[];
  readonly loadViews: readonly LoadView[];
  /** Total capture duration. */
  readonly seconds: number;
}

/** Captures into one directory. Failures are returned as messages and do not stop other targets. */
export class Capture {
  readonly #client: HttpClient;
  readonly #clock: LoadDeps["clock"];
  readonly #files: CliFiles;
  readonly #plan: CapturePlan;
  readonly #names: string[] = [];

  constructor(deps: LoadDeps & { readonly files: CliFiles }, plan: CapturePlan) {
    this.#client = deps.client;
    this.#clock = deps.clock;
    this.#files = deps.files;
    this.#plan = plan;
  }

  /** Returns the files written so far, relative to the directory. */
  names(): readonly string[] {
    return this.#names;
  }

  /** Captures static data. Returns error messages. */
  async facts(): Promise<readonly string[]> {
    const problems: string[] = [];
    const keep = async (name: string, work: () => Promise<unknown>): Promise<void> => {
      problems.push(...(await problemsOf(async () => this.writeJson(name, await work()))));
    };
    if (this.#wants("host")) await keep("host.json", () => agentHost(this.#client));
    if (this.#wants("agent")) await keep("agent.json", () => agentSelf(this.#client));
    if (this.#wants("members")) await keep("members.json", () => agentWanMembers(this.#client));
    return problems;
  }

  /** Captures load reports and point-in-time profiles into a subdirectory. Returns error messages. */
  async interval(time: string, signal: AbortSignal): Promise<readonly string[]> {
    const reports = this.#plan.loadViews.map((view) =>
      problemsOf(async () => {
        const report = await fetchLoad({ client: this.#client, clock: this.#clock }, view, signal);
        await this.#files.makeDirectory(`${this.#plan.folder}/${time}`);
        await this.writeJson(`${time}/${view.file}`, report);
      }),
    );
    const problems = (await Promise.all(reports)).flat();
    if (!this.#wants("pprof")) return problems;
    const one = (name: string): Promise<readonly string[]> =>
      problemsOf(async () => {
        await this.#files.makeDirectory(`${this.#plan.folder}/${time}`);
        const body = await agentProfile(this.#client, name, { signal });
        if (body !== undefined) await this.#write(`${time}/${name}.prof`, body);
      });
    return [...problems, ...(await one("heap")), ...(await one("goroutine"))];
  }

  /**
   * Streams logs and metrics until `end` aborts. Timed profiles yield no data until they finish, so only `stop` cancels
   * them. Returns error messages.
   */
  async streams(end: AbortSignal, stop: AbortSignal): Promise<readonly string[]> {
    const running: Promise<readonly string[]>[] = [];
    const start = (work: () => Promise<void>): void => void running.push(problemsOf(work));
    if (this.#wants("logs")) start(() => this.#logs(end));
    if (this.#wants("metrics")) {
      start(async () =>
        this.#write("metrics.json", untilEnd(await agentMetricsStream(this.#client, end), end)),
      );
    }
    if (this.#wants("pprof")) {
      start(() => this.#profile("profile", { file: "profile.prof", seconds: this.#plan.seconds, end: stop }));
      const seconds = Math.min(traceSecondsMax, this.#plan.seconds);
      start(() => this.#profile("trace", { file: "trace.out", seconds, end: stop }));
    }
    return (await Promise.all(running)).flat();
  }

  /** Writes tab-indented JSON, as Consul does. */
  async writeJson(name: string, value: unknown): Promise<void> {
    const isOurs = name === "index.json" && typeof value === "object" && value !== null;
    // In Consul the index is a struct, so its field order is kept. The other files are maps.
    const json: GoJson = isOurs
      ? new Map(Object.entries(value).map(([field, item]) => [field, toGoJson(item)]))
      : toGoJson(value);
    await this.#write(name, once(renderGoJson(json, "\t")));
  }

  #wants(target: Target): boolean {
    const { capture } = this.#plan;
    return capture.includes(target) || (target === "members" && capture.includes("cluster"));
  }

  async #logs(end: AbortSignal): Promise<void> {
    const lines = await agentMonitor(this.#client, { level: "TRACE", json: false, signal: end });
    const encoder = new TextEncoder();
    async function* bytes(): AsyncGenerator<Uint8Array> {
      for await (const line of lines) yield encoder.encode(`${line}\n`);
    }
    await this.#write("consul.log", untilEnd(bytes(), end));
  }

  async #profile(
    name: string,
    options: { readonly file: string; readonly seconds: number; readonly end: AbortSignal },
  ): Promise<void> {
    const { file, seconds, end } = options;
    const body = await agentProfile(this.#client, name, { seconds, signal: end });
    // Traces come from Go's scheduler, so not every agent has them.
    if (body !== undefined) await this.#write(file, untilEnd(body, end));
  }

  async #write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#names.push(name);
    await this.#files.write(`${this.#plan.folder}/${name}`, chunks);
  }
}

async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text);
}

/** Yields the stream, treating an error after `end` aborts as its normal end. */
async function* untilEnd(chunks: AsyncIterable<Uint8Array>, end: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* chunks;
  } catch (error) {
    if (!(error instanceof ProconsulError) || !end.aborted) throw error;
  }
}

async function problemsOf(work: () => Promise<void>): Promise<readonly string[]> {
  try {
    await work();
    return [];
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return [error.message];
  }
}
