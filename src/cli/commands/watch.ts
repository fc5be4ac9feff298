/** Watches cluster data: prints it once, or runs a child process on each change. */
import type { HttpClient } from "../../client/http/http-client.ts";
import { statusLeader } from "../../client/operator/status.ts";
import { watchSource } from "../../client/watch/watch-source.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import { logTimeNow, textLogTime } from "../../lib/log-time.ts";
import { runWatch, type WatchView } from "../../domain/watches/watch-plan.ts";
import { parseWatch, WatchSpecError, type Watch } from "../../domain/watches/watch-spec.ts";
import { childArgv, exitError, Interrupts, unlessAborted } from "../child.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../command.ts";
import type { ChildEnd, RunningChild } from "../host.ts";
import { boolFlag, listFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { isJsonWanted, jsonOnlyFormatFlag } from "../output/format.ts";

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  format: jsonOnlyFormatFlag,
  ...serverFlags,
  type: stringFlag(
    "What to watch: key, keyprefix, services, nodes, service, checks or event. Agents can also " +
      "watch connect_roots, connect_leaf and agent_service.",
  ),
  key: stringFlag("Key to watch; for the type key."),
  prefix: stringFlag("Prefix of the keys to watch; for the type keyprefix."),
  service: stringFlag("Service to watch; required for the type service, optional for checks."),
  tag: listFlag("Tag that instances must have; for the type service. May be given several times."),
  passingonly: stringFlag("Whether to leave out instances with failing checks; for the type service.", {
    valueName: "[true|false]",
  }),
  shell: boolFlag("Run the child through a shell, the one in SHELL or /bin/sh.", true),
  state: stringFlag("State of the checks to watch; for the type checks."),
  name: stringFlag("Name of the events to watch; for the type event."),
  filter: stringFlag("Filter expression for the watched data."),
};

type Context = CommandContext<typeof flags>;

function readWatch({ flags: given }: Context): Watch {
  const params: Record<string, unknown> = { type: given.type };
  for (const name of ["key", "prefix", "service", "filter", "state", "name"] as const) {
    if (given[name] !== "") params[name] = given[name];
  }
  if (given.tag.length > 0) params["tag"] = given.tag;
  if (given.stale === true) params["stale"] = true;
  if (given.passingonly !== "") {
    const isOn = parseGoBool(given.passingonly);
    if (isOn === undefined) {
      const cause = `strconv.ParseBool: parsing ${JSON.stringify(given.passingonly)}: invalid syntax`;
      throw new CommandFailure(`Failed to parse passingonly flag: ${cause}`);
    }
    params["passingonly"] = isOn;
  }
  try {
    return parseWatch(params);
  } catch (error) {
    if (error instanceof WatchSpecError) throw new CommandFailure(error.message);
    throw error;
  }
}

/** Logs a watch error to stderr in Consul's format. */
function logFailure(context: Context, type: string, failure: { reason: string; retryMs: number }): void {
  const time = textLogTime(logTimeNow(context.host.clock));
  const fields = `type=${type} error=${JSON.stringify(failure.reason)} retry=${renderGoDurationMs(failure.retryMs)}`;
  context.err(`${time} [ERROR] watch.watch: Watch errored: ${fields}`);
}

/** Time for a handler to finish after an interrupt, so that a quick one does not fail the command by chance. */
const finishMs = 250;

async function endSoon({ host }: Context, child: RunningChild): Promise<ChildEnd | undefined> {
  const late = new AbortController();
  using _ = host.clock.after(finishMs, () => late.abort());
  return await unlessAborted(child.ended, [late.signal]);
}

/** Runs the child with one view. On failure, prints the reason and returns false. */
async function runChild(context: Context, interrupts: Interrupts, view: WatchView): Promise<boolean> {
  const { host, args } = context;
  try {
    const child = await host.spawn({
      argv: childArgv(host, args, context.flags.shell),
      env: { CONSUL_INDEX: view.cursor.kind === "index" ? view.cursor.index : "0" },
      stdin: { kind: "bytes", bytes: new TextEncoder().encode(`${view.json}\n`) },
      isOnlyChild: true,
    });
    const end = (await unlessAborted(child.ended, [interrupts.stop])) ?? (await endSoon(context, child));
    const problem = end === undefined ? "interrupted" : exitError(end);
    if (interrupts.stop.aborted || end?.kind === "signal") await interrupts.terminate(child);
    if (problem === undefined) return true;
    context.err(`Error executing handler: ${problem}`);
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    context.err(`Error starting handler: ${error.message}`);
  }
  return false;
}

async function follow(context: Context, client: HttpClient, watch: Watch): Promise<number> {
  const { host, args } = context;
  using interrupts = new Interrupts(host);
  const over = new AbortController();
  let exitCode = 0;
  await runWatch({
    source: watchSource(client, watch.spec),
    clock: host.clock,
    signal: AbortSignal.any([over.signal, interrupts.stop]),
    failed: (reason, retryMs) => logFailure(context, watch.spec.kind, { reason, retryMs }),
    handlesNoEvents: args.length === 0,
    handle: async (view) => {
      if (args.length === 0) {
        context.out(view.pretty());
        over.abort();
      } else if (!(await runChild(context, interrupts, view))) {
        exitCode = 1;
        over.abort();
      }
    },
  });
  return exitCode;
}

export const watchCommand = defineCommand({
  usage: "watch [options] [child...]",
  writes: "nothing",
  childAt: 0,
  about: `Watches data in the cluster.

    $ {program} watch -type=services
    $ {program} watch -type=key -key=redis/maxconns cat
    $ {program} watch -type=service -service=web -passingonly=true ./reconfigure

With a handler command, runs it for the current data and on each change, with the data as JSON on its
standard input and the index in CONSUL_INDEX; a failing handler ends the watch. Without one, prints the
current data and exits. If the agent does not respond, the watch retries after 5, 20 and 45 seconds, backing
off to 3 minutes.`,
  flags,
  run: async (context) => {
    isJsonWanted(context.flags);
    if (context.flags.type === "") {
      throw new CommandFailure("Watch type must be specified", { helpTo: "stderr" });
    }
    const watch = readWatch(context);
    const { kind } = watch.spec;
    if (kind === "connect_roots" || kind === "connect_leaf" || kind === "agent_service") {
      throw new CommandFailure(`Type ${kind} is not supported in the CLI tool`);
    }
    const client = await connect(context);
    // Distinguishes an unreachable agent from a failing watch.
    await orFail(statusLeader(client), (cause) => `Error querying Consul agent: ${cause}`);
    return follow(context, client, watch);
  },
});
