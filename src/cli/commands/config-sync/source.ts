/** Reads the directory of `config sync`. */
import { keyOf, ruleKind, syncKinds, type SyncObject } from "../../../client/config-sync/objects.ts";
import { ownershipProblem } from "../../../client/config-sync/plan.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import { withProgress } from "../../output/progress.ts";
import { parseExclusion, withoutExisting } from "../kv/sync-exclude.ts";
import { isExcluded as isSkippedName, readFolder } from "../kv/sync-folder.ts";
import { parseKinds } from "../snapshot/state.ts";
import {
  BadFileError,
  loadAdmins,
  loadEntry,
  loadPolicy,
  loadQuery,
  loadRole,
  loadRules,
  type FileContext,
  type ObjectFile,
} from "./files.ts";
import {
  adminsFile,
  entryFolder,
  exportFolderOf,
  folderOf,
  folders,
  metaSuffix,
  nameInPath,
  pathOf,
} from "./layout.ts";

export interface SourceOptions {
  readonly folder: string;
  readonly owner: string;
  readonly namespace: string;
  readonly kind: readonly string[];
  readonly exclude: readonly string[];
  readonly take: readonly string[];
  readonly hidden: boolean;
  readonly prune: boolean;
  readonly "allow-empty": boolean;
}

export interface Source {
  readonly folder: string;
  readonly kinds: readonly string[];
  /** Of the selected kinds, by `keyOf`. */
  readonly files: ReadonlyMap<string, ObjectFile>;
  /** The objects in the files of the other kinds, by `keyOf`. */
  readonly unselected: ReadonlyMap<string, SyncObject>;
  /** The folded names of the auth methods that have a file. */
  readonly methods: ReadonlySet<string>;
  /** The folders of the layout that exist. */
  readonly knownNames: ReadonlySet<string>;
  /** The other entries of the directory, also hidden and excluded ones. */
  readonly unknownNames: ReadonlySet<string>;
  /** Absent without `admins.txt`. */
  readonly admins: ReadonlySet<string> | undefined;
  /** Patterns of `-exclude` that have matched neither a file nor an object so far. */
  readonly unusedPatterns: ReadonlySet<string>;
  /** Patterns of `-take` that match no file. */
  readonly unusedTakes: readonly string[];
  excludesPath(this: void, path: string): boolean;
  isExcluded(this: void, object: SyncObject): boolean;
  /** Reports whether a file may take its object from another owner. */
  isTaken(this: void, file: ObjectFile): boolean;
}

const errorsShownMax = 20;

/** Expands `-kind`, in the order of creation. Throws `CommandFailure`. */
export function selectKinds(given: readonly string[], namespace: string): readonly string[] {
  const all = syncKinds(namespace);
  const named = parseKinds(given, all);
  return given.length === 0 ? all : all.filter((kind) => named.includes(kind));
}

export function limitLines(lines: readonly string[]): readonly string[] {
  return lines.length > errorsShownMax ? [...lines.slice(0, errorsShownMax), "and more"] : lines;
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

  if (errors.length > 0) {
    throw new CommandFailure(["Error! Nothing was written:", ...limitLines(errors)].join("\n  "));
  }
}

/** Returns nothing for a file that accompanies another. */
function loadFile(path: string, context: FileContext): readonly ObjectFile[] {
  if (path.startsWith("policies/")) {
    if (path.endsWith(".hcl")) return [loadPolicy(path, context)];
    if (path.endsWith(metaSuffix) && context.files.has(`${path.slice(0, -metaSuffix.length)}.hcl`)) return [];
    const layout = `a policy is NAME.hcl, which also takes rules in JSON, with an optional NAME${metaSuffix} beside it`;
    throw new BadFileError(path, 1, layout);
  }

  if (isRuleFile(path)) return loadRules(path, context);
  if (!/\.(?:hcl|json)$/u.test(path)) throw new BadFileError(path, 1, "the name must end with .hcl or .json");
  if (path.startsWith("roles/")) return [loadRole(path, context)];
  return [path.startsWith("queries/") ? loadQuery(path, context) : loadEntry(path, context)];
}

const isRuleFile = (path: string): boolean => path.startsWith("binding-rules/");

interface Directory extends Pick<Source, "knownNames" | "unknownNames"> {
  readonly contents: ReadonlyMap<string, Uint8Array>;
}

async function readFiles(
  { host, err }: Pick<CommandContext, "host" | "err">,
  { folder, hidden }: SourceOptions,
  isExcluded: (path: string) => boolean,
): Promise<Directory> {
  const known = [...folders.values(), entryFolder, adminsFile];
  const [knownNames, unknownNames] = [new Set<string>(), new Set<string>()];
  const skips = (path: string): boolean => {
    const [top = ""] = path.split("/");
    // A pattern also counts as used if it matches a file that is skipped anyway.
    const isNamed = isExcluded(path) || (path === top && isExcluded(`${path}/`));
    if (path.endsWith(".md") || path.endsWith("/.gitkeep")) return true;
    if (known.includes(top)) {
      knownNames.add(top);
      return false;
    }

    unknownNames.add(top);
    if (top.startsWith(".") || isNamed) return true;
    err(`Warning: skipping ${escapeInline(path)}, which is none of ${known.join(", ")}`);
    return true;
  };

  const contents = await orFail(
    withProgress(host, "Reading files", (progress) => {
      progress.begin("Reading files", "items");
      return readFolder(host.files, folder, { includesHidden: hidden, skips, onFile: () => progress.add(1) });
    }),
    (reason) => `Error! ${reason}`,
  );
  return { contents, knownNames, unknownNames };
}

