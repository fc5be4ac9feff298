/**
 * Simulated disk that loses unsynced writes. A commit becomes durable after a delay; a crash keeps or drops it at
 * random, without acknowledging it. Snapshots are atomic.
 *
 * Its stores treat damage as those of `src/runtime/raft-store` do, and a start as `withRepairedStores` does.
 */
import type { Clock } from "../../src/lib/clock.ts";
import { logIndex, type LogIndex, type Term } from "../../src/domain/log-index.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { StorageError } from "../../src/lib/errors/storage-error.ts";
import { firstEntry } from "../../src/main/server/raft-stores.ts";
import type { Entry, HardState, LogEnd, SnapshotMetadata } from "../../src/raft/core/entry.ts";
import type { Integrity } from "../../src/raft/node/integrity.ts";
import type { LogCommit, LogIntegrity, LogStore } from "../../src/raft/node/log-store.ts";
import { MemoryLogStore } from "../../src/raft/node/memory-log-store.ts";
import type {
  Chunks,
  OpenSnapshot,
  SnapshotMeta,
  SnapshotStore,
  StagedSnapshot,
} from "../../src/raft/node/snapshot-store.ts";
import type { Stores } from "../../src/raft/node/stored-log.ts";
import type { ProcessLifetime, Scheduler } from "./scheduler.ts";
import { flipped, StoredData, type StoredSnapshot } from "./stored-data.ts";

const snapshotsMax = 2;
const hungPollMs = 100;

export interface DiskPlan {
  /** Maximum sync latency. */
  readonly syncMs: number;
  /** Syncs per 1,000 that take ten times as long. */
  readonly slowSyncRate: number;
  /** Injected bug: acknowledges writes before they are durable. */
  readonly lies: boolean;
  /** Injected bug: verifies no checksums. */
  readonly servesDamage: boolean;
}

/** A host's persistent storage, which survives crashes. */
export class SimDisk {
  readonly scheduler: Scheduler;
  readonly plan: DiskPlan;
  readonly rng: Rng;
  readonly clock: Clock;
  /** Counts the detections and repairs of damage. */
  readonly counts: Record<string, number> = {};
  data = new StoredData();
  /** Stands for the file `known-voters`. */
  knownVoters: readonly string[] | undefined;
  /** Commits in flight. */
  #inFlight: LogCommit[] = [];
  /** Disk full: commits and snapshots fail. */
  isFull = false;
  /** The next sync fails. A crash then keeps or drops its commit. */
  failsNextSync = false;
  /** Added to the latency of each new sync. */
  extraSyncMs = 0;
  /** No sync ends while this is set. */
  isHung = false;

  constructor(o: { scheduler: Scheduler; plan: DiskPlan; rng: Rng; clock: Clock }) {
    this.scheduler = o.scheduler;
    this.plan = o.plan;
    this.rng = o.rng;
    this.clock = o.clock;
  }

