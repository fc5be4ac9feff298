/**
 * Keeps a data directory to one log. Starting with another would silently serve other data, or none.
 *
 * `etcd-log-id` holds the ID of the log in etcd that the server has used.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { DurableDirectory } from "../data/durable-folder.ts";
import { readOwnFileNow } from "../data/own-file.ts";
import { foreignNames } from "../raft-store/foreign-log.ts";

export function markerPath(dataDir: string): string {
  return join(dataDir, "etcd-log-id");
}

function migration(from: string): string {
  return (
    `To move the data, run \`proconsul snapshot save FILE\` with ${from}, start all servers on empty data ` +
    "directories, and run `proconsul snapshot restore FILE`"
  );
}

/** Throws `StorageError` if the server has used etcd. */
export function refuseEtcdMarker(dataDir: string): void {
  const path = markerPath(dataDir);
  if (!existsSync(path)) return;
  throw new StorageError(
    "failed",
    `${path} shows that this server keeps its log in etcd, but it was started without -consensus=etcd. ${migration("etcd")}`,
  );
}

/** Throws `StorageError` if the directory has a Raft log, ours or Consul's, or a request to recover one. */
export function refuseRaftData(dataDir: string): void {
  const find = (names: readonly string[]): string | undefined =>
    names.map((name) => join(dataDir, "raft", name)).find((path) => existsSync(path));
  const log = find(["log", ...foreignNames]);
  if (log !== undefined) {
    throw new StorageError(
      "failed",
      `${log} is a Raft log, which -consensus=etcd does not read. ${migration("Raft")}`,
    );
  }
  const peers = find(["peers.json"]);
  if (peers === undefined) return;
  throw new StorageError(
    "failed",
    `${peers} has no meaning with -consensus=etcd: any one server can lead while etcd has its quorum. Remove the file`,
  );
}

/** Returns `undefined` on the first start. */
export function readLogId(dataDir: string): string | undefined {
  const id = readOwnFileNow(markerPath(dataDir))?.trim();
  return id === "" ? undefined : id;
}

export async function writeLogId(dataDir: string, id: string): Promise<void> {
  const folder = new DurableDirectory(dataDir);
  await folder.replace(markerPath(dataDir), `${id}\n`);
  await folder.flush();
}
