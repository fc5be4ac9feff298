/** Files that root writes for the agent's user. All functions reject with `FileError`. */
import { randomUUID } from "node:crypto";
import { chmod, constants, lchown, lstat, mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { errnoOf } from "../../lib/errors.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import { goFileErrorMessage } from "../data/go-file-errors.ts";
import { syncAll, syncDirectory } from "../data/sync.ts";

export interface Account {
  readonly uid: number;
  readonly gid: number;
}

/** The mode applies regardless of the umask. Without an owner, the file belongs to this process's user. */
export interface Access {
  readonly mode: number;
  readonly owner?: Account | undefined;
}

/** Leaves an existing directory as it is. */
export async function createDirectory(path: string, { mode, owner }: Access): Promise<void> {
  try {
    if ((await mkdir(path, { recursive: true, mode })) === undefined) return;
    await chmod(path, mode);
    if (owner !== undefined) await lchown(path, owner.uid, owner.gid);
  } catch (cause) {
    throw new FileError(goFileErrorMessage("mkdir", path, cause), { cause });
  }
}

/** Treats a symbolic link as a missing file: the directory's owner could point it at one of root's secrets. */
export async function readOwned(path: string): Promise<string | undefined> {
  try {
    await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    return await file.readFile("utf8");
  } catch (cause) {
    if (errnoOf(cause) === "ENOENT" || errnoOf(cause) === "ELOOP") return undefined;
    throw new FileError(goFileErrorMessage("open", path, cause), { cause });
  }
}

/** Replaces a file atomically and durably. Follows no symbolic link that the directory's owner has put there. */
export async function writeOwned(path: string, text: string, { mode, owner }: Access): Promise<void> {
  const aside = `${path}-${randomUUID()}.tmp`;
  try {
    const file = await open(aside, "wx", 0o600);
    try {
      await file.writeFile(text);
      if (owner !== undefined) await file.chown(owner.uid, owner.gid);
      await file.chmod(mode);
      await syncAll(file.fd);
    } finally {
      await file.close();
    }
    await rename(aside, path);
    await syncDirectory(dirname(path));
  } catch (cause) {
    await Promise.allSettled([rm(aside, { force: true })]);
    throw new FileError(goFileErrorMessage("write", path, cause), { cause });
  }
}

/** Does nothing if the file is missing, and follows no link. */
export function removeOwned(path: string): Promise<void> {
  return rm(path, { force: true });
}

export async function isLink(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => undefined))?.isSymbolicLink() === true;
}

export function listNames(directory: string): Promise<readonly string[]> {
  return readdir(directory);
}
