/** Opens a stopped server's data directory for `operator recover`. */
import { join } from "node:path";
import type { DataReport, NamedReport, StoppedServer } from "../../cli/recovery/report.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { storedLogOf, type Stores } from "../../raft/node/stored-log.ts";
import { systemClock } from "../../runtime/clock.ts";
import { DataDirError } from "../../runtime/data/data-dir.ts";
import { openTempDirectory } from "../../runtime/data/scratch-folder.ts";
import { requireLog } from "../../runtime/raft-store/known-voters.ts";
import { hasPeersFile, recoveryFileName } from "../../runtime/raft-store/peers-file.ts";
import {
  backUpDirectory,
  copyStores,
  lockStoppedServer,
  readIfPresent,
  writeForServer,
} from "../../runtime/raft-store/stopped-server.ts";
import { parseRecoveryMarker } from "../../server/quorum/recovery-marker.ts";
import { storedServers } from "./stored-servers.ts";
import { openStores } from "./raft-stores.ts";

/** Rejects with a `ProconsulError` if the server is running or its data is unreadable. */
export async function openStoppedServer(dataDir: string): Promise<StoppedServer> {
  const raft = join(dataDir, "raft");
  const lock = await withFileErrors(() => lockStoppedServer(dataDir));
  try {
    return {
      report: await withFileErrors(() => inspect(dataDir)),
      backUp: async (name) => {
        await withFileErrors(() => backUpDirectory(raft, join(dataDir, name)));
        return join(dataDir, name);
      },
      schedule: ({ peers, marker }) =>
        withFileErrors(async () => {
          // The marker goes first: `peers.json` alone would start a recovery without the plan's protection.
          await writeForServer(join(raft, recoveryFileName), marker);
          await writeForServer(join(raft, "peers.json"), peers);
        }),
      [Symbol.dispose]: () => lock[Symbol.dispose](),
    };
  } catch (error) {
    lock[Symbol.dispose]();
    throw error;
  }
}

async function inspect(dataDir: string): Promise<NamedReport> {
  const id = readIfPresent(join(dataDir, "node-id"))?.trim().toLowerCase() ?? "";
  if (!/^[\da-f-]{36}$/u.test(id)) throw new DataDirError("its file node-id is missing or holds no ID");
  const pending = pendingRecovery(join(dataDir, "raft"));
  return withCopiedStores(dataDir, async (stores) => ({
    ...dataReportOf(id, await storedLogOf(stores), pending),
    ClusterID: stores.store.hardState.clusterId ?? "",
    Servers: await storedServers(stores),
  }));
}

/** Runs `read` on a copy of the stores, because opening them replays the journal and removes partial snapshots. */
export function withCopiedStores<T>(dataDir: string, read: (stores: Stores) => Promise<T>): Promise<T> {
  return withRaftCopy(join(dataDir, "raft"), async (raft) => {
    requireLog(dataDir);
    const stores = await openStores(raft, { clock: systemClock, log: silentLog });
    try {
      return await read(stores);
    } finally {
      await stores.store.close();
    }
  });
}

/** Runs `read` on a temporary copy of the stores in `raft`. A `StorageError` names the original files. */
export async function withRaftCopy<T>(raft: string, read: (copy: string) => Promise<T>): Promise<T> {
  using scratch = openTempDirectory("proconsul-recover-");
  await copyStores(raft, scratch.path).catch((cause: unknown) => {
    throw new DataDirError(
      `cannot copy the log for inspection: ${messageOf(cause)}. TMPDIR sets the copy's directory`,
      { cause },
    );
  });
  try {
    return await read(scratch.path);
  } catch (cause) {
    if (!(cause instanceof StorageError)) throw cause;
    throw new StorageError(
      cause.reason,
      cause.message.replaceAll(scratch.path, () => raft),
      { cause },
    );
  }
}

export function dataReportOf(
  ID: string,
  stored: Awaited<ReturnType<typeof storedLogOf>>,
  Pending = "",
): DataReport {
  return {
    ID,
    Address: stored.servers.find(({ id }) => id === ID)?.address ?? "",
    Term: stored.term,
    LastTerm: stored.lastTerm,
    LastIndex: stored.lastIndex,
    SnapshotIndex: stored.snapshotIndex,
    Configuration: stored.servers.map((one) => ({
      ID: one.id,
      Address: one.address,
      Voter: one.suffrage === "voter",
    })),
    Pending,
  };
}

function pendingRecovery(raft: string): string {
  if (!hasPeersFile(raft)) return "";
  const marker = readIfPresent(join(raft, recoveryFileName));
  return marker === undefined ? "peers.json" : parseRecoveryMarker(marker).Plan;
}

/** Turns the system's errors into `DataDirError`. */
export async function withFileErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (cause instanceof ProconsulError || !(cause instanceof Error) || !("syscall" in cause)) throw cause;
    throw new DataDirError(messageOf(cause), { cause });
  }
}
