/**
 * Captures debug data from an agent over a period and archives it.
 *
 * Files are written to a directory as they arrive, so an interrupt loses nothing. The directory is archived at the end.
 * Names and contents match Consul's, so its tools can read them.
 */
import { basename, dirname, sep } from "node:path";
import { agentSelf } from "../../client/agent/agent.ts";
import { probeProfiles } from "../../client/agent/debug.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { tarGz } from "../../client/operator/archive-tools.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { renderGoDuration } from "../../lib/go/duration.ts";
import { pause } from "../../lib/async/pause.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { CommandFailure, defineCommand, type CommandContext, orFail } from "../command.ts";
import { Capture, isTarget, targets, type Target } from "./debug-capture.ts";
import { probeLoadViews, type LoadView } from "./load/debug-views.ts";
import { boolFlag, durationFlag, listFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { Progress, withProgress } from "../output/progress.ts";
import * as wireResponses from "../../wire/api/responses.ts";
import { pickOf } from "../../client/json/derive.ts";
import { flag, objectOf } from "../../client/json/reader.ts";

const toVersion = pickOf(wireResponses.AgentSelf, { Config: { Version: true } });
const toDebugConfig = pickOf(wireResponses.AgentSelf, { DebugConfig: objectOf({ EnableDebug: flag }) });

const secondNs = 1_000_000_000n;
const durationMinNs = 10n * secondNs;
const intervalMinNs = 5n * secondNs;
/** Added to the duration, so that the last interval is complete. */
const graceNs = 2n * secondNs;
const archiveVersion = 1;

const flags = {
  ...clientFlags,
  capture: listFlag(`Data to capture: ${targets.join(", ")}. Defaults to all. May be given several times.`),
  interval: durationFlag("Time between profiles and load reports.", 30n * secondNs),
  duration: durationFlag("Duration of the capture.", 300n * secondNs),
  archive: boolFlag("Compress the output directory into a .tar.gz archive, and remove the directory.", true),
  output: stringFlag("Output directory. Defaults to consul-debug- and a timestamp."),
  since: stringFlag("Not supported: Consul uses hcdiag to capture past data."),
};

type Context = CommandContext<typeof flags>;

/** Prefixes status lines as Consul does. */
function output(context: Context, text: string): void {
  context.out(`==> ${text}`);
}
function info(context: Context, text: string): void {
  context.out(`    ${text}`);
}
function failure(context: Context, text: string): void {
  context.err(`==> ${text}`);
}

interface Plan {
  readonly version: string;
  readonly folder: string;
  readonly capture: readonly Target[];
  readonly loadViews: readonly LoadView[];
}

/** Formats a time for file names as Consul does. No colons: tar would parse a host name. */
function fileTime(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 19).replaceAll(":", "-")}Z`;
}

function checkTimes({ flags: { duration, interval } }: Context): void {
  const shown = renderGoDuration;
  if (duration < durationMinNs) {
    throw new CommandFailure(`duration must be longer than ${shown(durationMinNs)}`);
  }
  if (interval < intervalMinNs) {
    throw new CommandFailure(`interval must be longer than ${shown(intervalMinNs)}`);
  }
  if (duration < interval) {
    throw new CommandFailure(
      `duration (${shown(duration)}) must be longer than interval (${shown(interval)})`,
    );
  }
}

/** Returns the reason why profiles cannot be captured, if any. With ACLs, agents serve them without `enable_debug`. */
async function profilingObstacle(client: HttpClient, isDebugEnabled: boolean): Promise<string | undefined> {
  try {
    const access = await probeProfiles(client);
    if (access === "served") return undefined;
    if (access === "denied") return "Permission denied: profiles require a token with operator:read.";
    return isDebugEnabled
      ? "The target agent has no such profiles."
      : "The agent serves profiles only with enable_debug.";
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return error.message;
  }
}

async function prepare(context: Context, client: HttpClient): Promise<Plan> {
  const { host, flags: given } = context;
  checkTimes(context);

  const self = await orFail(
    agentSelf(client),
    (reason) => `error querying target agent: ${reason}. verify connectivity and agent address`,
  );
  const version = toVersion(self).Config.Version;

  const wanted = given.capture.length === 0 ? targets : given.capture;
  const unknown = wanted.find((name) => !isTarget(name));
  if (unknown !== undefined) throw new CommandFailure(`target not found: ${unknown}`);
  let capture = wanted.filter(isTarget);

  if (capture.includes("pprof")) {
    const reason = await profilingObstacle(client, toDebugConfig(self).DebugConfig.EnableDebug);
    if (reason !== undefined) {
      context.err(`[WARN] Unable to capture pprof. ${reason}`);
      capture = capture.filter((name) => name !== "pprof");
    }
  }

  const probe = { isNamed: given.capture.length > 0, warn: (line: string) => context.err(line) };
  const loadViews = capture.includes("load")
    ? await probeLoadViews({ client, clock: host.clock }, probe)
    : [];
  if (loadViews.length === 0) capture = capture.filter((name) => name !== "load");

  const folder = await createFolder(context, given.output || `consul-debug-${fileTime(host.clock.wallMs())}`);
  return { version, folder, capture, loadViews };
}

/** Creates a new directory. Returns its path without a final "/" or "/.", which would put the archive inside it. */
async function createFolder({ host: { files } }: Context, path: string): Promise<string> {
  const folder = path.replaceAll(sep, "/").replace(/(?<=.)(?:\/\.?)+$/su, "");
  // Below a missing parent, `new/../old` would pass for a new directory.
  if (folder.split("/").includes("..")) await files.makeDirectory(dirname(folder));
  if (await files.exists(folder)) throw new CommandFailure(`output directory already exists: ${path}`);
  await files.makeDirectory(folder);
  return folder;
}

/** Captures for the duration. Failures are reported and do not stop the capture. */
async function collect(context: Context, capture: Capture, stop: AbortSignal): Promise<void> {
  const { clock } = context.host;
  const stamp = (): string =>
    new Date(clock.wallMs()).toISOString().replace("T", " ").replace("Z", " +0000 UTC");

  const over = new AbortController();
  const end = AbortSignal.any([over.signal, stop]);
  const streams = capture.streams(end, stop);
  let count = 0;
  output(context, `Beginning capture interval ${stamp()} (${count})`);

  const startMs = clock.monotonicMs();
  const totalMs = Number(context.flags.duration + graceNs) / 1e6;
  const leftMs = (): number => totalMs - (clock.monotonicMs() - startMs);
  using progress = new Progress(context.host);
  progress.begin("Capturing", "time", totalMs);

  const intervalMs = Number(context.flags.interval) / 1e6;
  const problems: string[] = [];
  while (!stop.aborted) {
    problems.push(...(await capture.interval(fileTime(clock.wallMs()), end)));
    const status = `Capture successful ${stamp()} (${count})`;
    progress.beside(() => output(context, status));
    if (leftMs() <= intervalMs) {
      await pause(clock, Math.max(0, leftMs()), stop);
      break;
    }
    await pause(clock, intervalMs, stop);
    count += 1;
  }

  over.abort();
  if (stop.aborted) problems.push("stopping collection due to shutdown signal");
  problems.push(...(await streams));
  for (const problem of problems) {
    progress.beside(() => failure(context, `Error encountered during collection: ${problem}`));
  }
}

async function pack(context: Context, folder: string, names: readonly string[]): Promise<void> {
  const { files, clock } = context.host;
  const base = basename(folder);
  const contents = names.map(async (name) => ({
    name: `${base}/${name}`,
    bytes: await files.read(`${folder}/${name}`),
  }));
  const archive = await tarGz(await Promise.all(contents), Math.floor(clock.wallMs() / 1_000));
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield archive;
  }
  await files.write(`${folder}.tar.gz.tmp`, chunks());
  await files.rename(`${folder}.tar.gz.tmp`, `${folder}.tar.gz`);

  // Files that somebody else has put there are not in the archive.
  for (const name of names) await files.remove(`${folder}/${name}`);
  if ((await files.listTree(folder)).length === 0) await files.removeTree(folder);
}

async function withErrorPrefix<Value>(what: string, work: Promise<Value>): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    throw new CommandFailure(`==> ${what}: ${error.message}`);
  }
}

export const debugCommand = defineCommand({
  usage: "debug [options]",
  about: `Captures an agent's configuration, host information, members, metrics and logs for the given duration, into
