/** Lets the log and the snapshots draw on the reserve. */
import { setTimeout as sleep } from "node:timers/promises";
import type { LogIndex, Term } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { Entry, HardState, LogEnd } from "../../raft/core/entry.ts";
import type { LogCommit, LogIntegrity, LogStore } from "../../raft/node/log-store.ts";
import type { Chunks, StagedSnapshot } from "../../raft/node/snapshot-store.ts";
import type { Stores } from "../../raft/node/stored-log.ts";
import { afterIo } from "../clock.ts";
import type { Reserve } from "./reserve.ts";
import { blockBytes } from "./segments/record.ts";

const measureEveryBytes = 1_048_576;
const compactionMsMax = 2_000;
const pollMs = 50;

/** Closing the returned log closes the reserve. `current` returns the end of the snapshot that the node relies on. */
export function withReserve(
  { store, snapshots }: Stores,
  reserve: Reserve,
  current: () => LogEnd | undefined,
): Stores {
  // The reserve has room for a second snapshot, but not for a third.
  const prepare = async (): Promise<void> => {
    // The node adopts a snapshot that has just ended in its next step.
    await new Promise<void>((resolve) => afterIo(resolve));
    const end = current();
    if (end !== undefined) await snapshots.removeBefore(end);
    await awaitCompaction(reserve);
  };

  return {
    store: new ReservedLog(store, reserve),
    snapshots: {
      ...(snapshots.integrity === undefined ? {} : { integrity: snapshots.integrity }),
      newest: async (skipped, accepts) => {
        const meta = await snapshots.newest(skipped, accepts);
        reserve.snapshotBytes = meta?.sizeBytes ?? 0;
        return meta;
      },
      write: (metadata, chunks, crc) =>
        reserve.duringSnapshot(() => snapshots.write(metadata, withRoom(chunks, reserve), crc), prepare),
      stage: async (chunks) => {
        const expectedBytes = reserve.nextSnapshotBytes();
        const staged = await reserve.duringSnapshot(
          () => snapshots.stage(withRoom(chunks, reserve)),
          prepare,
        );
        return onAbandoned(staged, () => (reserve.snapshotBytes = expectedBytes));
      },
      remove: (end) => snapshots.remove(end),
      removeBefore: (end) => snapshots.removeBefore(end),
      open: (end) => snapshots.open(end),
    },
  };
}

/** Calls `listener` if the snapshot is disposed without a commit. */
function onAbandoned(staged: StagedSnapshot, listener: () => void): StagedSnapshot {
  let isSettled = false;
  return {
    sizeBytes: staged.sizeBytes,
    async commit(metadata) {
      const meta = await staged.commit(metadata);
      isSettled = true;
      return meta;
    },
    async [Symbol.asyncDispose]() {
      await staged[Symbol.asyncDispose]();
      if (!isSettled) listener();
      isSettled = true;
    },
  };
}

/** Draws on the ballast as a snapshot grows: a leader's or a restored one can have any size. */
async function* withRoom(chunks: Chunks, reserve: Reserve): AsyncGenerator<Uint8Array> {
  let unmeasuredBytes = 0;
  for await (const chunk of chunks) {
    unmeasuredBytes += chunk.length;
    if (unmeasuredBytes >= measureEveryBytes) {
      unmeasuredBytes = 0;
      await reserve.makeRoomForChunk(chunk.length);
    }
    yield chunk;
  }
}

/** The log frees the space of the last snapshot's entries in the background. */
async function awaitCompaction(reserve: Reserve): Promise<void> {
  for (let waitedMs = 0; waitedMs < compactionMsMax; waitedMs += pollMs) {
    await reserve.makeRoom();
    if (reserve.fitsSnapshot) return;
    await sleep(pollMs);
  }
}

class ReservedLog implements LogStore {
  readonly integrity?: LogIntegrity;
  readonly #store: LogStore;
  readonly #reserve: Reserve;
  #unmeasuredBytes = 0;

  constructor(store: LogStore, reserve: Reserve) {
    this.#store = store;
    this.#reserve = reserve;
    if (store.integrity !== undefined) this.integrity = store.integrity;
  }

  get hardState(): HardState {
    return this.#store.hardState;
  }
  get firstIndex(): LogIndex {
    return this.#store.firstIndex;
  }
  get lastIndex(): LogIndex {
    return this.#store.lastIndex;
  }

  bytesAfter(index: LogIndex): number {
    return this.#store.bytesAfter(index);
  }

  termAt(index: LogIndex): Term | undefined {
    return this.#store.termAt(index);
  }

  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    return this.#store.entries(from, through, bytesMax);
  }

  commit(commit: LogCommit): Promise<void> {
    this.#unmeasuredBytes += blockBytes;
    for (const { entries } of commit.changes) {
      for (const { data } of entries) this.#unmeasuredBytes += data.length;
    }
    if (this.#unmeasuredBytes < measureEveryBytes) return this.#commit(commit);
    this.#unmeasuredBytes = 0;
    return this.#commit(commit).then(() => this.#reserve.makeRoomForLog());
  }

  async close(): Promise<void> {
    await Promise.all([this.#reserve.close(), this.#store.close()]);
  }

  #commit(commit: LogCommit): Promise<void> {
    return this.#store.commit(commit).catch(async (error: unknown) => {
      const isFull = error instanceof StorageError && error.reason === "full";
      if (!isFull || !(await this.#reserve.releaseStep())) throw error;
      return this.#commit(commit);
    });
  }
}