  count(event: string): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
  }

  /** Removes the `raft` directory of a stopped server. */
  wipe(): void {
    this.data = new StoredData();
  }

  /** Simulates power loss: a random prefix of the in-flight commits survives. */
  crash(): void {
    for (const commit of this.#inFlight) {
      if (this.rng.chance(1, 2)) break;
      void this.data.log.commit(commit);
    }
    this.#inFlight = [];
  }

  /** Returns the stores for one process lifetime. They are empty if the data is unusable. */
  storesOf(life: ProcessLifetime): Stores {
    const { data, plan } = this;
    if (!data.isUsable && !(plan.servesDamage && data.isLogDamaged)) {
      this.count("set aside at a start");
      this.data = new StoredData(data.end.index > 0 ? data.end : firstEntry);
    }
    return {
      store: new SimLogStore(this, life),
      snapshots: new SimSnapshotStore(this, () => this.sync(life)),
    };
  }

  /** Returns the stores of a stopped server, for an operator's tools. They take no simulated time. */
  offlineStores(): Stores {
    return { store: this.data.log, snapshots: new SimSnapshotStore(this, () => Promise.resolve()) };
  }

  /** Waits for a sync, and runs `done` in the event that ends it. Rejects with `StorageError` instead if it fails. */
  sync(life: ProcessLifetime, done?: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        if (this.isHung) return this.scheduler.after(hungPollMs, life, end);
        if (this.isFull) return reject(new StorageError("full", "no space left on the simulated disk"));
        if (this.failsNextSync) {
          this.failsNextSync = false;
          return reject(new StorageError("failed", "a sync of the simulated disk has failed"));
        }
        done?.();
        resolve();
      };
      this.scheduler.after(this.#syncMs() + this.extraSyncMs, life, end);
    });
  }

  #syncMs(): number {
    const { syncMs, slowSyncRate } = this.plan;
    return (1 + this.rng.below(syncMs)) * (this.rng.chance(slowSyncRate, 1_000) ? 10 : 1);
  }

  begin(commit: LogCommit): void {
    this.#inFlight.push(commit);
  }

  /** Discards a commit that failed because the disk is full. */
  abandon(commit: LogCommit): void {
    this.#inFlight = this.#inFlight.filter((one) => one !== commit);
  }

  /** Makes all in-flight commits durable, as on a clean shutdown. */
  finishAll(): void {
    for (const commit of this.#inFlight) void this.data.log.commit(commit);
    this.#inFlight = [];
  }

  finish(commit: LogCommit): void {
    if (!this.#inFlight.includes(commit)) return;
    this.#inFlight = this.#inFlight.filter((one) => one !== commit);
    void this.data.log.commit(commit);
  }
}

class SimLogStore implements LogStore {
  readonly integrity: LogIntegrity = {
    onDamage: (listener) => {
      this.#onDamage = listener;
      if (this.#damage !== undefined) listener(this.#damage);
    },
    scrub: () => this.#scrub(),
    repair: (compactThrough) => {
      const repaired = this.#rewrite(compactThrough);
      const end = (): void => void (this.#repairing = undefined);
      this.#repairing = repaired.then(end, end);
      return repaired;
    },
  };
  readonly #disk: SimDisk;
  readonly #data: StoredData;
  readonly #life: ProcessLifetime;
  /** The log as the process sees it; differs from the disk only if `lies` is set. */
  readonly #view: MemoryLogStore;
  #committing: Promise<void> | undefined;
  #repairing: Promise<void> | undefined;
  #damage: StorageError | undefined;
  #onDamage: ((damage: StorageError) => void) | undefined;

  constructor(disk: SimDisk, life: ProcessLifetime) {
    this.#disk = disk;
    this.#life = life;
    this.#data = disk.data;
    this.#view = disk.plan.lies ? copyOf(disk.data.log) : disk.data.log;
  }

  get hardState(): HardState {
    return this.#view.hardState;
  }
  get firstIndex(): LogIndex {
    return this.#view.firstIndex;
  }
  get lastIndex(): LogIndex {
    return this.#view.lastIndex;
  }

  bytesAfter(index: LogIndex): number {
    return this.#view.bytesAfter(index);
  }

  termAt(index: LogIndex): Term | undefined {
    // The real store keeps only the last term in memory.
    return index === this.lastIndex ? this.#view.termAt(index) : this.entries(index, index, 0)[0]?.term;
  }

  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    return this.#verified(this.#view.entries(from, through, bytesMax));
  }

  commit(commit: LogCommit): Promise<void> {
    if (this.#repairing !== undefined) return this.#repairing.then(() => this.commit(commit));
    const disk = this.#disk;
    disk.begin(commit);
    if (disk.plan.lies) {
      // Becomes durable long after the acknowledgement.
      disk.scheduler.after(20_000, this.#life, () => disk.finish(commit));
      return this.#view.commit(commit);
    }
    const synced = disk.sync(this.#life, () => disk.finish(commit));
    this.#committing = synced.catch(() => {
      if (disk.isFull) disk.abandon(commit);
    });
    return synced;
  }

  close(): Promise<void> {
    this.#disk.finishAll();
    return Promise.resolve();
  }

  #verified(entries: readonly Entry[]): readonly Entry[] {
    const { damagedEntries } = this.#data;
    if (!entries.some((entry) => damagedEntries.has(entry))) return entries;
    if (!this.#disk.plan.servesDamage) throw this.#found("read");
    return entries.map((entry) =>
      damagedEntries.has(entry) ? { ...entry, data: flipped(entry.data) } : entry,
    );
  }

  async *#scrub(): AsyncGenerator<number> {
    yield 0;
    if (this.#data.isLogDamaged && !this.#disk.plan.servesDamage) this.#found("scrub");
  }

  #found(how: "read" | "scrub"): StorageError {
    if (this.#damage !== undefined) return this.#damage;
    this.#damage = new StorageError("corrupt", "the simulated log is damaged");
    this.#disk.count(`found by a ${how} of the log`);
    this.#onDamage?.(this.#damage);
    return this.#damage;
  }

  async #rewrite(compactThrough: LogIndex): Promise<void> {
    const data = this.#data;
    await this.#committing;
    await this.#disk.sync(this.#life);
    this.#verified(data.entriesFrom(compactThrough + 1));
    void data.log.commit({ changes: [], compactThrough });
    data.damagedEntries.clear();
    data.isLogDamaged = false;
    this.#damage = undefined;
    this.#disk.count("log rewritten");
  }
}

function copyOf(log: MemoryLogStore): MemoryLogStore {
  const copy = new MemoryLogStore();
  const restartAfter = logIndex(log.firstIndex - 1);
  const entries = log.entries(log.firstIndex, log.lastIndex, Number.MAX_SAFE_INTEGER);
  void copy.commit({
    changes: [{ hardState: log.hardState, restartAfter, truncateFrom: undefined, entries }],
  });
  return copy;
}

async function copiesOf(chunks: Chunks): Promise<Uint8Array[]> {
  const copies: Uint8Array[] = [];
  for await (const chunk of chunks) copies.push(chunk.slice());
  return copies;
}

class SimSnapshotStore implements SnapshotStore {
  readonly integrity: Integrity = {
    onDamage: (listener) => void (this.#onDamage = listener),
    scrub: () => this.#scrub(),
  };
  readonly #disk: SimDisk;
  readonly #data: StoredData;
  readonly #sync: () => Promise<void>;
  #onDamage: ((damage: StorageError) => void) | undefined;

  constructor(disk: SimDisk, sync: () => Promise<void>) {
    this.#disk = disk;
    this.#data = disk.data;
    this.#sync = sync;
  }

  newest(_skipped?: unknown, accepts?: (meta: SnapshotMeta) => boolean): Promise<SnapshotMeta | undefined> {
    return Promise.resolve(
      this.#data.snapshots.find((one) => accepts?.(one.meta) !== false && !this.#failsChecksum(one))?.meta,
    );
  }

  /** Atomic: a crash before the final sync leaves nothing. */
  async write(metadata: SnapshotMetadata, chunks: Chunks): Promise<SnapshotMeta> {
    return this.#commit(metadata, await copiesOf(chunks));
  }

  async stage(chunks: Chunks): Promise<StagedSnapshot> {
    const copies = await copiesOf(chunks);
    await this.#sync();
    return {
      sizeBytes: copies.reduce((sum, { length }) => sum + length, 0),
      commit: (metadata) => this.#commit(metadata, copies),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }

  async #commit(metadata: SnapshotMetadata, copies: Uint8Array[]): Promise<SnapshotMeta> {
    await this.#sync();
    const sizeBytes = copies.reduce((sum, { length }) => sum + length, 0);
    const meta = {
      ...metadata,
      id: `${metadata.term}-${metadata.index}-${this.#disk.clock.wallMs()}`,
      sizeBytes,
    };
    this.#data.snapshots = [{ meta, chunks: copies, isDamaged: false }, ...this.#data.snapshots]
      .toSorted((a, b) => b.meta.term - a.meta.term || b.meta.index - a.meta.index)
      .slice(0, snapshotsMax);
    return meta;
  }

  remove(end: LogEnd): Promise<void> {
    this.#data.snapshots = this.#data.snapshots.filter((one) => !endsAt(one, end));
    return Promise.resolve();
  }

  removeBefore(end: LogEnd): Promise<void> {
    if (this.#data.snapshots.some((one) => endsAt(one, end) && !this.#failsChecksum(one)))
      this.#data.snapshots = this.#data.snapshots.filter(({ meta }) => meta.index >= end.index);
    return Promise.resolve();
  }

  open(end: LogEnd): Promise<OpenSnapshot | undefined> {
    const found = this.#data.snapshots.find((one) => endsAt(one, end));
    return Promise.resolve(
      found && {
        meta: found.meta,
        chunks: this.#read(found),
        [Symbol.asyncDispose]: () => Promise.resolve(),
      },
    );
  }

  /** Like the real store, yields all chunks but the last before it verifies the checksum. */
  async *#read(snapshot: StoredSnapshot): AsyncGenerator<Uint8Array> {
    yield* snapshot.chunks.slice(0, -1);
    if (this.#failsChecksum(snapshot)) throw this.#setAside(snapshot, "read");
    yield* snapshot.chunks.slice(-1).map((chunk) => (snapshot.isDamaged ? flipped(chunk) : chunk));
  }

  async *#scrub(): AsyncGenerator<number> {
    for (const snapshot of this.#data.snapshots) {
      yield snapshot.meta.sizeBytes;
      if (this.#failsChecksum(snapshot)) this.#setAside(snapshot, "scrub");
    }
  }

  #failsChecksum({ isDamaged }: StoredSnapshot): boolean {
    return isDamaged && !this.#disk.plan.servesDamage;
  }

  #setAside(snapshot: StoredSnapshot, how: "read" | "scrub"): StorageError {
    const damage = new StorageError("corrupt", `the simulated snapshot ${snapshot.meta.id} is damaged`);
    if (!this.#data.snapshots.includes(snapshot)) return damage;
    this.#data.snapshots = this.#data.snapshots.filter((one) => one !== snapshot);
    this.#disk.count(`found by a ${how} of a snapshot`);
    this.#onDamage?.(damage);
    return damage;
  }
}

function endsAt({ meta }: StoredSnapshot, end: LogEnd): boolean {
  return meta.index === end.index && meta.term === end.term;
}
