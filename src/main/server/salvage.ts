/** Plans and applies `operator recover salvage` on a stopped server's data directory. */
import { join } from "node:path";
import type { Salvage } from "../../cli/recovery/report.ts";
import { silentLog } from "../../lib/log.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { salvageFloor } from "../../domain/index-raise.ts";
import { isDamage } from "../../lib/errors/storage-error.ts";
import type { SnapshotEnd } from "../../raft/core/entry.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import { storedLogOf } from "../../raft/node/stored-log.ts";
import { systemClock } from "../../runtime/clock.ts";
import { DataDirError } from "../../runtime/data/data-dir.ts";
import { readEndMarker } from "../../runtime/raft-store/end-marker.ts";
import { logFolderOf } from "../../runtime/raft-store/log-folder.ts";
import { openLogStore } from "../../runtime/raft-store/log-store.ts";
import { logContradicts, salvageLog, type SalvagedLog } from "../../runtime/raft-store/salvage.ts";
import { lastSetAside } from "../../runtime/raft-store/set-aside.ts";
import {
  lockStoppedServer,
  replaceLog,
  restoreSetAside,
  writeForServer,
} from "../../runtime/raft-store/stopped-server.ts";
import { awaitsRepair, firstEntry, openSnapshots, setAsideText } from "./raft-stores.ts";
import { withCopiedStores, withFileErrors, withRaftCopy } from "./stopped-server.ts";

/** Entries in one commit of the new log. */
const batchCount = 64;

/** Rejects with a `ProconsulError` if the server is running, or its data is intact or wholly lost. */
export async function planSalvage(dataDir: string): Promise<Salvage> {
  const lock = await withFileErrors(() => lockStoppedServer(dataDir));
  try {
    const raft = join(dataDir, "raft");
    const { damage, archiveFolder } = await withFileErrors(() => findDamage(dataDir));
    const { snapshot, salvaged, lostIndex } = await withFileErrors(() =>
      withRaftCopy(archiveFolder ?? raft, async (copy) => {
        const path = logFolderOf(copy);
        const snapshots = await openSnapshots(copy, { clock: systemClock, log: silentLog });
        const newest = await snapshots.newest(undefined, (meta) => !logContradicts(path, meta, entryCodec));
        return {
          snapshot: newest,
          salvaged: salvageLog(path, newest, entryCodec),
          lostIndex: readEndMarker(path)?.end.index,
        };
      }),
    );

    const retainedIndex = (salvaged.entries.at(-1) ?? snapshot)?.index;
    if (retainedIndex === undefined) {
      throw new DataDirError(`${damage}, and nothing precedes the damage: restore a backup`);
    }

    const floor = salvageFloor(retainedIndex, lostIndex);
    const write = async (path: string): Promise<void> => {
      if (floor !== undefined) await writeForServer(join(raft, "index-floor"), `${floor}\n`);
      await writeLog(path, snapshot, salvaged);
    };
    return {
      damage,
      retainedIndex,
      lostIndex,
      apply: () =>
        withFileErrors(() =>
          archiveFolder === undefined
            ? replaceLog(raft, write)
            : restoreSetAside(raft, { archiveFolder, snapshotId: snapshot?.id }, write),
        ),
      [Symbol.dispose]: () => lock[Symbol.dispose](),
    };
  } catch (error) {
    lock[Symbol.dispose]();
    throw error;
  }
}

/** `archiveFolder` is set if a start has moved the damaged files there, and no leader has replaced them. */
async function findDamage(
  dataDir: string,
): Promise<{ readonly damage: string; readonly archiveFolder?: string }> {
  try {
    const isEmptied = await withCopiedStores(dataDir, async (stores) => {
      await storedLogOf(stores);
      return awaitsRepair(stores);
    });
    const archiveFolder = isEmptied ? await lastSetAside(join(dataDir, "raft")) : undefined;
    if (archiveFolder !== undefined) return { damage: setAsideText(archiveFolder), archiveFolder };
  } catch (error) {
    if (isDamage(error)) return { damage: error.message };
    throw error;
  }
  throw new DataDirError("its log and snapshot have no damage: there is nothing to salvage");
}

/** Marks the log as under repair, since its server has forgotten entries and perhaps a vote. */
async function writeLog(
  path: string,
  snapshot: SnapshotEnd | undefined,
  salvaged: SalvagedLog,
): Promise<void> {
  const { clusterId } = salvaged;
  const initial = {
    term: term(salvaged.term),
    votedFor: undefined,
    repair: firstEntry,
    ...(clusterId && { clusterId }),
  };

  const store = await openLogStore({ path, codec: entryCodec, log: silentLog, initial });
  try {
    const unchanged = { hardState: undefined, restartAfter: undefined, truncateFrom: undefined };
    await store.commit({
      changes: [{ ...unchanged, restartAfter: snapshot?.index ?? logIndex(0), entries: [] }],
    });
    for (let at = 0; at < salvaged.entries.length; at += batchCount) {
      await store.commit({
        changes: [{ ...unchanged, entries: salvaged.entries.slice(at, at + batchCount) }],
      });
    }
  } finally {
    await store.close();
  }
}
