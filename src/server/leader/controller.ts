import { pauseOrChange } from "../../lib/async/pause.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { RootContext } from "../context.ts";
import { LeaderRoutine } from "./leader-routine.ts";
import type { Scope } from "../../state/store/scope.ts";

const retryMs = 2000;
/** Safety-net interval when nothing changes. */
const idleMs = 3_600_000;

export interface Controller {
  /** Interval between rounds when nothing changes. Default: one hour. */
  readonly intervalMs?: number;
  /** Reconciles the state. Only its reads through `scope` before the first `await` trigger another round. */
  settle(scope: Scope, signal: AbortSignal): Promise<void>;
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
      const settling = settle(store.recording(watch), signal);
      let isChanged = false;
      let wake = (): void => {
        isChanged = true;
      };
      const watching = store.watches.watch(watch, () => wake());

      let delayMs = intervalMs;
      try {
        await settling;
      } catch (error) {
        delayMs = retryMs;
        if (!signal.aborted) failed(error);
      }

      const next = (done: () => void): Disposable => {
        wake = done;
        return watching;
      };
      // Its own writes also trigger a round, which is then a no-op.
      if (!isChanged) await pauseOrChange(next, { clock, delayMs, signal });
      watching[Symbol.dispose]();
    }
  });
}
