/**
 * Captures debug data from an agent over a period and archives it.
 *
 * Source: Consul 1.16, for the limits, the status lines and the index.
 */
import { agentSelf } from "../../client/agent/agent.ts";
import { probeProfiles } from "../../client/agent/debug.ts";
import type { GoJson } from "../../client/go/go-json.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { pickOf } from "../../client/json/derive.ts";
import { flag, objectOf } from "../../client/json/reader.ts";
import { renderGoDuration } from "../../lib/go/duration.ts";
import { boolFlag, durationFlag, listFlag, stringFlag } from "../../lib/go/flag-table.ts";
import * as wireResponses from "../../wire/api/responses.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../command.ts";
import { withProgress } from "../output/progress.ts";
import { captureTable, failureMessage, fileTime, jsonFile, runCaptures, targets } from "./debug-capture.ts";
import { DebugDirectory } from "./debug-directory.ts";
import { probeLoadViews } from "./load/debug-views.ts";

const secondNs = 1_000_000_000n;
/** Extends the capture, so that its last interval is complete. */
const graceNs = 2n * secondNs;

const toSelf = pickOf(wireResponses.AgentSelf, {
  Config: { Version: true },
  DebugConfig: objectOf({ EnableDebug: flag }),
});

const flags = {
  ...clientFlags,
  capture: listFlag(`Data to capture: ${targets.join(", ")}. Defaults to all. May be given several times.`),
  interval: durationFlag("Time between profiles and load reports.", 30n * secondNs),
  duration: durationFlag("Duration of the capture.", 300n * secondNs),
  archive: boolFlag("Compress the output directory into a .tar.gz archive, and remove the directory.", true),
  output: stringFlag("Output directory. Defaults to consul-debug- and a timestamp."),
  since: stringFlag("Not supported: Consul uses hcdiag to capture past data."),
};

export const debugCommand = defineCommand({
  usage: "debug [options]",
  writes: "files",
  about: `Captures an agent's configuration, host information, members, metrics and logs for the given duration, into
an archive in the working directory.

    $ {program} debug -duration=1m -interval=20s
    $ {program} debug -capture=agent -capture=metrics -output=/tmp/found -archive=false

The target "load" holds the callers and slow requests that "top" shows.

An interrupt stops early and keeps the data captured so far.

Secrets are redacted from the configuration, but review the archive before you share it. With ACLs
enabled, the token requires agent:read and operator:read. Without ACLs, profiles require enable_debug.`,
  exitCodes: { 0: "at least one target was captured", 1: "error, or nothing was captured" },
  flags,
  flagErrorLine: (message) => `==> Error parsing flags: ${message}`,
  run: async (context) => {
    if (context.args.length > 0) {
      throw new CommandFailure("==> debug: Too many arguments provided, expected 0");
    }
    if ((context.flags.since ?? "") !== "") {
      throw new CommandFailure(
        "==> -since requires hcdiag, a HashiCorp tool that is not part of this program",
      );
    }
    const client = await connect(context, "==> Error connecting to Consul agent");
    checkDurations(context.flags);

    const asking = orFail(agentSelf(client), (reason) =>
      refusal(`error querying target agent: ${reason}. verify connectivity and agent address`),
    );
    await capture(
      context,
      client,
      await orFail(
        asking.then((self) => toSelf(self)),
        refusal,
      ),
    );
    return 0;
  },
});

type Context = CommandContext<typeof flags>;

async function capture(context: Context, client: HttpClient, self: ReturnType<typeof toSelf>): Promise<void> {
  const { host, out, err } = context;
  const { clock } = host;
  const { capture: named, interval, duration, archive, output } = context.flags;
  const names = named.length > 0 ? named : targets;
  const wanted = new Set(names.map(targetOf));

  const problem = wanted.has("pprof")
    ? await profileProblem(client, self.DebugConfig.EnableDebug)
    : undefined;
  if (problem !== undefined) {
    err(`[WARN] Unable to capture pprof. ${problem}`);
    wanted.delete("pprof");
  }
  const views = wanted.has("load")
    ? await probeLoadViews({ client, clock }, { isNamed: named.length > 0, warn: err })
    : [];
  if (views.length === 0) wanted.delete("load");
  const served = names.filter((name) => wanted.has(targetOf(name)));

  const directory = new DebugDirectory(host.files, output || `consul-debug-${fileTime(clock.wallMs())}`);
  await orFail(directory.create(), refusal);
  const result = archive ? directory.archivePath : directory.path;

  const stopping = new AbortController();
  using _interrupts = host.onInterrupt(() => stopping.abort());
  context.defer(() => stopping.abort());
  out(`==> Starting debugger and capturing static information...
     Agent Version: '${self.Config.Version}'
          Interval: '${renderGoDuration(interval)}'
          Duration: '${renderGoDuration(duration)}'
            Output: '${result}'
           Capture: '${served.join(", ")}'`);

  const totalMs = Number(duration + graceNs) / 1e6;
  const captures = captureTable({ client, clock }, views, totalMs).filter(([target]) => wanted.has(target));
  const intervalMs = Number(interval) / 1e6;
  const hasData = await runCaptures(context, {
    captures,
    directory,
    intervalMs,
    totalMs,
    interrupt: stopping.signal,
  });

  const index = new Map<string, GoJson>([
    ["Version", 1],
    ["AgentVersion", self.Config.Version],
    ["Interval", renderGoDuration(interval)],
    ["Duration", renderGoDuration(duration + graceNs)],
    ["Targets", served],
  ]);
  await orFail(
    directory.write("index.json", jsonFile(index)),
    (reason) => `==> Error creating index document: ${reason}`,
  );

  if (archive) {
    const archiving = withProgress(host, "Compressing", () => directory.archive(clock.wallMs()));
    await orFail(archiving, (reason) => `==> Archive creation failed: ${reason}`);
  }
  out(`    Saved debug archive: ${result}`);
  if (!hasData) throw new CommandFailure("==> Nothing was captured");
}

function checkDurations({ duration, interval }: Context["flags"]): void {
  if (duration < 10n * secondNs) refuse("duration must be longer than 10s");
  if (interval < 5n * secondNs) refuse("interval must be longer than 5s");
  if (duration < interval) {
    refuse(
      `duration (${renderGoDuration(duration)}) must be longer than interval (${renderGoDuration(interval)})`,
    );
  }
}

function targetOf(name: string): (typeof targets)[number] {
  if (name === "cluster") return "members";
  return targets.find((target) => target === name) ?? refuse(`target not found: ${name}`);
}

/** Asks the agent, since with ACLs it serves profiles even without `enable_debug`. */
function profileProblem(client: HttpClient, isDebugEnabled: boolean): Promise<string | undefined> {
  const problems = {
    served: undefined,
    denied: "Permission denied: profiles require a token with operator:read.",
    absent: isDebugEnabled
      ? "The target agent has no such profiles."
      : "The agent serves profiles only with enable_debug.",
  };
  return probeProfiles(client).then((outcome) => problems[outcome], failureMessage);
}

function refusal(reason: string): string {
  return `==> Capture validation failed: ${reason}`;
}

function refuse(reason: string): never {
  throw new CommandFailure(refusal(reason));
}
