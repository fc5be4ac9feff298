/** The contents of a simulated `raft` directory, and the parts of it that are damaged. */
import type { PrivateFile } from "../../src/agent/files.ts";
import { unreachable } from "../../src/lib/assert.ts";
import { logIndex, term } from "../../src/domain/log-index.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { Entry, LogEnd } from "../../src/raft/core/entry.ts";
import { MemoryLogStore } from "../../src/raft/node/memory-log-store.ts";
import type { SnapshotMeta } from "../../src/raft/node/snapshot-store.ts";
import type { PlannedPeersFile } from "../../src/runtime/raft-store/peers-file.ts";
import type { DamageKind } from "../../src/runtime/raft-store/testing/file-damage.ts";

const blockEntriesMax = 16;

export interface StoredSnapshot {
  readonly meta: SnapshotMeta;
  readonly chunks: readonly Uint8Array[];
  isDamaged: boolean;
}

export class StoredData {
  readonly log = new MemoryLogStore();
  /** Newest first. */
  snapshots: StoredSnapshot[] = [];
  /** Entries that fail their checksum. */
  readonly damagedEntries = new Set<Entry>();
  /** The log's files are damaged. A scrub or a start finds that even if every entry can be read, as from the tail. */
  isLogDamaged = false;
  /** A recovery that the next start applies. */
  peersFile: PlannedPeersFile | undefined;
  #floor: string | undefined;
  readonly indexFloor: PrivateFile = {
    read: () => Promise.resolve(this.#floor),
    write: (text) => {
      this.#floor = text;
      return Promise.resolve();
    },
  };

  /** Creates an empty directory. `repair` is the end of the log that it replaces. */
  constructor(repair?: LogEnd) {
    if (repair === undefined) return;
    const hardState = { term: term(0), votedFor: undefined, repair };
    void this.log.commit({
      changes: [{ hardState, restartAfter: undefined, truncateFrom: undefined, entries: [] }],
    });
  }

  get end(): LogEnd {
    const { log, snapshots } = this;
    const last = log.termAt(log.lastIndex);
    if (last !== undefined) return { index: log.lastIndex, term: last };
    return { index: log.lastIndex, term: snapshots[0]?.meta.term ?? term(0) };
  }

  /** True if a start can use the data: the log is intact, and reaches back to an intact snapshot. */
  get isUsable(): boolean {
    const snapshot = this.snapshots.find(({ isDamaged }) => !isDamaged);
    return !this.isLogDamaged && this.log.firstIndex <= (snapshot?.meta.index ?? 0) + 1;
  }

  /** True if the data is free of damage, and holds all that its server has acknowledged. */
  get isIntact(): boolean {
    const { term: stored, repair } = this.log.hardState;
    const hasDamage = this.snapshots.some(({ isDamaged }) => isDamaged);
    return stored > 0 && repair === undefined && this.isUsable && !hasDamage;
  }

  /** Returns an image of an undamaged directory, as a snapshot of its volume would hold it. */
  copy(): StoredData {
    const image = new StoredData();
    const { hardState, firstIndex } = this.log;
    const restartAfter = logIndex(firstIndex - 1);
    void image.log.commit({
      changes: [{ hardState, restartAfter, truncateFrom: undefined, entries: this.entriesFrom(firstIndex) }],
    });

    image.snapshots = this.snapshots.map((one) => ({ ...one }));
    return image;
  }

  /** Writes `peers.json`, and `recovery.json` if there is a plan. */
  writePeersFile(peers: string, plan: string | undefined): void {
    this.peersFile = {
      read: () => peers,
      readPlan: () => plan,
      remove: () => {
        this.peersFile = undefined;
      },
    };
  }

  /** Returns the entries from `index` on. */
  entriesFrom(index: number): readonly Entry[] {
    const { log } = this;
    return log.entries(logIndex(Math.max(index, log.firstIndex)), log.lastIndex, Number.MAX_SAFE_INTEGER);
  }

  /** Hits the entry at `index`, or else a random one. */
  damageLog(kind: DamageKind, rng: Rng, index?: number): void {
    const entries = this.entriesFrom(index ?? 0);
    // Elections and retries read the newest entries.
    const at = Math.max(
      0,
      entries.length - 1 - rng.below(rng.chance(1, 2) ? blockEntriesMax : entries.length),
    );
    // The journal's entries are in memory too.
    const count = rng.chance(1, 4) ? 0 : entriesHit(kind, rng);
    this.isLogDamaged = true;
    for (const entry of entries.slice(index === undefined ? at : 0).slice(0, count))
      this.damagedEntries.add(entry);
  }

  damageSnapshot(kind: DamageKind, rng: Rng): void {
    const snapshot = this.snapshots[rng.chance(3, 4) ? 0 : this.snapshots.length - 1];
    if (kind === "missing file") this.snapshots = this.snapshots.filter((one) => one !== snapshot);
    else if (snapshot !== undefined) snapshot.isDamaged = true;
  }
}

function entriesHit(kind: DamageKind, rng: Rng): number {
  switch (kind) {
    case "flipped byte":
      return 1;
    case "zeroed block":
    case "misplaced block":
      return 1 + rng.below(blockEntriesMax);
    case "truncated file":
      return Infinity;
    case "missing file":
      // A running server still has it open.
      return 0;
    default:
      return unreachable(kind);
  }
}

/** Returns the bytes as a store without checksums would serve them: with the last bit flipped. */
export function flipped(bytes: Uint8Array): Uint8Array {
  return bytes.map((byte, at) => (at === bytes.length - 1 ? byte ^ 1 : byte));
}
