/** Detects the Raft log of a Consul server. Its format is unreadable here, so starting would silently lose its data. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { logFolderOf } from "./log-folder.ts";

/** File names of Consul's two log stores, BoltDB and WAL. */
export const foreignNames = ["raft.db", "wal"] as const;

/** Throws `StorageError` "failed" if `folder` holds a Consul log and none of ours. */
export function refuseForeignLog(folder: string): void {
  if (existsSync(logFolderOf(folder))) return;
  const found = foreignNames.map((name) => join(folder, name)).find((path) => existsSync(path));
  if (found === undefined) return;
  throw new StorageError(
    "failed",
    `${found} is the log of a Consul server, which cannot be read here. To join its cluster, move ${folder} away and ` +
      "start again: the leader sends all data. To take over the data of a single server, start Consul once more, run " +
      "`consul snapshot save FILE`, start Proconsul on an empty data directory, and run `proconsul snapshot restore FILE`",
  );
}
