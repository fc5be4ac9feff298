/**
 * The clock that keys expire by: it reads like the wall clock, and advances like the monotonic one.
 *
 * It follows a step of the wall clock only with the log command that moves all expiry times. Writes before that
 * command use the old time, and later ones the new, so a step changes no key's time left.
 */
import type { Clock } from "../lib/clock.ts";
import type { Consensus } from "../ports/consensus.ts";
import { clockStepTopic, lastExpiryTimeMs } from "../state/kv/clock-step.ts";
import type { Scope } from "../state/store/scope.ts";
import { WatchSet } from "../state/store/watch.ts";

/** Smaller differences between clocks are ignored. */
export const stepMinMs = 2_000;

interface ObserverDeps {
  readonly store: Scope;
  readonly clock: Clock;
  readonly consensus: Pick<Consensus, "status">;
}

export class ExpiryClock {
  /** Sum of the steps that have been applied to the keys. */
  steppedMs = 0;
  /** The stored expiry times cannot be compared with this clock until a step is applied. */
  isStepping = false;
  /** An expiry time has been issued in this term, and may not be stored yet. */
  hasIssued = false;
  /** Distance from the monotonic clock. Chosen at the first use in a term, when the log has been applied. */
  #offsetMs: number | undefined;
  /** The offset of the last leader whose clock stepped. */
  #observedMs: number | undefined;
  #store: Scope | undefined;

  /** Begins a term, or a restored state. */
  reset(store: Scope): void {
    this.#store = store;
    this.#offsetMs = undefined;
    this.hasIssued = false;
  }

  nowMs(clock: Clock): number {
    this.#offsetMs ??= this.#firstMs(clock) - clock.monotonicMs();
    return Math.round(clock.monotonicMs() + this.#offsetMs);
  }

  /** Returns the expiry time for a write, which must be proposed in the same tick. */
  expiryAfter(clock: Clock, ttlMs: number): number {
    this.hasIssued = true;
    return this.nowMs(clock) + Math.round(ttlMs);
  }

  /** Moves this clock, and undoes that if `moveKeys` rejects. */
  async step(byMs: number, moveKeys: () => Promise<unknown>): Promise<void> {
    const beforeMs = this.#offsetMs ?? 0;
    this.#offsetMs = beforeMs + byMs;
    this.isStepping = true;
    try {
      await moveKeys();
      this.steppedMs += byMs;
    } catch (error) {
      if (this.#offsetMs === beforeMs + byMs) this.#offsetMs = beforeMs;
      throw error;
    } finally {
      this.isStepping = false;
    }
  }

  /** Learns the leader's time from each step, since this server's wall clock may not share it. */
  observeSteps({ store, clock, consensus }: ObserverDeps): Disposable {
    // A step that is replayed at the start says nothing about the time.
    const { lastIndex: replayedIndex } = consensus.status();
    const watch = (): Disposable => {
      const [set, { epoch }] = [new WatchSet(), store.changes];
      store.recording(set).dependOn(clockStepTopic);
      return store.watches.watch(set, () => {
        const isLive = store.changes.epoch === epoch && consensus.status().appliedIndex >= replayedIndex;
        const timeMs = isLive ? lastExpiryTimeMs(store) : undefined;
        this.#observedMs = timeMs ? timeMs - clock.monotonicMs() : undefined;
        watching = watch();
      });
    };
    let watching = watch();
    return { [Symbol.dispose]: () => watching[Symbol.dispose]() };
  }

  /** Continues the previous leader's time: with the earliest known clock that is not behind its last command. */
  #firstMs(clock: Clock): number {
    const lastMs = this.#store && lastExpiryTimeMs(this.#store);
    if (!lastMs) return clock.wallMs();
    const known = [clock.wallMs(), clock.monotonicMs() + (this.#observedMs ?? -Infinity)];
    const plausible = known.filter((timeMs) => timeMs > lastMs - stepMinMs);
    return plausible.length === 0 ? lastMs : Math.min(...plausible);
  }
}
