import { answersOf, askAll, failuresOf, type SiteFailure } from "../../../../client/sites/ask-all.ts";
import type { Site } from "../../../../client/sites/site.ts";
import { must } from "../../../../lib/assert.ts";
import { boolFlag, listFlag } from "../../../../lib/go/flag-table.ts";
import { withoutUrlSecrets } from "../../../../lib/text/secret-text.ts";
import { CommandFailure, defineCommand, type Command, type CommandContext } from "../../../command.ts";
import { confirm } from "../../../confirm.ts";
import type { InterruptSignal } from "../../../host.ts";
import { formatFlag, isJsonWanted, printJson } from "../../../output/format.ts";
import type { FindEntry } from "../../../registry-entry.ts";
import { sitesFlags, timeoutMsOf } from "../flags.ts";
import { loadSites, readOnce, type LoadedSite } from "../load.ts";
import { countOf, failuresJson, namesOf, reportFailures, withSiteProgress } from "../report.ts";
import { allowedCommands } from "./allowed.ts";
import { groupJson, groupsOf, OutputPool, printGroups, type Group, type Printed } from "./groups.ts";
import { parseInvocation, type Invocation } from "./invocation.ts";
import { SiteRun, type WriteOutcome } from "./site-run.ts";

const flags = {
  ...sitesFlags,
  skip: { ...listFlag("Leave out this site. May be repeated, or a list with commas."), valueName: "name" },
  yes: boolFlag("Write without asking."),
  format: formatFlag,
};

type Context = CommandContext<typeof flags>;

interface Results {
  readonly groups: readonly Group[];
  readonly failures: readonly (SiteFailure & { readonly write: WriteOutcome })[];
  readonly interruptedBy: InterruptSignal | undefined;
}

/** The selected sites have equal shares of it. */
const totalBytesMax = 128 * 1024 * 1024;
const commandFailedExit = 2;
const unknownOutcomeExit = 3;

const page = {
  usage: "sites each [options] -- COMMAND",
  writes: "cluster",
  valuesAt: 0,
  about: `Runs a command at all sites in parallel, and groups equal outputs, the largest group first.

    $ {program} sites each -- kv get flags/checkout
    $ {program} sites each -label=region=eu -- mirror pause config

Before a write, it names the sites and asks. The command takes no connection flags and no standard input. Lines of its
standard error begin with "!".

The commands are: ${[...allowedCommands.keys()].sort().join(", ")}.`,
  exitCodes: {
    0: "the command succeeded at all sites",
    1: "a site did not answer, or an error",
    [commandFailedExit]: "all sites answered, but the command's exit code was not 0 at one",
    [unknownOutcomeExit]: "the outcome of a write is unknown at a site",
  },
  flags,
} as const;

export function sitesEachCommand(findEntry: FindEntry): Command {
  return defineCommand({ ...page, run: (context) => runEach(context, findEntry) });
}

async function runEach(context: Context, findEntry: FindEntry): Promise<number> {
  const isJson = isJsonWanted(context.flags);
  timeoutMsOf(context.flags);
  const invocation = await parseInvocation(context.args, findEntry);
  const isWrite = invocation.kind === "write";

  const selected = await loadSites(context, isWrite ? "write" : "read");
  const skipped = skippedOf(context, invocation, selected);
  const sites = selected.filter((site) => !skipped.includes(site));
  if (sites.length === 0) throw new CommandFailure("No site is left to run the command at");

  if (isWrite) await announce(context, sites);
  const results = await runAll(context, invocation, sites);
  const { groups, failures, interruptedBy } = results;

  if (isJson) {
    const Failed = failuresJson(failures).map((row, at) => ({
      ...row,
      Write: isWrite ? failures[at]?.write : undefined,
    }));
    printJson(context, { Groups: groups.map(groupJson), Failed, Skipped: skipped.map(({ name }) => name) });
  } else {
    printGroups(context, groups);
    context.out(summaryOf(results, sites));
  }

  if (isWrite) reportWrites(context, failures);
  else reportFailures(context, failures);

  if (interruptedBy !== undefined) throw new CommandFailure("Interrupted", { endedBy: interruptedBy });
  if (failures.some(({ write }) => write === "unknown")) return unknownOutcomeExit;
  if (failures.length > 0) return 1;
  return groups.every(({ exitCode }) => exitCode === 0) ? 0 : commandFailedExit;
}

