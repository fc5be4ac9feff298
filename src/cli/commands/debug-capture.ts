/**
 * The data that `debug` captures, and its schedule.
 *
 * Source: Consul 1.16, whose tools read these file names and contents.
 */
import { agentMonitor, agentSelf } from "../../client/agent/agent.ts";
import { agentHost, agentMetricsStream, agentProfile, agentWanMembers } from "../../client/agent/debug.ts";
import { renderGoJson, toGoJson, type GoJson } from "../../client/go/go-json.ts";
import { pause } from "../../lib/async/pause.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { CommandContext } from "../command.ts";
import { Progress } from "../output/progress.ts";
import type { DebugDirectory } from "./debug-directory.ts";
import type { LoadView } from "./load/debug-views.ts";
import { fetchLoad, type LoadDeps } from "./load/fetch.ts";

/** Capture targets in display order. */
export const targets = ["metrics", "logs", "pprof", "host", "agent", "members", "load"] as const;

/** Traces grow quickly. */
const traceSecondsMax = 30;
const encoder = new TextEncoder();

/** A "stream" is cut off when the time is up. A "timed" profile is awaited, since it arrives only when complete. */
type Schedule = "once" | "interval" | "stream" | "timed";

/** Sends a request. Resolves with `undefined` if the agent has no such data. */
type Open = (signal: AbortSignal) => Promise<ByteSource | undefined>;

export type Capture = readonly [target: (typeof targets)[number], when: Schedule, file: string, open: Open];

/** Returns all captures. Failures are reported in this order. */
export function captureTable(
  deps: LoadDeps,
  views: readonly LoadView[],
  totalMs: number,
): readonly Capture[] {
  const { client } = deps;
  const json = async (reply: Promise<unknown>): Promise<ByteSource> => jsonFile(toGoJson(await reply));
  const logs: Open = async (signal) =>
    logFile(await agentMonitor(client, { level: "TRACE", json: false, signal }));
  const seconds = Math.floor(totalMs / 1_000);
  const traceSeconds = Math.min(seconds, traceSecondsMax);

  return [
    ["host", "once", "host.json", () => json(agentHost(client))],
    ["agent", "once", "agent.json", () => json(agentSelf(client))],
    ["members", "once", "members.json", () => json(agentWanMembers(client))],
    ...views.map((view): Capture => [
      "load",
      "interval",
      view.file,
      (signal) => json(fetchLoad(deps, view, signal)),
    ]),
    ["pprof", "interval", "heap.prof", (signal) => agentProfile(client, "heap", { signal })],
    ["pprof", "interval", "goroutine.prof", (signal) => agentProfile(client, "goroutine", { signal })],
    ["logs", "stream", "consul.log", logs],
    ["metrics", "stream", "metrics.json", (signal) => agentMetricsStream(client, signal)],
    ["pprof", "timed", "profile.prof", (signal) => agentProfile(client, "profile", { seconds, signal })],
    [
      "pprof",
      "timed",
      "trace.out",
      (signal) => agentProfile(client, "trace", { seconds: traceSeconds, signal }),
    ],
  ];
}

interface CaptureRun {
  readonly captures: readonly Capture[];
  readonly directory: DebugDirectory;
  readonly intervalMs: number;
  readonly totalMs: number;
  readonly interrupt: AbortSignal;
}

/** Runs the captures on their schedules, and prints their failures, which stop no other. True if any got data. */
export async function runCaptures(
  { host, out, err }: Pick<CommandContext, "host" | "out" | "err">,
  { captures, directory, intervalMs, totalMs, interrupt }: CaptureRun,
): Promise<boolean> {
  const { clock } = host;
  let hasData = false;
  const save = async (schedule: Schedule, signal: AbortSignal, folder = ""): Promise<readonly string[]> => {
    const due = captures.filter(([, when]) => when === schedule);
    const saving = due.map(async ([, , file, open]) => {
      const body = await open(signal);
      if (body === undefined) return;
      hasData = true;
      await directory.write(folder + file, schedule === "interval" ? body : untilAborted(body, signal));
    });
    return (await Promise.all(saving.map((one) => one.then(() => [], failureMessage)))).flat();
  };

  for (const message of await save("once", interrupt)) err(`Static capture failed: ${message}`);
  if (captures.every(([, when]) => when === "once")) return hasData;

  using progress = new Progress(host);
  progress.begin("Capturing", "time", totalMs);
  const print = (event: string, count: number): void => {
    const time = new Date(clock.wallMs()).toISOString().replace("T", " ").replace("Z", " +0000 UTC");
    progress.beside(() => out(`==> ${event} ${time} (${count})`));
  };

  const endMs = clock.monotonicMs() + totalMs;
  const cutoff = new AbortController();
  const saveIntervals = async (): Promise<readonly string[]> => {
    const failures: string[] = [];
    for (let count = 0, leftMs = Infinity; leftMs > intervalMs && !interrupt.aborted; count += 1) {
      failures.push(...(await save("interval", interrupt, `${fileTime(clock.wallMs())}/`)));
      print("Capture successful", count);
      leftMs = endMs - clock.monotonicMs();
      if (leftMs > 0) await pause(clock, Math.min(leftMs, intervalMs), interrupt);
    }
    return failures;
  };

  print("Beginning capture interval", 0);
  const [ofIntervals, ofStreams, ofProfiles] = await Promise.all([
    saveIntervals().finally(() => cutoff.abort()),
    save("stream", AbortSignal.any([interrupt, cutoff.signal])),
    save("timed", interrupt),
  ]);
  const stopped = interrupt.aborted ? ["stopping collection due to shutdown signal"] : [];
  for (const message of [...ofIntervals, ...stopped, ...ofStreams, ...ofProfiles]) {
    progress.beside(() => err(`==> Error encountered during collection: ${message}`));
  }
  return hasData;
}

/** Returns a time for a file name. It has no colons, since tar would see a host name. */
export function fileTime(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 19).replaceAll(":", "-")}Z`;
}

export function jsonFile(value: GoJson): ByteSource {
  return [encoder.encode(renderGoJson(value, "\t"))];
}

/** Returns the message of a failure from outside. Rethrows a bug. */
export function failureMessage(error: unknown): string {
  if (!(error instanceof ProconsulError)) throw error;
  return error.message;
}

async function* logFile(lines: AsyncIterable<string>): AsyncGenerator<Uint8Array> {
  for await (const line of lines) yield encoder.encode(`${line}\n`);
}

/** Treats the failure of a body that we have cut off as its end. */
async function* untilAborted(body: ByteSource, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* body;
  } catch (error) {
    if (!signal.aborted || !(error instanceof ProconsulError)) throw error;
  }
}
