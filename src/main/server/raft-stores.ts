/** Opens the Raft stores in a data directory, and replaces damaged ones if other servers can fill them again. */
import { join } from "node:path";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { isDamage, StorageError } from "../../lib/errors/storage-error.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import type { HardState, LogEnd } from "../../raft/core/entry.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import { snapshotMetaCodec } from "../../raft/node/snapshot-meta.ts";
import type { SnapshotStore } from "../../raft/node/snapshot-store.ts";
import type { Stores } from "../../raft/node/stored-log.ts";
import { readEndMarker } from "../../runtime/raft-store/end-marker.ts";
import { logFolderOf } from "../../runtime/raft-store/log-folder.ts";
import { readKnownVoters, requireLog } from "../../runtime/raft-store/known-voters.ts";
import { openLogStore } from "../../runtime/raft-store/log-store.ts";
import { hasPeersFile } from "../../runtime/raft-store/peers-file.ts";
import { lastSetAside, setFoldersAside } from "../../runtime/raft-store/set-aside.ts";
import { openSnapshotStore } from "../../runtime/raft-store/snapshots.ts";

/** Every log begins with the initial configuration. */
export const firstEntry: LogEnd = { index: logIndex(1), term: term(1) };

interface StoreDeps {
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Runs `start` on the stores, which it then owns. If it or the stores reject with damage, runs it again on empty ones,
 * and passes the damage. Rejects instead, changing nothing, if no other voter is known.
 */
export async function withRepairedStores<T>(
  dataDir: string,
  deps: StoreDeps,
  start: (stores: Stores, damage?: string) => Promise<T>,
): Promise<T> {
  const raft = join(dataDir, "raft");
  const attempt = async (stores: Stores, damage?: string): Promise<T> => {
    try {
      return await start(stores, damage);
    } catch (error) {
      await stores.store.close();
      throw error;
    }
  };

  try {
    requireLog(dataDir);
    const folder = await lastSetAside(raft);
    const stores = await openStores(raft, deps);
    const isPending = folder !== undefined && awaitsRepair(stores);
    return await attempt(stores, isPending ? setAsideText(folder) : undefined);
  } catch (damage) {
    if (!isDamage(damage)) throw damage;
    const voters = readKnownVoters(dataDir);
    if (voters === undefined || voters.length === 0) throw refusal(damage, dataDir, voters === undefined);
    // A pending recovery means that the others may have no copy.
    if (hasPeersFile(raft)) throw recoveryRefusal(damage, dataDir);

    const end = readEndMarker(logFolderOf(raft))?.end;
    const repair = end !== undefined && end.index > 0 ? end : firstEntry;
    const path = await setFoldersAside(raft, ["snapshots", "log"]);
    deps.log.error(
      "found damaged data: setting it aside, and withholding the vote until a leader has sent it again",
      {
        error: damage.message,
        path,
      },
    );

    return attempt(
      await openStores(raft, deps, { term: term(0), votedFor: undefined, repair }),
      damage.message,
    );
  }
}

/** Reports whether these are the empty stores that replaced damaged ones. */
export function awaitsRepair({ store }: Stores): boolean {
  return store.lastIndex === 0 && (store.hardState.repair?.index ?? 0) > 0;
}

export function setAsideText(folder: string): string {
  return `${folder} holds the log that an earlier start set aside`;
}

/** Opens or creates both stores. Rejects with `StorageError` or `DataDirError`. */
export async function openStores(raft: string, deps: StoreDeps, initial?: HardState): Promise<Stores> {
  const options = { path: logFolderOf(raft), codec: entryCodec, log: deps.log };
  const store = await openLogStore(initial === undefined ? options : { ...options, initial });
  try {
    return { store, snapshots: await openSnapshots(raft, deps) };
  } catch (error) {
    await store.close();
    throw error;
  }
}

export function openSnapshots(raft: string, { clock, log }: StoreDeps): Promise<SnapshotStore> {
  return openSnapshotStore({ path: join(raft, "snapshots"), codec: snapshotMetaCodec, clock, log });
}

function recoveryRefusal(damage: StorageError, dataDir: string): StorageError {
  const sentences = [
    `${damage.message}. This server cannot apply peers.json to such data, and has changed nothing`,
    `If another server in that file has its data, delete ${join(dataDir, "raft", "peers.json")} and start again: the leader then sends the data`,
    `Otherwise restore a backup, or run "proconsul operator recover salvage ${shellWord(dataDir)}" to keep what precedes the damage`,
  ];
  return new StorageError("corrupt", sentences.join(". "), { cause: damage });
}

function refusal(damage: StorageError, dataDir: string, mayHavePeers: boolean): StorageError {
  const raft = join(dataDir, "raft");
  const sentences = [
    `${damage.message}. This server knows no other server to repair it from, and has changed nothing`,
    ...(mayHavePeers ? [`If its cluster has a leader, move ${raft} away and start again`] : []),
    'To restore a backup on a server from "cluster init" or "cluster join", run "proconsul cluster init -restore=FILE"',
    `On any other server, move ${raft} away, start again and run "proconsul snapshot restore FILE"`,
    `To keep what precedes the damage instead, run "proconsul operator recover salvage ${shellWord(dataDir)}"`,
  ];
  return new StorageError("corrupt", sentences.join(". "), { cause: damage });
}
