/**
 * Keeps room for an election and a compaction, and tells when the server lives on it.
 *
 *     volume   │ log, snapshots, other files │ available │ ballast │          free = available + ballast
 *
 * The ballast keeps other programs out of the reserve. It shrinks step by step, and only for this server's writes,
 * because they can take whatever it releases.
 */
import { coalesce } from "../../lib/async/coalesce.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { DiskSpace } from "../../raft/node/space/disk-space.ts";
import type { Ballast } from "./ballast.ts";

const mib = 1_048_576;
/** Four segments: the two open ones, a packed copy, and the entries that arrive during a compaction. */
const logRoomBytes = 16 * mib;
/** Stays available for the next commits, checkpoints and the agent's small files. */
const stepBytes = 4 * mib;
/** New data ends this far before the reserve: a compacted log still has partial segments, and entries for followers. */
const marginBytes = 12 * mib;
/** Limits the disk bandwidth that the ballast takes from the log. */
const growBytesMax = 32 * mib;
/** The reserve falls with each snapshot. Following it at once would rewrite the ballast all the time. */
const trimTicks = 60;

export class Reserve implements DiskSpace {
  freeBytes = Number.MAX_SAFE_INTEGER;
  reserveBytes = logRoomBytes;
  isLow = false;
  isShort = false;
  /** Size of the newest snapshot. */
  snapshotBytes = 0;
  readonly #ballast: Ballast;
  readonly #log: Log;
  readonly #appliedBytes: () => number;
  readonly #listeners = new Set<() => void>();
  /** A measurement takes two calls, and would miss the bytes that a truncation releases between them. */
  readonly #exclusive = new Semaphore(1);
  readonly #measure = coalesce(() => this.#exclusive.run(() => this.#update()));
  #appliedAtSnapshot = 0;
  #availableBytes = Number.MAX_SAFE_INTEGER;
  #heldBytes = 0;
  /** True once the volume has had room for the reserve. The ballast's existence records that across restarts. */
  #isEstablished = false;
  /** The free bytes and the applied bytes at the start of the snapshot in progress. */
  #snapshot:
    | { readonly freeBytes: number; readonly appliedBytes: number; readonly ended: Promise<void> }
    | undefined;
  #resizing: Promise<void> = Promise.resolve();
  #resizeCount = 0;
  #ticks = 0;
  #growsFromTick = 0;
  #ticking: Promise<void> | undefined;
  #hasWarned = false;
  #isClosed = false;

  /** `appliedBytes` counts the commands that this process has applied. */
  constructor(ballast: Ballast, log: Log, appliedBytes: () => number) {
    this.#ballast = ballast;
    this.#log = log;
    this.#appliedBytes = appliedBytes;
  }

  get spareBytes(): number | undefined {
    return this.#isEstablished ? this.freeBytes - this.reserveBytes - marginBytes : undefined;
  }

  get isExhausted(): boolean {
    return this.isShort && this.freeBytes - this.reserveBytes < stepBytes;
  }

  /** False if even a snapshot of the last one's size would fill the disk. */
  get fitsSnapshot(): boolean {
    return this.freeBytes >= this.snapshotBytes + stepBytes;
  }