function skippedOf(context: Context, invocation: Invocation, sites: readonly LoadedSite[]): readonly Site[] {
  const names = context.flags.skip.flatMap((list) => list.split(",")).map((name) => name.trim());
  const unknown = names.find((name) => !sites.some((site) => site.name === name));
  if (unknown !== undefined) {
    throw new CommandFailure(`Invalid -skip: no selected site has the name ${JSON.stringify(unknown)}`);
  }
  const sources = sites.filter((site) => !names.includes(site.name) && isOwnSource(site, invocation));
  if (sources.length > 0) context.err(`Skipping the mirror's source: ${namesOf(sources)}`);
  return sites.filter((site) => names.includes(site.name) || sources.includes(site));
}

/** Reports whether a new mirror would copy a site's keys onto themselves. Servers refuse the less obvious loops. */
function isOwnSource({ addresses, settings }: LoadedSite, { name, uses }: Invocation): boolean {
  const isMoved = uses.some(([flag]) => ["target-prefix", "source-namespace", "namespace"].includes(flag));
  if (name !== "mirror create" || isMoved || settings.namespace !== undefined) return false;
  const bare = (url: string): string =>
    url
      .trim()
      .toLowerCase()
      .replaceAll(/^https?:\/\/|\/$/gu, "");
  const from = uses.flatMap(([flag, text]) => (flag === "from" ? text.split(",").map(bare) : []));
  return addresses.some((address) => from.includes(bare(address)));
}

/** Writes to stderr, so that stdout stays one JSON document. */
async function announce({ host, flags: given, args, err }: Context, sites: readonly Site[]): Promise<void> {
  err(`Command: ${withoutUrlSecrets(args.join(" "))}`);
  err(`It writes at ${countOf(sites.length, "site")}: ${namesOf(sites)}`);
  if (!given.yes) await confirm({ stdout: host.stderr, readStdin: (options) => host.readStdin(options) });
  err("");
}

async function runAll(
  context: Context,
  invocation: Invocation,
  sites: readonly LoadedSite[],
): Promise<Results> {
  const { host } = context;
  const interrupt = new AbortController();
  let interruptedBy: InterruptSignal | undefined;
  using _watching = host.onInterrupt((signal) => {
    interruptedBy ??= signal;
    interrupt.abort();
  });

  const deps = {
    host: { ...host, files: { ...host.files, read: readOnce(host.files) } },
    invocation,
    bytesMax: Math.floor(totalBytesMax / sites.length),
    interrupted: interrupt.signal,
  };
  const runs = new Map<Site, SiteRun>(sites.map((site) => [site, new SiteRun(site, deps)]));
  const runOf = (site: Site): SiteRun => must(runs.get(site), "each site has a run");

  const pool = new OutputPool({ isWrite: invocation.kind === "write" });
  const outcomes = await withSiteProgress(context, { doing: "Running", sites }, (options) =>
    askAll<Printed>(sites, async (site, call) => pool.intern(site, await runOf(site).run(call)), options),
  );

  const failures = failuresOf(outcomes).map((failure) => ({ ...failure, write: runOf(failure.site).write }));
  return { groups: groupsOf(answersOf(outcomes)), failures, interruptedBy };
}

function summaryOf({ groups, failures }: Results, sites: readonly Site[]): string {
  const succeeded = groups.flatMap((group) => (group.exitCode === 0 ? group.sites : [])).length;
  const counts = [
    [succeeded, "succeeded"],
    [sites.length - succeeded - failures.length, "failed"],
    [failures.length, "without a result"],
  ] as const;
  const parts = counts.flatMap(([count, word]) => (count === 0 ? [] : `${count} ${word}`));
  return `${countOf(sites.length, "site")}: ${parts.join(", ")}`;
}

const writeVerbs: Readonly<Record<WriteOutcome, string>> = {
  "not-applied": "did not answer, and did not get the write",
  applied: "applied the write, but then did not answer",
  unknown: "may or may not have applied the write; its outcome is unknown",
};

function reportWrites(context: Context, failures: Results["failures"]): void {
  for (const [outcome, verb] of Object.entries(writeVerbs)) {
    reportFailures(
      context,
      failures.filter(({ write }) => write === outcome),
      verb,
    );
  }
  if (failures.some(({ write }) => write === "unknown")) {
    context.err('The write was sent once, and may still arrive. Check these sites with "mirror list".');
  }
}
