import { pauseOrChange } from "../../lib/async/pause.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { RootContext } from "../context.ts";
import { LeaderRoutine } from "./leader-routine.ts";
import type { Scope } from "../../state/store/scope.ts";

const retryMs = 2000;
/** Safety-net interval when nothing changes. */
const idleMs = 3_600_000;

/** For a `settle` that learns its dependencies after a pause. */
export interface Round {
  /** Triggers another round at the next commit that touches `reads`, and after which `matters` returns true. */
  watch(reads: WatchSet, matters?: () => boolean): void;
  /** Triggers another round as soon as this one has ended. */
  repeat(): void;
}

export interface Controller {
  /** Interval between rounds when nothing changes. Default: one hour. */
  readonly intervalMs?: number;
  /** Reconciles the state. Its reads through `scope` before the first `await` trigger another round. */
  settle(scope: Scope, signal: AbortSignal, round: Round): Promise<void>;
  /** Receives the error of `settle`, which is then retried. */
  failed(error: unknown): void;
}

/** Leader controller loop: runs `settle` immediately and after each change to what it read. */
export function leaderController(
  { store, clock }: Pick<RootContext, "clock" | "store">,
  { settle, failed, intervalMs = idleMs }: Controller,
): LeaderRoutine {
  return new LeaderRoutine(async (signal) => {
    while (!signal.aborted) {
      const watch = new WatchSet();
      let isChanged = false;
      let wake = (): void => {
        isChanged = true;
      };
      const watching = new Map<WatchSet, Disposable>();
      const round: Round = {
        watch: (reads, matters) => {
          const fire = (): void => (matters?.() === false ? round.watch(reads, matters) : wake());
          watching.set(reads, store.watches.watch(reads, fire));
        },
        repeat: () => wake(),
      };
      const settling = settle(store.recording(watch), signal, round);
      round.watch(watch);

      let delayMs = intervalMs;
      try {
        await settling;
      } catch (error) {
        delayMs = retryMs;
        if (!signal.aborted) failed(error);
      }

      const unwatch = (): void => watching.forEach((one) => one[Symbol.dispose]());
      const next = (done: () => void): Disposable => {
        wake = done;
        return { [Symbol.dispose]: unwatch };
      };
      // Its own writes also trigger a round, which is then a no-op.
      if (!isChanged) await pauseOrChange(next, { clock, delayMs, signal });
      unwatch();
    }
  });
}