  onMeasured(listener: () => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  /** Measures, and fits the ballast to the reserve. Call it every second. No method but `duringSnapshot` rejects. */
  async tick(): Promise<void> {
    if (this.#isClosed || this.#resizeCount > 0 || this.#ticking !== undefined) return;
    this.#ticks += 1;
    this.#ticking = this.#measure().then(() => this.#fitBallast());
    await this.#ticking;
    this.#ticking = undefined;
  }

  async #fitBallast(): Promise<void> {
    if (this.#isClosed || this.#resizeCount > 0) return;
    if (!this.#isEstablished) return this.#warn("the volume has too little free space");
    if (this.#ticks % trimTicks === 0) await this.#release(this.#heldBytes - this.reserveBytes);
    const missing = this.reserveBytes - this.#heldBytes;
    const bytes = Math.min(missing, this.#availableBytes - 2 * stepBytes, growBytesMax);
    if (bytes >= mib && this.#snapshot === undefined && this.#ticks >= this.#growsFromTick) {
      await this.#resize(() => this.#ballast.grow(bytes));
    }
  }

  /** Measures, and releases enough for the next commits and the snapshot in progress. */
  async makeRoom(): Promise<void> {
    await this.#measure();
    const snapshotBytes = this.#snapshot === undefined ? 0 : this.nextSnapshotBytes();
    return this.#release(snapshotBytes + stepBytes - this.#availableBytes);
  }

  /**
   * Like `makeRoom`, but also waits for the snapshot in progress if the log is about to take its room. Otherwise no
   * later snapshot would fit, and the log could never be compacted.
   */
  async makeRoomForLog(): Promise<void> {
    await this.makeRoom();
    if (this.isShort && this.freeBytes - this.snapshotBytes < 2 * stepBytes) await this.#snapshot?.ended;
  }

  /** Measures, and releases enough for the next `bytes` of a snapshot, which may be larger than expected. */
  async makeRoomForChunk(bytes: number): Promise<void> {
    await this.#measure();
    return this.#release(bytes + stepBytes - this.#availableBytes);
  }

  /** Releases a step after a write has found the disk full. Returns false if nothing was left. */
  async releaseStep(): Promise<boolean> {
    await this.#resizing;
    await this.#measure();
    const before = this.#heldBytes;
    await this.#release(stepBytes);
    return this.#heldBytes < before;
  }

  /** Runs the write of a snapshot, with the room that it needs. During a shortage, `prepare` frees space first. */
  async duringSnapshot<T extends { readonly sizeBytes: number }>(
    write: () => Promise<T>,
    prepare?: () => Promise<void>,
  ): Promise<T> {
    const appliedBytes = this.#appliedBytes();
    if (this.isShort) await prepare?.();
    await this.#resizing;
    await this.#measure();
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    this.#snapshot = { freeBytes: this.freeBytes, appliedBytes, ended };
    await this.#release(this.nextSnapshotBytes() + stepBytes - this.#availableBytes);
    try {
      const written = await write();
      this.snapshotBytes = written.sizeBytes;
      this.#appliedAtSnapshot = appliedBytes;
      return written;
    } finally {
      this.#snapshot = undefined;
      end();
      await this.makeRoom();
    }
  }

  /** Waits for the tick and the change of the ballast that are in progress. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#ticking;
    await this.#resizing;
  }

  /** Assumes that every command since the last snapshot has added its size to the state. */
  nextSnapshotBytes(): number {
    return this.snapshotBytes + this.#appliedBytes() - this.#appliedAtSnapshot;
  }

  async #update(): Promise<void> {
    try {
      const { availableBytes, heldBytes } = await this.#ballast.measure();
      this.#availableBytes = availableBytes;
      this.#heldBytes = heldBytes ?? 0;
      this.#isEstablished ||= heldBytes !== undefined;
    } catch (error) {
      return this.#warn(messageOf(error));
    }
    this.reserveBytes = logRoomBytes + this.nextSnapshotBytes();
    this.freeBytes = this.#withoutSnapshot(this.#availableBytes + this.#heldBytes);
    const spareBytes = this.freeBytes - this.reserveBytes - marginBytes;
    // The size of the state is unknown until the node runs.
    const isRunning = this.#ticks > 0 || this.#appliedBytes() > 0;
    this.#isEstablished ||= isRunning && spareBytes >= 2 * stepBytes;
    this.isShort = this.#isEstablished && spareBytes < (this.isShort ? 2 : 1) * stepBytes;
    this.isLow = this.isShort || this.freeBytes < 2 * this.reserveBytes;
    for (const listener of this.#listeners) listener();
  }

  /** The reserve includes the snapshot in progress, so its bytes must not count twice. */
  #withoutSnapshot(measuredBytes: number): number {
    if (this.#snapshot === undefined) return measuredBytes;
    const { freeBytes, appliedBytes } = this.#snapshot;
    const expected = freeBytes - (this.#appliedBytes() - appliedBytes);
    return Math.max(measuredBytes, Math.min(expected, measuredBytes + this.nextSnapshotBytes()));
  }

  #release(bytes: number): Promise<void> {
    if (bytes <= 0 || this.#heldBytes === 0) return Promise.resolve();
    const size = Math.max(0, this.#heldBytes - bytes);
    return this.#resize(() =>
      this.#exclusive.run(() => this.#ballast.shrinkTo(Math.min(size, this.#heldBytes))),
    );
  }

  #resize(change: () => Promise<void>): Promise<void> {
    this.#resizeCount += 1;
    return (this.#resizing = this.#resizing
      .then(change)
      .catch((error: unknown) => {
        this.#growsFromTick = this.#ticks + trimTicks;
        this.#warn(messageOf(error));
      })
      .then(this.#measure)
      .finally(() => {
        this.#resizeCount -= 1;
      }));
  }

  #warn(error: string): void {
    if (!this.#hasWarned) {
      this.#log.warn("cannot reserve disk space: a full disk will stop this server's writes and votes", {
        bytes: this.reserveBytes,
        error,
      });
    }
    this.#hasWarned = true;
  }
}
