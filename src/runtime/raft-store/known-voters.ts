/**
 * The file `known-voters`: the RPC addresses of the other voters, one per line, as this server last knew them.
 *
 * It lies outside `raft`, and so tells a server whose log is damaged or gone that it had one, and if others have too.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { DurableDirectory } from "../data/durable-folder.ts";
import { readOwnFileNow } from "../data/own-file.ts";
import { logFolderOf } from "./log-folder.ts";
import { tableName } from "./lmdb/stub.ts";
import { manifestCopyName, manifestName } from "./segments/manifest.ts";

function pathOf(dataDir: string): string {
  return join(dataDir, "known-voters");
}

/** Returns `undefined` if the server has never been a member, or only under data formats 1 to 6. */
export function readKnownVoters(dataDir: string): readonly string[] | undefined {
  const text = readOwnFileNow(pathOf(dataDir));
  return text === undefined ? undefined : (text.match(/^[\w.:%[\]-]+:\d+$/gmu) ?? []);
}

/** Rejects with the system's error. */
export async function writeKnownVoters(dataDir: string, addresses: readonly string[]): Promise<void> {
  const folder = new DurableDirectory(dataDir);
  await folder.replace(pathOf(dataDir), addresses.map((address) => `${address}\n`).join(""));
  await folder.flush();
}

/** Throws `StorageError` "corrupt" if a member's log is gone from a `raft` directory that has other data. */
export function requireLog(dataDir: string): void {
  const raft = join(dataDir, "raft");
  const log = logFolderOf(raft);
  const hasLog = [manifestName, manifestCopyName, tableName].some((name) => existsSync(join(log, name)));
  const hasRest = ["snapshots", "peers.info"].some((name) => existsSync(join(raft, name)));
  if (hasRest && !hasLog && existsSync(pathOf(dataDir))) {
    throw new StorageError("corrupt", `${join(log, manifestName)} is missing`);
  }
}
