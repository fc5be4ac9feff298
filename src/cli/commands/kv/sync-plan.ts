/** The flags, arguments and plan output that `kv sync` and `sites rollout` share. */
import {
  isChange,
  liveKinds,
  type LiveKind,
  type SyncSource,
  type SyncStep,
} from "../../../client/kv/sync.ts";
import { recordsRoot } from "../../../domain/rollouts.ts";
import { boolFlag, listFlag } from "../../../lib/go/flag-table.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { holdsSecret, isSecret } from "../../../lib/text/secret-text.ts";
import { markedEncoding } from "../../../lib/text/text-file.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import { withProgress } from "../../output/progress.ts";
import { diffValues } from "./diff.ts";
import { parseExclusion, withoutExisting } from "./sync-exclude.ts";
import { isExcluded, readFolder } from "./sync-folder.ts";

export const syncFlags = {
  prune: boolFlag(
    "Delete keys that have no file. Held locks, queue items, counters and keys with a TTL stay.",
  ),
  "prune-also": listFlag(
    `With -prune, also delete these kinds of keys: ${liveKinds.join(", ")}. Takes a list with commas.`,
  ),
  "allow-empty": boolFlag("Allow -prune with a directory that has no files."),
  "dry-run": boolFlag("Print the plan, and write nothing."),
  diff: boolFlag("Show the changed lines, except of values that look secret."),
  hidden: boolFlag("Include files and directories whose names begin with a dot, except .git."),
  exclude: {
    ...listFlag(
      "Skip these files, and keep their keys. Takes a pattern as in .gitignore, such as *.md or /local/, or a key prefix that begins with PREFIX. May be repeated.",
    ),
    valueName: "pattern",
  },
};

/** Parses the arguments DIR and PREFIX, and reads the directory. */
export async function loadSource({
  args,
  err,
  flags,
  host,
}: CommandContext<typeof syncFlags>): Promise<SyncSource> {
  const { prune, hidden: includesHidden, "allow-empty": allowsEmpty } = flags;
  const [folder = "", given = ""] = args;
  if (args.length > 2) throw new CommandFailure(`Error! Too many arguments (expected 2, got ${args.length})`);
  if (folder === "" || given === "") throw new CommandFailure("Error! Missing DIR or PREFIX argument");

  const prefix = parsePrefix(given);
  if (prune && prefix === "") {
    throw new CommandFailure("Error! -prune needs a PREFIX other than the whole store");
  }
  const pruneAlso = parseKinds(flags["prune-also"]);
  if (pruneAlso.length > 0 && !prune) throw new CommandFailure("Error! -prune-also needs -prune");

  const isSkipped = (path: string): boolean =>
    isExcluded(path.startsWith(prefix) ? path.slice(prefix.length) : path, includesHidden);
  const absent = await withoutExisting(host.files, { folder, isSkipped }, flags.exclude);
  const exclusions = flags.exclude.map((pattern) => ({
    ...parseExclusion(pattern, prefix),
    matchesFile: !absent.has(pattern),
  }));
  if (prefix.startsWith(recordsRoot)) err(`Warning: "sites rollout" keeps its records under ${recordsRoot}`);

  const skips = (path: string): boolean => {
    const matching = exclusions.filter(({ matches }) => matches(path));
    for (const exclusion of matching) exclusion.matchesFile = true;
    if (matching.length > 0) return true;
    if (prefix !== "" || path !== recordsRoot) return false;
    err(
      `Warning: skipping ${recordsRoot}, where "sites rollout" keeps its records. To write there, give it as PREFIX`,
    );
    return true;
  };

  const files = await orFail(
    withProgress(host, "Reading files", (progress) => {
      progress.begin("Reading files", "items");
      return readFolder(host.files, folder, { includesHidden, skips, onFile: () => progress.add(1) });
    }),
    (reason) => `Error! ${reason}`,
  );
  if (prune && files.size === 0 && !allowsEmpty) {
    throw new CommandFailure(
      `Error! ${escapeInline(folder)} has no files, so -prune would delete every key. Add -allow-empty to do that`,
    );
  }

  return {
    files,
    prefix,
    prune,
    pruneAlso,
    exclusions,
    isExcluded: (path) => isExcluded(path, includesHidden) || exclusions.some(({ matches }) => matches(path)),
  };
}

/** Adds the final slash, without which "shop" would also prune "shopping/". */
export function parsePrefix(given: string): string {
  const prefix = `${given}/`.replace(/\/+$/u, "/").replace(/^\/+/u, "");
  if (/\/\/|(?:^|\/)\.\.?\//u.test(prefix)) {
    throw new CommandFailure('Error! PREFIX must not contain "//" or a segment "." or ".."');
  }
  return prefix;
}

function parseKinds(given: readonly string[]): readonly LiveKind[] {
  const names = given.flatMap((text) => text.split(",")).map((name) => name.trim());
  const unknown = names.find((name) => !liveKinds.some((kind) => kind === name));
  if (unknown !== undefined) {
    throw new CommandFailure(
      `Error! Invalid -prune-also ${JSON.stringify(unknown)}: use ${liveKinds.join(", ")}`,
    );
  }
  return liveKinds.filter((kind) => names.includes(kind));
}

/** Returns the escaped lines of a step. */
export function renderStep(step: SyncStep, { diff }: { readonly diff: boolean }): readonly string[] {
  const { action, key, note } = step;
  if (action === "same") return [];
  const changed = diff && action !== "keep" && action !== "refuse" ? diffOf(step) : [];
  return [
    `${action.padEnd(6)}  ${key}${note === "" ? "" : ` (${note})`}`,
    ...changed.map((line) => `        ${line}`),
  ].map((line) => escapeInline(line));
}

export function renderCounts(steps: readonly SyncStep[]): string {
  const count = (wanted: SyncStep["action"]): number =>
    steps.filter(({ action }) => action === wanted).length;
  return `${count("create")} to create, ${count("update")} to update, ${count("delete")} to delete, ${count("same")} unchanged`;
}

/** Returns the patterns of `-exclude` that match no file and no key. */
export function unusedPatterns(
  steps: readonly SyncStep[],
  { prefix, exclusions = [] }: SyncSource,
): readonly string[] {
  return exclusions
    .filter(
      ({ matches, matchesFile }) =>
        !matchesFile && !steps.some(({ key }) => matches(key.slice(prefix.length))),
    )
    .map(({ pattern }) => pattern);
}

export function planWarnings(steps: readonly SyncStep[], source: SyncSource): readonly string[] {
  return [
    ...unusedPatterns(steps, source).map(
      (pattern) => `Warning: -exclude=${escapeInline(pattern)} matches no file and no key`,
    ),
    ...encodingWarnings(steps),
  ];
}

/** Editors on Windows add these marks, which many readers of a key cannot parse. */
function encodingWarnings(steps: readonly SyncStep[]): readonly string[] {
  return steps.filter(isChange).flatMap(({ key, value }) => {
    const encoding = value && markedEncoding(value);
    return encoding === undefined
      ? []
      : `Warning: ${escapeInline(key)} is ${encoding} with a byte-order mark, and is not converted`;
  });
}

function diffOf({ key, current, value = new Uint8Array() }: SyncStep): readonly string[] {
  const before = current?.Value ?? new Uint8Array();
  const isHidden = isSecret(key) || [before, value].some((one) => holdsSecret(new TextDecoder().decode(one)));
  return isHidden ? ["The value is not shown, because it looks secret"] : diffValues(before, value);
}
