/** Reads the directory of `config sync`. */
import { keyOf, syncKinds, type SyncObject } from "../../../client/config-sync/objects.ts";
import { ownershipProblem } from "../../../client/config-sync/plan.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import { withProgress } from "../../output/progress.ts";
import { parseExclusion } from "../kv/sync-exclude.ts";
import { readFolder } from "../kv/sync-folder.ts";
import { parseKinds } from "../snapshot/state.ts";
import {
  BadFileError,
  loadAdmins,
  loadEntry,
  loadPolicy,
  loadQuery,
  loadRole,
  type FileContext,
  type ObjectFile,
} from "./files.ts";
import { adminsFile, entryFolder, folders, metaSuffix, pathOf } from "./layout.ts";

export interface SourceOptions {
  readonly folder: string;
  readonly owner: string;
  readonly namespace: string;
  readonly kind: readonly string[];
  readonly exclude: readonly string[];
  readonly hidden: boolean;
  readonly prune: boolean;
  readonly "allow-empty": boolean;
}

export interface Source {
  readonly kinds: readonly string[];
  /** Of the selected kinds, by `keyOf`. */
  readonly files: ReadonlyMap<string, ObjectFile>;
  /** Absent without `admins.txt`. */
  readonly admins: ReadonlySet<string> | undefined;
  /** Patterns of `-exclude` that have matched neither a file nor an object so far. */
  readonly unusedPatterns: ReadonlySet<string>;
  isExcluded(this: void, object: SyncObject): boolean;
}

const errorsShownMax = 20;

/** Expands `-kind`, in the order of creation. Throws `CommandFailure`. */
export function selectKinds(given: readonly string[], namespace: string): readonly string[] {
  const all = syncKinds(namespace);
  const named = parseKinds(given, all);
  return given.length === 0 ? all : all.filter((kind) => named.includes(kind));
}

/** Runs `check` for all items, and then throws one `CommandFailure` with their `BadFileError`s. */
export function checkEach<Item>(items: Iterable<Item>, check: (item: Item) => void): void {
  const errors: string[] = [];
  for (const item of items) {
    try {
      check(item);
    } catch (error) {
      if (!(error instanceof BadFileError)) throw error;
      if (errors.push(escapeInline(error.message)) > errorsShownMax) break;
    }
  }

  if (errors.length > errorsShownMax) errors[errorsShownMax] = "and more";
  if (errors.length > 0) throw new CommandFailure(["Error! Nothing was written:", ...errors].join("\n  "));
}

/** Returns `undefined` for a file that accompanies another. */
function loadFile(path: string, context: FileContext): ObjectFile | undefined {
  if (path.startsWith("policies/")) {
    if (path.endsWith(".hcl")) return loadPolicy(path, context);
    if (path.endsWith(metaSuffix) && context.files.has(`${path.slice(0, -metaSuffix.length)}.hcl`)) {
      return undefined;
    }
    throw new BadFileError(path, 1, `a policy is NAME.hcl, with an optional NAME${metaSuffix} beside it`);
  }

  if (!/\.(?:hcl|json)$/u.test(path)) throw new BadFileError(path, 1, "the name must end with .hcl or .json");
  if (path.startsWith("roles/")) return loadRole(path, context);
  return path.startsWith("queries/") ? loadQuery(path, context) : loadEntry(path, context);
}

function readFiles(
  { host, err }: Pick<CommandContext, "host" | "err">,
  { folder, hidden }: SourceOptions,
  isExcluded: (path: string) => boolean,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const known = [...folders.values(), entryFolder, adminsFile];
  const skips = (path: string): boolean => {
    const [top = ""] = path.split("/");
    if (path.endsWith(".md")) return true;
    if (known.includes(top)) return false;
    if (!top.startsWith(".") && !isExcluded(path) && !isExcluded(`${path}/`)) {
      err(`Warning: skipping ${escapeInline(path)}, which is none of ${known.join(", ")}`);
    }
    return true;
  };

  return orFail(
    withProgress(host, "Reading files", (progress) => {
      progress.begin("Reading files", "items");
      return readFolder(host.files, folder, { includesHidden: hidden, skips, onFile: () => progress.add(1) });
    }),
    (reason) => `Error! ${reason}`,
  );
}

/** Rejects with `CommandFailure`. */
export async function loadSource(
  context: Pick<CommandContext, "host" | "err">,
  options: SourceOptions,
): Promise<Source> {
  const { owner, namespace, prune } = options;
  const kinds = selectKinds(options.kind, namespace);
  const exclusions = options.exclude.map((pattern) => parseExclusion(pattern, ""));
  const unusedPatterns = new Set(options.exclude);
  const isExcluded = (path: string): boolean => {
    const matching = exclusions.filter(({ matches }) => matches(path));
    for (const { pattern } of matching) unusedPatterns.delete(pattern);
    return matching.length > 0;
  };

  const contents = await readFiles(context, options, isExcluded);
  const warn = (message: string): void => context.err(`Warning: ${escapeInline(message)}`);
  const reading = { files: contents, namespace, warn };

  const files = new Map<string, ObjectFile>();
  const excluded = new Set<string>();
  let admins: Source["admins"];
  const load = (path: string): void => {
    if (path === adminsFile) {
      if (!isExcluded(path)) admins = loadAdmins(path, reading);
    } else if (isExcluded(path)) {
      // Only its content tells which object -prune must leave.
      const file = prune && /\.(?:hcl|json)$/u.test(path) ? loadFile(path, reading) : undefined;
      if (file !== undefined) excluded.add(keyOf(file.object));
    } else {
      const file = loadFile(path, reading);
      if (file === undefined || !kinds.includes(file.object.kind)) return;
      const other = files.get(keyOf(file.object));
      if (other !== undefined) {
        throw new BadFileError(path, 1, `${other.path} defines the same ${file.object.kind}`);
      }
      file.verify((object) => ownershipProblem(object, owner)?.replace(/^/u, "cannot be synced: "));
      files.set(keyOf(file.object), file);
    }
  };
  await withProgress(context.host, "Parsing files", async (progress) => {
    progress.begin("Parsing files", "items", contents.size);
    checkEach(contents.keys(), (path) => {
      load(path);
      progress.add(1);
    });
  });

  if ((prune ? files.size : contents.size) === 0 && !options["allow-empty"]) {
    const risk = prune ? `, so -prune would delete all that ${owner} manages` : "";
    throw new CommandFailure(
      `Error! ${escapeInline(options.folder)} has no files to sync${risk}. Add -allow-empty to continue`,
    );
  }
  return {
    kinds,
    files,
    admins,
    unusedPatterns,
    isExcluded: (object) => excluded.has(keyOf(object)) || isExcluded(pathOf(object)),
  };
}
