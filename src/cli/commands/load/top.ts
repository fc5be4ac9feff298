/** Shows the heaviest callers or the slow requests. */
import { StatusError } from "../../../client/http/errors.ts";
import { isTransientError } from "../../../client/http/problem.ts";
import { groupings, type LoadReport, type LoadSelector } from "../../../client/load/load.ts";
import { pause } from "../../../lib/async/pause.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { boolFlag, durationFlag, intFlag, listFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { renderTable } from "../../output/columns.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { Screen } from "../../output/screen.ts";
import { fetchLoad, isUnsupported, type LoadDeps } from "./fetch.ts";
import { busyLine, tableOf, warningsOf } from "./tables.ts";

const secondNs = 1_000_000_000n;

const flags = {
  ...clientFlags,
  datacenter: serverFlags.datacenter,
  format: formatFlag,
  by: listFlag("Group the callers by token, node or operation. May be repeated. The default is all three."),
  interval: durationFlag("Time between refreshes in a terminal; at least 1s.", 2n * secondNs),
  limit: intFlag("Maximum number of rows.", 50),
  local: boolFlag("Show this agent's HTTP and DNS clients instead of the callers of all servers."),
  once: boolFlag("Print once, with whole lines, even in a terminal."),
  slow: boolFlag("Show the latest slow requests, and where each spent its time."),
};

type Context = CommandContext<typeof flags>;

export const topCommand = defineCommand({
  usage: "top [options]",
  writes: "nothing",
  about: `Shows the heaviest callers of the last minute across all servers, or the latest slow requests.

    $ {program} top -by=token
    $ {program} top -slow
    $ {program} top -local

Refreshes in a terminal until q or Ctrl-C, and leaves out its own requests there.
Prints once in a pipe, or with -format=json, which has both lists.
Needs no leader, and names the servers that did not answer.
The token requires operator:read, or agent:read for -local.`,
  flags,
  run: async (context) => {
    takeArgument(context.args, "none");
    const { host, flags: given } = context;
    const isJson = isJsonWanted(given);
    const selector = parseSelector(given);
    if (given.interval < secondNs) throw new CommandFailure("Invalid -interval: use at least 1s");
    const deps = { client: await connect(context), clock: host.clock };
    const report = await orFail(fetchLoad(deps, selector), explainFailure);
    if (!isJson && !given.once && host.stdout.isTerminal === true && host.screenHeight() !== undefined) {
      await orFail(refresh(context, deps, { selector, first: report }), explainFailure);
      return 0;
    }
    if (isJson) printJson(context, report);
    else context.out(linesOf(context, report, { by: selector.by, isBrief: false }).join("\n"));
    for (const warning of warningsOf(report, given.slow)) context.err(context.inline(warning));
    return 0;
  },
});

function parseSelector({ by, slow, local, limit, datacenter }: Context["flags"]): LoadSelector {
  const names = by.flatMap((one) => one.split(","));
  const unknown = names.find((name) => !groupings.some((known) => known === name));
  if (unknown !== undefined) {
    throw new CommandFailure(`Invalid -by ${JSON.stringify(unknown)}: use token, node or operation`);
  }
  if (slow && names.length > 0) {
    throw new CommandFailure("Cannot use -by with -slow, which lists single requests");
  }
  if (local && datacenter !== undefined) {
    throw new CommandFailure("Cannot use -datacenter with -local: select the agent with -http-addr");
  }
  if (limit < 1) throw new CommandFailure("Invalid -limit: use at least 1");
  return {
    isLocal: local,
    limit,
    by: groupings.filter((name) => names.length === 0 || names.includes(name)),
  };
}

function explainFailure(reason: string, error: ProconsulError): string {
  if (!isUnsupported(error)) return `Error reading the load: ${reason}`;
  return error instanceof StatusError && error.status === 501
    ? "The servers do not record their load: top requires Proconsul. Use -local for this agent's clients."
    : "This agent does not record its load: top requires Proconsul. Select a Proconsul agent with -http-addr.";
}

function linesOf(
  { flags: { slow }, inline }: Context,
  report: LoadReport,
  options: { readonly by: LoadSelector["by"]; readonly isBrief: boolean },
): readonly string[] {
  const rows = tableOf(report, { ...options, isSlow: slow });
  const empty = slow ? "No slow requests." : "No requests in the last minute.";
  return [
    inline(busyLine(report)),
    "",
    ...(rows.length === 0 ? [empty] : renderTable(rows, inline).split("\n")),
  ];
}

/** Redraws until an interrupt. While the agent fails in a way that may pass, the last report stays, marked as old. */
async function refresh(
  context: Context,
  deps: LoadDeps,
  { selector, first }: { readonly selector: LoadSelector; readonly first: LoadReport },
): Promise<void> {
  const { host, flags: given } = context;
  const stop = new AbortController();
  const interrupts = host.onInterrupt(() => stop.abort());
  context.defer(() => interrupts[Symbol.dispose]());
  const keys = host.onQuitKey?.(() => stop.abort());
  context.defer(() => keys?.[Symbol.dispose]());

  const title = given.slow ? "Slow requests" : "Callers of the last minute";
  const frameOf = (report: LoadReport): readonly string[] => [
    `${title} at ${new Date(host.clock.wallMs()).toISOString().slice(11, 19)} UTC. q quits; -once prints all.`,
    ...warningsOf(report, given.slow),
    ...linesOf(context, report, { by: selector.by, isBrief: true }),
  ];

  const screen = new Screen(host);
  let frame = frameOf(first);
  screen.draw(frame);

  for (;;) {
    await pause(host.clock, Number(given.interval) / 1e6, stop.signal);
    try {
      stop.signal.throwIfAborted();
      frame = frameOf(await fetchLoad(deps, selector, stop.signal));
      screen.draw(frame);
    } catch (error) {
      if (stop.signal.aborted) return;
      if (!isTransientError(error)) throw error;
      screen.draw([`Out of date, retrying: ${error.message}`, ...frame]);
    }
  }
}
