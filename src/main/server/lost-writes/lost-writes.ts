/** Saves a server's state as a snapshot archive before a leader overwrites its committed entries. */
import { join } from "node:path";
import { archiveTools } from "../../../client/operator/archive-tools.ts";
import { forksOf } from "../../../domain/checksums/log-checksums.ts";
import { coalesce } from "../../../lib/async/coalesce.ts";
import { within } from "../../../lib/async/pause.ts";
import { messageOf } from "../../../lib/errors.ts";
import { isDamage } from "../../../lib/errors/storage-error.ts";
import type { Log } from "../../../lib/log.ts";
import type { Consensus, ConsensusStatus, StateMachine } from "../../../ports/consensus.ts";
import { entryType } from "../../../raft/core/entry.ts";
import { CommitWatchingStore, type CommitMarker } from "../../../raft/node/commit-watch.ts";
import { replayAll } from "../../../raft/node/recovery.ts";
import { storedChecksums, storedEntriesFrom, type Stores } from "../../../raft/node/stored-log.ts";
import {
  listLostWrites,
  openCommitMarker,
  storeLostWrites,
} from "../../../runtime/raft-store/lost-writes.ts";
import { historyIdOf } from "../../../server/leader/history-id.ts";
import { recordTermStarts } from "../../../server/quorum/term-starts.ts";
import { StateStore } from "../../../state/store/store.ts";
import { isBookkeeping } from "./bookkeeping.ts";
import type { LostWritesFolder, ServerDeps } from "../server-deps.ts";
import { withSnapshotWatch } from "./snapshot-watch.ts";
import { preparePacking } from "../../../server/snapshot/saved-archive.ts";

/** A diagnosis must not wait for a stalled disk. */
const listTimeoutMs = 500;

interface WatchedNode {
  /** Returns `undefined` until the node is open. */
  status(): ConsensusStatus | undefined;
  machineOf(store: StateStore): StateMachine;
}

function folderOf({ config: { dataDir }, host }: ServerDeps): LostWritesFolder | undefined {
  if (host !== undefined || dataDir === undefined) return host?.lostWrites;
  const raft = join(dataDir, "raft");
  return {
    openMarker: () => openCommitMarker(raft),
    store: (name, archive) => storeLostWrites(raft, name, archive),
    list: () => listLostWrites(raft),
  };
}

/** Returns the stores for the node. They are the plain ones if the log is not on disk, or the marker fails to open. */
export function withCommitWatch(
  deps: ServerDeps,
  stores: Stores,
  { status, machineOf }: WatchedNode,
): Stores {
  const { clock } = deps;
  const { store } = stores;
  const log = deps.log.named("server.raft");
  const folder = folderOf(deps);
  if (folder === undefined) return stores;

  const marker = tryOpenMarker(folder, log);
  if (marker === undefined) return stores;

  const save = async (from: number, historyId?: string): Promise<void> => {
    // The marker trails the commit index, so later entries may have been acknowledged too.
    const scratch = new StateStore();
    const machine = machineOf(scratch);
    const { index: Index, term: Term } = await replayAll({ ...stores, machine });
    const ID = `entries-${from}-to-${Index}-term-${Term}`;
    if (historyId !== undefined && historyId !== historyIdOf(scratch)) return;

    const position = { ID, Index, Term, ConfigurationIndex: 0, Configuration: { Servers: [] } };
    const tools = deps.host?.archiveTools ?? archiveTools;
    const pack = await preparePacking({ tools, clock }, machine.snapshot(), position);

    const path = await folder.store(ID, pack());
    log.error("the leader has lost committed entries: this server saved them in a snapshot", {
      from,
      through: Index,
      path,
      remedy: "proconsul operator diagnose",
    });
  };

  const saveWrites = async (from: number): Promise<void> => {
    if (!(await holdsOnlyBookkeeping(stores, from))) return save(from);
    log.info("the leader lacks committed entries, but none of them holds a write", { from });
  };

  const watching = new CommitWatchingStore({ store, clock, status, save: saveWrites, marker });
  const snapshots = withSnapshotWatch(stores.snapshots, {
    save,
    saveWrites,
    committedAtRisk: (end) => watching.committedAtRisk(end),
    replacedChecksums: async ({ index, checksums = [] }) => {
      if (index <= (status()?.appliedIndex ?? 0)) return [];
      // The servers that were lost may have acknowledged any entry. Otherwise, an unmarked one may be uncommitted.
      const predatesLoss = forksOf(checksums).some((fork) => store.lastIndex < fork.through);
      const through = predatesLoss ? Infinity : (watching.committed?.index ?? 0);
      // The leader's snapshot repairs a damaged log.
      return storedChecksums(stores, through).catch((error: unknown) =>
        isDamage(error) ? [] : Promise.reject(error),
      );
    },
  });
  return { ...stores, store: watching, snapshots };
}

/** Tests whether no entry from this index on can be a write that a caller made. */
async function holdsOnlyBookkeeping(stores: Stores, from: number): Promise<boolean> {
  const entries = await storedEntriesFrom(stores, from);
  if (entries === undefined) return false;
  for (const { type, data, extensions } of entries) {
    // An entry with extensions is a piece of a large command.
    if (type === entryType.command && (extensions !== undefined || !isBookkeeping(data))) return false;
  }
  return true;
}

/** Returns `undefined` on failure, since a server must start on a full disk too. */
function tryOpenMarker(folder: LostWritesFolder, log: Log): CommitMarker | undefined {
  try {
    return folder.openMarker();
  } catch (error) {
    log.warn("failed to open the commit marker", { error: messageOf(error) });
    return undefined;
  }
}

/** Lets other servers check this one's snapshots. The subscription ends when the node closes. */
export function publishTermStarts(deps: ServerDeps, consensus: Consensus, store: StateStore): void {
  if (folderOf(deps) !== undefined) {
    recordTermStarts({ consensus, store, log: deps.log.named("server.raft") });
  }
}

/** Returns a function that lists the saved archives, and never rejects. */
export function lostWritesFinder(deps: ServerDeps): () => Promise<readonly string[]> {
  const folder = folderOf(deps);
  if (folder === undefined) return () => Promise.resolve([]);
  const list = coalesce(() => folder.list());
  return () => awaitListing(list(), deps);
}

async function awaitListing(
  listing: Promise<readonly string[]>,
  deps: ServerDeps,
): Promise<readonly string[]> {
  try {
    return (await within(deps.clock, listTimeoutMs, listing)) ?? [];
  } catch (error) {
    deps.log.warn("failed to list the snapshots of lost writes", { error: messageOf(error) });
    return [];
  }
}
