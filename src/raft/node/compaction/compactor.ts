/** Runs the compaction policy: as entries apply, at each interval, and after each measurement of the free space. */
import type { LogIndex } from "../../../domain/log-index.ts";
import type { Clock } from "../../../lib/clock.ts";
import type { Log } from "../../../lib/log.ts";
import type { Rng } from "../../../lib/rng.ts";
import type { RaftCore } from "../../core/core.ts";
import type { Input } from "../../core/effects.ts";
import type { Applier } from "../applier.ts";
import type { DiskSpace } from "../space/disk-space.ts";
import type { Snapshotter } from "../snapshotter.ts";
import { mayRemoveBefore, type Stores } from "../stored-log.ts";
import { discardThrough, triggerBytes, type Budget, type SnapshotSettings } from "./policy.ts";

/** A follower counts as live for this long after its last response. */
const liveMs = 10_000;
/** Rest after a failed snapshot, and between those that only a shortage of space causes. */
const restMsMin = 5_000;
/** The rest also lasts this many times as long as the snapshot did. */
const restFactor = 10;
/** A snapshot that frees less is not worth a part of an exhausted volume's reserve. */
const gainBytesMin = 1_048_576;
/** The log pads each commit to a block. */
const entryPaddingBytesMax = 4_096;

export interface CompactorDeps extends Stores {
  readonly core: RaftCore;
  readonly applier: Applier;
  readonly snapshotter: Snapshotter;
  readonly space?: DiskSpace | undefined;
  /** See `NodeSettings.snapshotLogBytes`. */
  readonly logBytes: number;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly log: Log;
  readonly input: (input: Input) => void;
}

export class Compactor {
  readonly #deps: CompactorDeps;
  #settings: SnapshotSettings;
  #timer: Disposable | undefined;
  #measuring: Disposable | undefined;
  /** The applier's byte count at which `applied` evaluates the policy again. */
  #checkAtBytes = 0;
  #isTaking = false;
  #hasFailed = false;
  #restUntilMs = 0;
  /** The last applied index at which a snapshot would have freed too little. */
  #futileIndex = 0;
  /** Index of the last snapshot whose predecessors were removed. */
  #prunedIndex = 0;
  #pruning: Promise<void> | undefined;
  #isStopped = false;

  constructor(deps: CompactorDeps, settings: SnapshotSettings) {
    this.#deps = deps;
    this.#settings = settings;
  }

  start(): void {
    this.#measuring = this.#deps.space?.onMeasured(() => this.#measured());
    this.#schedule();
  }

