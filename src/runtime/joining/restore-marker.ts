/**
 * The file `raft/awaits-restore`, which marks a log that `cluster init` made only to receive a snapshot.
 *
 * It lies in `raft`, so that it never applies to a log that an operator has moved back.
 */
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { syncDirectory } from "../data/sync.ts";
import { createDirectory, readOwned, writeOwned, type Account } from "./files.ts";

export interface RestoreMarker {
  /** Path of the private HTTP socket, by which the temporary agent of `cluster init` recognizes itself. */
  readonly setupSocket: string;
  /** Addresses of the servers that this machine knew before. */
  readonly formerServers: readonly string[];
}

export const restoreMarkerPath = (dataDir: string): string => join(dataDir, "raft", "awaits-restore");

export async function readRestoreMarker(dataDir: string): Promise<RestoreMarker | undefined> {
  const [setupSocket, ...formerServers] = (await readOwned(restoreMarkerPath(dataDir)))?.split("\n") ?? [];
  return setupSocket === undefined ? undefined : { setupSocket, formerServers };
}

export async function writeRestoreMarker(
  dataDir: string,
  { setupSocket, formerServers }: RestoreMarker,
  owner?: Account,
): Promise<void> {
  await createDirectory(dirname(restoreMarkerPath(dataDir)), { mode: 0o700, owner });
  // A cloud auto-join string may span lines.
  const lines = [setupSocket, ...formerServers.map((entry) => entry.replaceAll(/[\r\n]+/gu, " "))];
  await writeOwned(restoreMarkerPath(dataDir), lines.join("\n"), {
    mode: 0o600,
    owner,
  });
}

/** First closes the ACL bootstrap that an interrupted `init -restore` has opened. */
export async function removeRestoreMarker(dataDir: string): Promise<void> {
  await rm(join(dataDir, "acl-bootstrap-reset"), { force: true });
  await syncDirectory(dataDir);
  await rm(restoreMarkerPath(dataDir), { force: true });
  await syncDirectory(dirname(restoreMarkerPath(dataDir)));
}
