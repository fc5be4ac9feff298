/**
 * Finds damage in the stores of a running server, and repairs it from memory.
 *
 *     a read or the scrub finds damage ─▶ new snapshot of the applied state ─▶ (log:) drop all it covers, new files
 *
 * The state in memory was built from verified bytes, so this needs no peer. Only damage to an entry that is not yet
 * applied is fatal. The next start then repairs it from the leader.
 */
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import type { FoundDamage } from "../../ports/consensus.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { LogIndex } from "../../domain/log-index.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { isDamage, StorageError } from "../../lib/errors/storage-error.ts";
import type { SnapshotEnd } from "../core/entry.ts";
import type { LogStore } from "./log-store.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

/** A pass reads this much, and then rests: about 12 MiB per second. */
const stepBytes = 131_072;
const stepMs = 10;
/** The rest between passes keeps the average below 256 KiB per second. */
const averageBytesPerMs = 262;
const restMsMin = 30_000;
const retryMs = 5_000;

export interface ScrubberDeps {
  readonly store: LogStore;
  readonly snapshots: SnapshotStore;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Returns the end of the snapshot that the log relies on; index 0 if there is none. */
  currentSnapshot(): SnapshotEnd;
  appliedIndex(): LogIndex;
  /** Resolves once an intact snapshot of the applied state is stored. */
  takeSnapshot(): Promise<unknown>;
  /** Makes the core forget all entries that its snapshot covers, and returns the last of them. */
  compact(): LogIndex;
  failed(error: unknown): void;
}

export class Scrubber {
  readonly #deps: ScrubberDeps;
  readonly #stopping = new AbortController();
  readonly #unrepaired = new Set<"log" | "snapshot">();
  #repairing: Promise<void> | undefined;
  #message: string | undefined;

  constructor(deps: ScrubberDeps) {
    this.#deps = deps;
  }

  /** The latest damage, if any. */
  get damage(): FoundDamage | undefined {
    return this.#message === undefined
      ? undefined
      : { message: this.#message, isRepaired: this.#repairing === undefined };
  }

  start(): void {
    const { store, snapshots } = this.#deps;
    store.integrity?.onDamage((damage) => this.#found("log", damage));
    snapshots.integrity?.onDamage((damage) => this.#found("snapshot", damage));
    if (store.integrity !== undefined || snapshots.integrity !== undefined) void this.#scrubForEver();
  }

  /** Waits for a repair in progress. The scrub does not touch the stores again. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#repairing;
  }

  async #scrubForEver(): Promise<void> {
    const { clock, log, metrics } = this.#deps;
    const { signal } = this.#stopping;
    for (let bytes = 0; ;) {
      await pause(clock, Math.max(restMsMin, Math.ceil(bytes / averageBytesPerMs)), signal);
      if (signal.aborted) return;
      try {
        bytes = await this.#scrub();
        metrics.count("raft.storage.scrubs");
      } catch (error) {
        if (!this.#stopping.signal.aborted) {
          log.error("failed to verify the stored data", { error: messageOf(error) });
        }
      }
    }
  }

  /** Verifies everything once, and returns the bytes read. */
  async #scrub(): Promise<number> {
    const { store, snapshots, clock } = this.#deps;
    const { signal } = this.#stopping;
    let total = 0;
    let pausedAt = 0;
    for (const integrity of [store.integrity, snapshots.integrity]) {
      for await (const bytes of integrity?.scrub() ?? []) {
        total += bytes;
        if (total - pausedAt >= stepBytes) {
          pausedAt = total;
          await pause(clock, stepMs, signal);
        }
        if (signal.aborted) return total;
      }
    }

    await this.checkSnapshotExists();
    return total;
  }

  /** Reports the snapshot that the log relies on as damaged if it is gone. */
  async checkSnapshotExists(): Promise<void> {
    const end = this.#deps.currentSnapshot();
    if (end.index === 0 || this.#repairing !== undefined) return;
    await using snapshot = await this.#deps.snapshots.open(end);
    if (snapshot === undefined && this.#deps.currentSnapshot().index === end.index) {
      this.#found(
        "snapshot",
        new StorageError("corrupt", `the snapshot through index ${end.index} is missing`),
      );
    }
  }

  #found(part: "log" | "snapshot", { message }: StorageError): void {
    if (this.#stopping.signal.aborted) return;
    const { log, metrics } = this.#deps;
    log.error("found damaged data: repairing it from memory", { error: message });
    metrics.count("raft.storage.damage");
    this.#message = message;
    this.#unrepaired.add(part);
    this.#repairing ??= this.#repairAll();
  }

  async #repairAll(): Promise<void> {
    const { clock, log } = this.#deps;
    const { signal } = this.#stopping;
    // A read inside a step of the core may have found the damage.
    await pause(clock, 0, signal);

    while (this.#unrepaired.size > 0 && !signal.aborted) {
      const parts = [...this.#unrepaired];
      this.#unrepaired.clear();
      try {
        await this.#repairWithRetry(parts.includes("log"));
        log.info("repaired the damaged data");
      } catch (error) {
        if (isDamage(error)) return this.#deps.failed(error);
        for (const part of parts) this.#unrepaired.add(part);
        if (!this.#stopping.signal.aborted) {
          log.error("failed to repair the damaged data", { error: messageOf(error) });
        }
        await pause(clock, retryMs, signal);
      }
    }

    this.#repairing = undefined;
  }

  /** A damaged entry may be applied from memory during the first attempt. A second snapshot then covers it. */
  async #repairWithRetry(includesLog: boolean): Promise<void> {
    try {
      await this.#repair(includesLog);
    } catch (error) {
      if (!isDamage(error) || this.#deps.appliedIndex() <= this.#deps.currentSnapshot().index) throw error;
      await this.#repair(includesLog);
    }
  }

  async #repair(includesLog: boolean): Promise<void> {
    await this.#deps.takeSnapshot();
    if (includesLog && !this.#stopping.signal.aborted) {
      await this.#deps.store.integrity?.repair(this.#deps.compact());
    }
  }
}
