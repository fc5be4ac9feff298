import { entryKinds, policyKind, type ContentSelection } from "../../../client/sites/content.ts";
import {
  explainDrift,
  groupSites,
  type Drift,
  type DriftDetail,
  type DriftGroup,
} from "../../../client/sites/drift.ts";
import { boolFlag, intFlag, listFlag } from "../../../lib/go/flag-table.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, defineCommand, takeArgument, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { Progress } from "../../output/progress.ts";
import { showDifference, type Disclosure } from "../snapshot/diff-text.ts";
import { parseKinds, parsePrefixes } from "../snapshot/state.ts";
import { driftLines, groupLine } from "./diff-text.ts";
import { sitesFlags, timeoutMsOf } from "./flags.ts";
import { loadSites } from "./load.ts";
import { countOf, failuresJson, namesOf, reportFailures, withSiteProgress } from "./report.ts";

const flags = {
  ...sitesFlags,
  kind: listFlag(
    "Also compare these: config, policies, intentions, or one kind of config entry. May be repeated.",
  ),
  exclude: { ...listFlag("Skip the keys that start with this. May be repeated."), valueName: "prefix" },
  limit: intFlag("Show at most this many differences of each group; 0 shows all.", 50),
  "show-values": boolFlag(
    "Show the values of fields and of keys. Tokens and private keys in fields stay hidden.",
  ),
  "show-secrets": boolFlag("Show all values, including tokens, private keys and other credentials."),
  format: formatFlag,
};

type Context = CommandContext<typeof flags>;

const driftExit = 2;

export const sitesDiffCommand = defineCommand({
  usage: "sites diff [options] [PREFIX]",
  writes: "nothing",
  about: `Groups the sites by their content, and shows how each group differs from the largest.

    $ {program} sites diff -sites=sites.hcl app/
    $ {program} sites diff -show-values -exclude=app/local/ app/
    $ {program} sites diff -kind=config -kind=policies

A group has an item that the largest lacks (+), lacks one (-), or has it with other content (~). PREFIX selects keys,
and "/" all of them. Their values and flags count; indexes, IDs, locks and built-in policies do not.
The records of roll-outs under _rollouts/ are skipped.

A site whose token cannot read all items is not compared. -timeout limits each silence of a site, not its whole transfer.`,
  exitCodes: {
    0: "all sites are equal",
    1: "a site could not be compared and the others are equal, or an error",
    2: "sites differ",
  },
  flags,
  run: async (context) => {
    const selection = selectionOf(context);
    const isJson = isJsonWanted(context.flags);
    if (context.flags.limit < 0) throw new CommandFailure("Invalid -limit: it must not be negative");
    const sites = await loadSites(context, "read");
    const drift = await withSiteProgress(context, { doing: "Reading", sites }, (options) =>
      groupSites(sites, selection, options),
    );
    await (isJson ? printDocument : printText)(context, drift, selection);
    if (drift.stale.length > 0) {
      context.err(`Warning: the content may be outdated at sites without a leader: ${namesOf(drift.stale)}`);
    }
    // A mistyped prefix is equal everywhere.
    if (drift.groups.length === 1 && drift.groups[0]?.itemCount === 0) {
      context.err("Warning: no site has any of the selected items.");
    }
    const exitCode = reportFailures(context, drift.failures, "could not be compared");
    return drift.groups.length > 1 ? driftExit : exitCode;
  },
});

const kindGroups: ReadonlyMap<string, readonly string[]> = new Map([
  ["config", entryKinds],
  ["intentions", ["service-intentions"]],
  ["policies", [policyKind]],
]);

function selectionOf({ args, flags: { kind, exclude: excluded } }: Context): ContentSelection {
  const kinds = parseKinds(kind, [...entryKinds, policyKind], kindGroups);
  takeArgument(args, kinds.length === 0 ? "one" : "at-most-one", "PREFIX");
  const [prefix] = parsePrefixes(args);
  const exclude = parsePrefixes(excluded);
  for (const skipped of exclude) {
    if (prefix === undefined || !skipped.startsWith(prefix) || skipped === prefix) {
      throw new CommandFailure(
        `Invalid -exclude ${JSON.stringify(skipped)}: it must begin with PREFIX, and be longer`,
      );
    }
  }
  return { prefix, exclude, kinds };
}

function disclosureOf(context: Context): Disclosure {
  return context.flags["show-secrets"] ? "secrets" : context.flags["show-values"] ? "values" : "names";
}

async function forEachDetail(
  context: Context,
  { drift, selection }: { readonly drift: Drift; readonly selection: ContentSelection },
  show: (detail: DriftDetail) => void,
): Promise<void> {
  using progress = new Progress(context.host);
  progress.begin("Comparing", "sites", drift.groups.length - 1);
  const options = {
    clock: context.host.clock,
    timeoutMs: timeoutMsOf(context.flags),
    differencesMax: context.flags.limit || Infinity,
  };
  for await (const detail of explainDrift(drift, selection, options)) {
    progress.beside(() => show(detail));
    progress.add(1);
  }
}

async function printText(context: Context, drift: Drift, selection: ContentSelection): Promise<void> {
  const [reference, second] = drift.groups;
  if (reference === undefined) return;
  const { sites, itemCount } = reference;
  if (second === undefined) {
    context.out(`No drift among ${countOf(sites.length, "site")}, with ${countOf(itemCount, "item")} each.`);
    return;
  }
  const disclosure = disclosureOf(context);
  context.out(groupLine(reference, "Reference"));
  await forEachDetail(context, { drift, selection }, (detail) => {
    context.out(["", ...driftLines(detail, disclosure)].map(escapeInline).join("\n"));
  });
  const oddCount = drift.groups.slice(1).reduce((sum, group) => sum + group.sites.length, 0);
  const advice = disclosure === "names" ? " -show-values shows the values." : "";
  context.out(`\nDrift at ${oddCount} of ${countOf(oddCount + sites.length, "site")}.${advice}`);
}

async function printDocument(context: Context, drift: Drift, selection: ContentSelection): Promise<void> {
  const head = ({ sites, itemCount }: DriftGroup): object => ({
    Sites: sites.map(({ name }) => name),
    Items: itemCount,
  });
  const Groups: object[] = drift.groups
    .slice(0, 1)
    .map((group) => ({ ...head(group), DifferenceCount: 0, Differences: [] }));
  await forEachDetail(context, { drift, selection }, ({ group, differences, count, problem }) => {
    Groups.push({
      ...head(group),
      DifferenceCount: problem === undefined ? count : null,
      Differences: differences.map((difference) => showDifference(difference, disclosureOf(context))),
      Error: problem,
    });
  });
  printJson(context, {
    Drift: drift.groups.length > 1,
    Groups,
    Stale: drift.stale.map(({ name }) => name),
    Failed: failuresJson(drift.failures),
  });
}