  configure(settings: SnapshotSettings): void {
    const hasNewInterval = settings.snapshotIntervalMs !== this.#settings.snapshotIntervalMs;
    this.#settings = settings;
    this.#deps.core.keepTrailingLogs(settings.trailingLogs);
    this.#checkAtBytes = 0;

    // Frequent reloads must not postpone the periodic check.
    if (hasNewInterval && this.#timer !== undefined) this.#schedule();
  }

  /** Checks the byte trigger. Costs one comparison until it is reached. */
  applied(): void {
    if (this.#deps.applier.appliedBytes >= this.#checkAtBytes) this.#checkBytes();
  }

  /** Evaluates the byte trigger again at the next step, since the last snapshot has changed. */
  snapshotStored(): void {
    this.#checkAtBytes = 0;
  }

  /** See `discardThrough`. */
  discardThrough(): LogIndex | undefined {
    const { core, store, clock } = this.#deps;
    const sinceMs = clock.monotonicMs() - liveMs;
    const live = core
      .status()
      .followers.filter(({ lastContactMs }) => (lastContactMs ?? -Infinity) >= sinceMs);
    return discardThrough(this.#budget(), store, Math.min(...live.map(({ matchIndex }) => matchIndex)));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.[Symbol.dispose]();
    this.#measuring?.[Symbol.dispose]();
    await this.#pruning;
  }

  #budget(): Budget {
    const { logBytes, snapshotter, space } = this.#deps;
    return { settings: this.#settings, limitBytes: Math.max(logBytes, snapshotter.last.sizeBytes), space };
  }

  get #newEntryCount(): number {
    return this.#deps.applier.appliedIndex - this.#deps.core.status().snapshotIndex;
  }

  get #isResting(): boolean {
    return this.#deps.clock.monotonicMs() < this.#restUntilMs;
  }

  #schedule(): void {
    if (this.#isStopped) return;
    const { clock, rng } = this.#deps;
    const { snapshotIntervalMs } = this.#settings;
    // A reload during a snapshot has started a timer already.
    this.#timer?.[Symbol.dispose]();
    this.#timer = clock.after(snapshotIntervalMs + rng.below(snapshotIntervalMs), () => {
      void this.#checkPeriodically().finally(() => this.#schedule());
    });
  }

  async #checkPeriodically(): Promise<void> {
    const { applier, snapshotter } = this.#deps;
    const newBytes = applier.appliedBytes - snapshotter.last.appliedBytes;
    const isLong = this.#newEntryCount >= this.#settings.snapshotThreshold;
    if (isLong || newBytes >= triggerBytes(this.#budget(), "periodic")) await this.#take();
    else this.#trim();
  }

  #checkBytes(): void {
    if (this.#isTaking || (this.#hasFailed && this.#isResting)) return;
    const { applier, snapshotter } = this.#deps;
    this.#checkAtBytes = snapshotter.last.appliedBytes + Math.max(1, triggerBytes(this.#budget(), "apply"));
    if (applier.appliedBytes >= this.#checkAtBytes) void this.#take();
  }

  #measured(): void {
    const { space } = this.#deps;
    if (space?.isLow !== true) return;
    this.#trim();
    this.#prune();
    this.#checkBytes();
    // A deletion is a small entry, and frees its space only through the next snapshot.
    if (!space.isShort || this.#isResting || this.#newEntryCount <= 0) return;
    if (space.isExhausted !== true) void this.#take();
    else if (this.#deps.applier.appliedIndex !== this.#futileIndex) void this.#take(() => this.#freesSpace());
  }

  /** Estimates the gain of a snapshot. Even an idle cluster writes entries, such as network coordinates. */
  async #freesSpace(): Promise<boolean> {
    const { applier, snapshotter } = this.#deps;
    const { appliedIndex, appliedBytes } = applier;
    const { last } = snapshotter;
    const logBytes = appliedBytes - last.appliedBytes + this.#newEntryCount * entryPaddingBytesMax;
    if (logBytes >= gainBytesMin) return true;
    if (last.sizeBytes + logBytes - (await snapshotter.measure()) >= gainBytesMin) return true;
    this.#futileIndex = appliedIndex;
    return false;
  }

  /** Discards the entries that were kept at the last snapshot and are no longer needed, or no longer fit. */
  #trim(): void {
    const { firstIndex, snapshotIndex } = this.#deps.core.status();
    if (snapshotIndex < firstIndex) return;
    const through = this.discardThrough();
    if (through !== undefined && through >= firstIndex) this.#deps.input({ kind: "compact", through });
  }

  /** Goes by the core's snapshot: a newer one in the store may still be rejected. */
  #prune(): void {
    const { core, store, snapshots, log } = this.#deps;
    const { snapshotIndex: index, snapshotTerm: term } = core.status();
    if (index === this.#prunedIndex || this.#pruning !== undefined) return;
    if (!mayRemoveBefore({ index, term }, store)) return;

    this.#prunedIndex = index;
    this.#pruning = snapshots
      .removeBefore({ index, term })
      .catch((error: unknown) => log.error("failed to remove the older snapshot", { error: String(error) }))
      .finally(() => {
        this.#pruning = undefined;
      });
  }

  async #take(isWanted?: () => Promise<boolean>): Promise<void> {
    if (this.#isTaking || this.#isStopped) return;

    const { snapshotter, clock } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#isTaking = true;
    try {
      // The new snapshot may need the older one's space.
      if (this.#pruning !== undefined) await this.#pruning;
      if (isWanted === undefined || (await isWanted())) await snapshotter.take();
      this.#hasFailed = false;
    } catch (error) {
      this.#failed(error);
    }

    const endMs = clock.monotonicMs();
    this.#restUntilMs = endMs + Math.max(restMsMin, restFactor * (endMs - startMs));
    this.#isTaking = false;
  }

  /** The log is still intact, and a later check retries. */
  #failed(error: unknown): void {
    this.#hasFailed = true;
    if (!this.#isStopped) this.#deps.log.error("failed to take snapshot", { error: String(error) });
  }
}
