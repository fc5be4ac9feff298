/** Reads the files of a folder for `kv sync`. */
import { FileError } from "../../../lib/errors/file-error.ts";
import { isLeftoverFile } from "../../../lib/leftover-file.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import type { CliFiles } from "../../host.ts";

/** Far above any limit of the servers. Bounds the memory that a wrong DIR takes. */
const totalBytesMax = 256 * 1024 * 1024;

/** Links within linked directories multiply the paths, exponentially in their depth. */
const repeatedEntriesMax = 2_000;

/** Reports whether a relative path is skipped: `.git` and editors' leftovers always, other hidden names by default. */
export function isExcluded(path: string, includesHidden: boolean): boolean {
  return path
    .split("/")
    .some((name) => name === ".git" || isLeftoverFile(name) || (!includesHidden && name.startsWith(".")));
}

interface FolderOptions {
  readonly includesHidden: boolean;
  /** Takes a relative path. That of a directory ends with a slash. */
  readonly skips: (path: string) => boolean;
  readonly onFile: () => void;
}

/** Kubernetes stores the entries of a volume under names that begin with "..", and links to each through this one. */
const volumeLink = "..data";

/** Returns a function that counts the entries of the last of `ancestors`, and throws `FileError` at the limit. */
function repetitionLimit(): (prefix: string, ancestors: readonly string[], count: number) => void {
  const visited = new Set<string | undefined>();
  let repeated = 0;
  return (prefix, ancestors, count) => {
    const names = prefix.split("/");
    const links = ancestors.slice(1).filter((path, at) => path !== `${ancestors[at]}/${names[at]}`);
    if (links.length > 1 && visited.has(ancestors.at(-1))) repeated += 1 + count;
    visited.add(ancestors.at(-1));
    if (repeated <= repeatedEntriesMax) return;
    throw new FileError(
      `${escapeInline(prefix)}: links within linked directories repeat over ${repeatedEntriesMax} entries. Replace some with copies`,
    );
  };
}

/**
 * Returns the bytes of each file by its relative path. Follows symbolic links within the folder. A link to the outside
 * rejects with `FileError`, since a commit could otherwise publish any file of the machine that runs the command.
 */
export async function readFolder(
  files: Pick<CliFiles, "listDirectory" | "read" | "resolve" | "size">,
  folder: string,
  { includesHidden, skips, onFile }: FolderOptions,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const root = await files.resolve(folder);
  if (root.kind !== "directory") throw new FileError(`${escapeInline(folder)} is not a directory`);

  const inside = root.path.replace(/\/?$/u, "/");
  const base = root.reachable.replace(/\/?$/u, "/");
  const found = new Map<string, Uint8Array>();
  let totalBytes = 0;
  const countEntries = repetitionLimit();
  const walk = async (prefix: string, ancestors: readonly string[]): Promise<void> => {
    const names = await files.listDirectory(base + prefix);
    countEntries(prefix, ancestors, names.length);
    const readVersion = async (): Promise<string | undefined> =>
      names.includes(volumeLink) ? (await files.resolve(base + prefix + volumeLink)).path : undefined;
    const version = await readVersion();

    for (const name of names) {
      if (version !== undefined && name.startsWith("..")) continue;
      const path = prefix + name;
      if (skips(path) || isExcluded(name, includesHidden)) continue;
      const refusal = (reason: string): FileError => new FileError(`${escapeInline(path)} ${reason}`);
      if (/[\p{Cc}\ufffd]/u.test(name)) {
        throw refusal("cannot be a key: its name has a control character or is not UTF-8");
      }

      const target = await files.resolve(base + path);
      if (target.kind === "directory" && skips(`${path}/`)) continue;
      if (ancestors.includes(target.path)) throw refusal("is a link to a directory that contains it");
      if (!target.path.startsWith(inside)) throw refusal("is a link that leaves the directory");
      if (target.path.slice(inside.length).split("/").includes(".git")) throw refusal("is a link into .git");
      if (target.kind === "other") throw refusal("is a device, pipe or socket");

      if (target.kind === "directory") {
        await walk(`${path}/`, [...ancestors, target.path]);
        continue;
      }

      totalBytes += (await files.size(target.reachable)) ?? 0;
      if (totalBytes > totalBytesMax) {
        throw refusal(`takes the directory over ${totalBytesMax / 2 ** 20} MiB`);
      }
      found.set(path, await files.read(target.reachable));
      onFile();
    }

    // An update replaces the link, so the files could be of two versions.
    if ((await readVersion()) !== version) {
      throw new FileError(`${escapeInline(folder)} was updated while it was read. Run the command again`);
    }
  };

  await walk("", [root.path]);
  return found;
}