function addFile(files: Map<string, ObjectFile>, file: ObjectFile, owner: string): void {
  const other = files.get(keyOf(file.object));
  if (other !== undefined) {
    throw new BadFileError(file.path, 1, `${other.path} defines the same ${file.object.kind}`);
  }
  file.verify((object) => ownershipProblem(object, owner)?.replace(/^/u, "cannot be synced: "));
  files.set(keyOf(file.object), file);
}

function takingOf(
  patterns: readonly string[],
  files: Source["files"],
): Pick<Source, "isTaken" | "unusedTakes"> {
  const tests = patterns.map((pattern) => {
    const { matches } = parseExclusion(pattern, "", "-take");
    return ({ path, object }: ObjectFile): boolean => matches(path) || matches(pathOf(object));
  });
  return {
    isTaken: (file) => tests.some((test) => test(file)),
    unusedTakes: patterns.filter((_, at) => !files.values().some((file) => tests[at]?.(file))),
  };
}

export function noFilesFailure(folder: string, risk = ""): CommandFailure {
  return new CommandFailure(
    `Error! ${escapeInline(folder)} has no files to sync${risk}. Add -allow-empty to continue`,
  );
}

/** Tests for a path in the folder of kinds whose objects the run does not read. */
function isOfOtherKind(path: string, kinds: readonly string[]): boolean {
  const foldersOf = (kind: string): readonly string[] => [folderOf(kind), exportFolderOf(kind)];
  const read = new Set(kinds.flatMap(foldersOf));
  return syncKinds("")
    .flatMap(foldersOf)
    .some((folder) => !read.has(folder) && `${path}/`.startsWith(`${folder}/`));
}

/** Rejects with `CommandFailure`. */
export async function loadSource(
  context: Pick<CommandContext, "host" | "err">,
  options: SourceOptions,
): Promise<Source> {
  const { owner, namespace, prune } = options;
  const kinds = selectKinds(options.kind, namespace);
  const exclusions = options.exclude.map((pattern) => parseExclusion(pattern, ""));
  const isSkipped = (path: string): boolean =>
    path.endsWith(".md") || isSkippedName(path, options.hidden) || isOfOtherKind(path, kinds);
  const unusedPatterns = await withoutExisting(
    context.host.files,
    { ...options, isSkipped },
    options.exclude,
  );
  const isExcluded = (path: string): boolean => {
    const matching = exclusions.filter(({ matches }) => matches(path));
    for (const { pattern } of matching) unusedPatterns.delete(pattern);
    return matching.length > 0;
  };

  const { contents, ...names } = await readFiles(context, options, isExcluded);
  const warn = (message: string): void => context.err(`Warning: ${escapeInline(message)}`);
  const reading = { files: contents, namespace, warn };

  const files = new Map<string, ObjectFile>();
  const unselected = new Map<string, SyncObject>();
  const [excluded, methods] = [new Set<string>(), new Set<string>()];
  let admins: Source["admins"];
  const load = (path: string): void => {
    // The folder may belong to another tool. A run that leaves out all rules needs none of its files.
    if (isRuleFile(path) && (!kinds.includes(ruleKind) || isExcluded(`${folderOf(ruleKind)}/`))) return;
    if (path === adminsFile) {
      if (!isExcluded(path)) admins = loadAdmins(path, reading);
    } else if (isExcluded(path)) {
      // Only its content tells which object -prune must leave.
      const found = prune && /\.(?:hcl|json)$/u.test(path) ? loadFile(path, reading) : [];
      for (const { object } of found) excluded.add(keyOf(object));
    } else {
      for (const file of loadFile(path, reading)) {
        if (kinds.includes(file.object.kind)) addFile(files, file, owner);
        else unselected.set(keyOf(file.object), file.object);
      }
      if (isRuleFile(path)) methods.add(nameInPath(path).toLowerCase());
    }
  };
  await withProgress(context.host, "Parsing files", async (progress) => {
    progress.begin("Parsing files", "items", contents.size);
    checkEach(contents.keys(), (path) => {
      load(path);
      progress.add(1);
    });
  });

  // With -prune, it depends on what the owner manages.
  if (!prune && contents.size === 0 && !options["allow-empty"]) throw noFilesFailure(options.folder);
  return {
    ...names,
    ...takingOf(options.take, files),
    folder: options.folder,
    kinds,
    files,
    unselected,
    methods,
    admins,
    unusedPatterns,
    excludesPath: isExcluded,
    isExcluded: (object) => excluded.has(keyOf(object)) || isExcluded(pathOf(object)),
  };
}