an archive in the working directory.

    $ {program} debug -duration=1m -interval=20s
    $ {program} debug -capture=agent -capture=metrics -output=/tmp/found -archive=false

The target "load" holds the callers and slow requests that "top" shows.

An interrupt stops early and keeps the data captured so far.

Secrets are redacted from the configuration, but review the archive before you share it. With ACLs
enabled, the token requires agent:read and operator:read. Without ACLs, profiles require enable_debug.`,
  flags,
  flagErrorLine: (message) => `==> Error parsing flags: ${message}`,
  run: async (context) => {
    const { flags: given, host } = context;
    if (context.args.length > 0) {
      throw new CommandFailure("==> debug: Too many arguments provided, expected 0");
    }
    if (given.since !== "") {
      throw new CommandFailure(
        "==> -since requires hcdiag, a HashiCorp tool that is not part of this program",
      );
    }

    const client = await connect(context, "==> Error connecting to Consul agent");
    const plan = await withErrorPrefix("Capture validation failed", prepare(context, client));
    const archiveName = given.archive ? `${plan.folder}.tar.gz` : plan.folder;

    output(context, "Starting debugger and capturing static information...");
    info(context, ` Agent Version: '${plan.version}'`);
    info(context, `      Interval: '${renderGoDuration(given.interval)}'`);
    info(context, `      Duration: '${renderGoDuration(given.duration)}'`);
    info(context, `        Output: '${archiveName}'`);
    info(context, `       Capture: '${plan.capture.join(", ")}'`);

    const stop = new AbortController();
    const watched = host.onInterrupt(() => stop.abort());
    context.defer(() => watched[Symbol.dispose]());

    const seconds = Number((given.duration + graceNs) / secondNs);
    const capture = new Capture({ client, clock: host.clock, files: host.files }, { ...plan, seconds });
    for (const problem of await capture.facts()) context.err(`Static capture failed: ${problem}`);
    if (plan.capture.some((target) => ["metrics", "logs", "pprof", "load"].includes(target))) {
      await collect(context, capture, stop.signal);
    }

    const index = {
      Version: archiveVersion,
      AgentVersion: plan.version,
      Interval: renderGoDuration(given.interval),
      Duration: renderGoDuration(given.duration + graceNs),
      Targets: plan.capture,
    };
    await withErrorPrefix("Error creating index document", capture.writeJson("index.json", index));

    if (given.archive) {
      await withErrorPrefix(
        "Archive creation failed",
        withProgress(host, "Compressing", () => pack(context, plan.folder, capture.names())),
      );
    }
    info(context, `Saved debug archive: ${archiveName}`);
    return 0;
  },
});
