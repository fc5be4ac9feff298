/** File operations on the data directory of a stopped server, for `operator recover`. */
import { constants, existsSync, readFileSync } from "node:fs";
import { chown, copyFile, mkdir, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errnoOf } from "../../lib/errors.ts";
import { DataDirError } from "../data/data-dir.ts";
import { checkDataFormat } from "../data/data-format.ts";
import { liveOwnerPid } from "../data/lock-owner.ts";
import { syncPathNow } from "../data/sync.ts";
import { markerPath } from "../etcd/marker.ts";
import { ballastName } from "./ballast.ts";
import { lockFile, type DirLock } from "./dir-lock.ts";
import { logFolderOf } from "./log-folder.ts";
import { readKnownVoters } from "./known-voters.ts";
import { setFoldersAside } from "./set-aside.ts";

/** Keeps a server from starting on `dataDir` until disposed. Rejects with `DataDirError` if one is running. */
export async function lockStoppedServer(dataDir: string): Promise<Disposable> {
  const raft = join(dataDir, "raft");
  if (existsSync(markerPath(dataDir))) {
    throw new DataDirError(
      "its server keeps the log in etcd and has nothing to recover: repair etcd, and start any server",
    );
  }

  checkDataFormat(dataDir);
  const hasLog = existsSync(logFolderOf(raft));
  if (!hasLog && !(existsSync(join(raft, "snapshots")) && readKnownVoters(dataDir) !== undefined)) {
    const isConsul = existsSync(join(raft, "raft.db")) || existsSync(join(raft, "wal"));
    throw new DataDirError(
      isConsul
        ? "it holds the log of a Consul server, which cannot be read here: write peers.json by hand"
        : "it is not the data directory of a server: raft/log is missing",
    );
  }

  const agentLock = join(dataDir, "proconsul.lock");
  const pid = existsSync(agentLock) ? liveOwnerPid(agentLock) : undefined;
  const lock =
    pid === undefined && hasLog ? await lockLog(logFolderOf(raft)).catch(unlessReadOnly) : undefined;
  if (pid !== undefined || lock?.kind === "held") {
    throw new DataDirError(`its server is running${pid === undefined ? "" : ` (pid ${pid})`}: stop it first`);
  }
  return { [Symbol.dispose]: () => (lock?.kind === "locked" ? lock.release() : undefined) };
}

/** A copied directory may lack the lock file, and the server could not open one that belongs to root. */
async function lockLog(folder: string): Promise<DirLock> {
  const path = join(folder, "process.lock");
  const isNew = !existsSync(path);
  const lock = await lockFile(path);
  if (isNew) await settle(path, folder);
  return lock;
}

/** No server runs on a read-only mount, such as a rescued volume. */
function unlessReadOnly(error: unknown): undefined {
  if (errnoOf(error) !== "EROFS") throw error;
  return undefined;
}

/** Returns the contents of a text file, or `undefined` if it does not exist. */
export function readIfPresent(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}

/** Copies a directory durably. An interrupted copy keeps the suffix `.partial`, and the next one replaces it. */
export async function backUpDirectory(from: string, to: string): Promise<void> {
  const partial = `${from}.partial`;
  await rm(partial, { recursive: true, force: true });
  await copyDirectory(from, partial, true);
  await rename(partial, to);
  syncPathNow(dirname(to));
}

/** Copies the log and the snapshots, as far as they exist, into the directory `to`. */
export async function copyStores(raft: string, to: string): Promise<void> {
  for (const from of [logFolderOf(raft), join(raft, "snapshots")].filter((path) => existsSync(path))) {
    await copyDirectory(from, join(to, basename(from)), false);
  }
}

/** Copies a directory to a new path. A durable copy is synced, keeps its owner, and leaves nothing if it fails. */
export async function copyDirectory(from: string, to: string, isDurable: boolean): Promise<void> {
  await mkdir(to, { mode: 0o700 });
  try {
    for (const name of await readdir(from)) {
      if (name === ballastName) continue;
      const [source, target] = [join(from, name), join(to, name)];
      if ((await stat(source)).isDirectory()) await copyDirectory(source, target, isDurable);
      else {
        await copyFile(source, target, constants.COPYFILE_FICLONE);
        if (isDurable) await settle(target, source);
      }
    }
    if (isDurable) await settle(to, from);
  } catch (error) {
    await rm(to, { recursive: true, force: true });
    throw error;
  }
}

/** Replaces the log by the one that `write` creates, for the owner of `raft`. Returns where the old one is kept. */
export async function replaceLog(raft: string, write: (path: string) => Promise<void>): Promise<string> {
  const fresh = await writeNewLog(raft, write);
  const aside = await setFoldersAside(raft, [basename(logFolderOf(raft))]);
  for (const folder of [aside, dirname(aside)]) await settle(folder, raft);
  await rename(fresh, logFolderOf(raft));
  syncPathNow(raft);
  return aside;
}

/** Replaces an empty log by the one from `write`, copies its snapshot from `archiveFolder`, and returns that. */
export async function restoreSetAside(
  raft: string,
  { archiveFolder, snapshotId }: { readonly archiveFolder: string; readonly snapshotId: string | undefined },
  write: (path: string) => Promise<void>,
): Promise<string> {
  const fresh = await writeNewLog(raft, write);
  if (snapshotId !== undefined) {
    const [from, to] = [join(archiveFolder, "snapshots", snapshotId), join(raft, "snapshots", snapshotId)];
    if (!existsSync(to)) await backUpDirectory(from, to);
  }
  await rm(logFolderOf(raft), { recursive: true });
  await rename(fresh, logFolderOf(raft));
  syncPathNow(raft);
  return archiveFolder;
}

async function writeNewLog(raft: string, write: (path: string) => Promise<void>): Promise<string> {
  const fresh = `${logFolderOf(raft)}.new`;
  await rm(fresh, { recursive: true, force: true });
  await write(fresh);
  for (const name of [...(await readdir(fresh)), "."]) await settle(join(fresh, name), raft);
  return fresh;
}

/** Writes a file atomically and durably, for the owner of its directory. */
export async function writeForServer(path: string, text: string): Promise<void> {
  const temporary = `${path}.tmp`;
  await rm(temporary, { force: true });
  await writeFile(temporary, text, { mode: 0o600, flag: "wx" });
  await settle(temporary, dirname(path));
  await rename(temporary, path);
  syncPathNow(dirname(path));
}

/** Syncs `path` and gives it the owner of `model`: the operator may be root, and the server is not. */
async function settle(path: string, model: string): Promise<void> {
  const like = await stat(model);
  if (process.getuid?.() === 0) await chown(path, like.uid, like.gid);
  syncPathNow(path);
}
