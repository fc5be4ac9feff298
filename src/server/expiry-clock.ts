/**
 * The cluster time, by which keys expire and delays end: it reads like a wall clock, and advances like a monotonic one.
 *
 * Each server keeps a reading of it (`quorum/time-sync.ts`), from which it continues as the leader. Only a leader
 * without a reading trusts its wall clock, as after a restart of all servers or a restore.
 *
 * The time jumps only with the log command that moves all expiry times. Writes before that command use the old time,
 * and later ones the new, so a step changes no key's time left.
 */
import type { Clock } from "../lib/clock.ts";
import { appliedClockSteps, clockStepsMax, lastExpiryTimeMs } from "../state/kv/clock-step.ts";
import type { Scope } from "../state/store/scope.ts";

/** Smaller differences between clocks are ignored. */
export const stepMinMs = 2_000;

/** A cluster time that includes the steps through a log index. */
export interface TimeReading {
  readonly timeMs: number;
  readonly index: number;
}

interface Anchor {
  /** Distance from the monotonic clock, without the steps after `index`. */
  readonly offsetMs: number;
  readonly index: number;
  /** A snapshot replaces the state and its steps, which voids the anchor. */
  readonly epoch: number | undefined;
}

export class ExpiryClock {
  /** Sum of the steps that this server has applied to the keys as the leader. */
  steppedMs = 0;
  #store: Scope | undefined;
  #anchor: Anchor | undefined;
  /** The step in flight, and the index of the one before it. */
  #pending: { readonly byMs: number; readonly afterIndex: number } | undefined;

  attach(store: Scope): void {
    this.#store = store;
  }

  /** The stored expiry times cannot be compared with this clock until a step is applied. */
  get isStepping(): boolean {
    return this.#pending !== undefined;
  }

  /** Returns the time for a leader, which must have applied the log. */
  nowMs(clock: Clock): number {
    const pendingMs = this.#pending?.afterIndex === this.#lastStepIndex() ? this.#pending.byMs : 0;
    return (this.knownMs(clock) ?? this.trustWallClock(clock, 0)) + pendingMs;
  }

  /** Returns the expiry time for a write, which must be proposed in the same tick. */
  expiryAfter(clock: Clock, ttlMs: number): number {
    return this.nowMs(clock) + Math.round(ttlMs);
  }

  /** Returns the time with the applied steps; `undefined` without a reading. */
  knownMs(clock: Clock): number | undefined {
    const anchor = this.#anchor;
    const steps = this.#steps();
    if (anchor === undefined || anchor.epoch !== this.#store?.changes.epoch) return undefined;
    if (steps.length === clockStepsMax && steps.every(({ index }) => index > anchor.index)) return undefined;
    let { offsetMs } = anchor;
    for (const { index, byMs } of steps) if (index > anchor.index) offsetMs += byMs;
    return Math.round(clock.monotonicMs() + offsetMs);
  }

  /** Returns how far the wall clock is ahead; `undefined` without a reading. */
  wallOffsetMs(clock: Clock): number | undefined {
    const timeMs = this.knownMs(clock);
    return timeMs === undefined ? undefined : Math.round(clock.wallMs()) - timeMs;
  }

  /** Returns the reading for another server. */
  read(clock: Clock, appliedIndex: number): TimeReading | undefined {
    const timeMs = this.knownMs(clock);
    return timeMs === undefined
      ? undefined
      : { timeMs, index: Math.max(appliedIndex, this.#includedIndex()) };
  }

  /** Continues from a reading, which must not precede the snapshot that this server has loaded. */
  set(clock: Clock, { timeMs, index }: TimeReading): void {
    this.#anchor = { offsetMs: timeMs - clock.monotonicMs(), index, epoch: this.#store?.changes.epoch };
  }

  forgetBefore(index: number): void {
    if ((this.#anchor?.index ?? 0) < index) this.#anchor = undefined;
  }

  /** Moves this clock while `moveKeys` is in flight. From then on, the step counts if the log has it. */
  async step(clock: Clock, byMs: number, moveKeys: () => Promise<unknown>): Promise<void> {
    this.set(clock, { timeMs: this.nowMs(clock), index: this.#includedIndex() });
    const pending = { byMs, afterIndex: this.#lastStepIndex() };
    this.#pending = pending;
    try {
      await moveKeys();
      this.steppedMs += byMs;
    } finally {
      if (this.#pending === pending) this.#pending = undefined;
    }
  }

  /** Starts from the wall clock at a log index, but not behind the last command, which would extend the keys' lives. */
  trustWallClock(clock: Clock, index: number): number {
    const wallMs = Math.round(clock.wallMs());
    const lastMs = (this.#store && lastExpiryTimeMs(this.#store)) ?? 0;
    const timeMs = wallMs > lastMs - stepMinMs ? wallMs : lastMs;
    this.set(clock, { timeMs, index: Math.max(index, this.#lastStepIndex()) });
    return timeMs;
  }

  #steps(): ReturnType<typeof appliedClockSteps.read>["list"] {
    return this.#store === undefined ? [] : appliedClockSteps.read(this.#store).list;
  }

  #lastStepIndex(): number {
    return this.#steps().at(-1)?.index ?? 0;
  }

  #includedIndex(): number {
    return Math.max(this.#anchor?.index ?? 0, this.#lastStepIndex());
  }
}
