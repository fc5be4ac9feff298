/** Ends the overrides that are due. Runs on the leader. The ends are replicated, so a new leader simply continues. */
import { overrideCommand } from "../../fsm/overrides/command.ts";
import { propose } from "../../fsm/propose.ts";
import { pause, pauseOrChange } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { nextOverrideDueMs } from "../../state/overrides/table.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { OverrideCommand } from "../../wire/overrides/structs.ts";
import { changeStamp } from "../change-stamp.ts";
import type { RootContext } from "../context.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";

/** Longest wait before the next end is compared with the cluster time again. Without an end, no timer runs. */
const recheckMs = 24 * 3_600_000;
const retryMs = 1000;

export function overrideExpiry(context: RootContext, log: Log): LeaderRoutine {
  const { clock, expiryClock, store, consensus } = context;
  return new LeaderRoutine(async (signal) => {
    while (!signal.aborted) {
      const watch = new WatchSet();
      const dueMs = nextOverrideDueMs(store.recording(watch));
      const leftMs = dueMs === undefined ? undefined : dueMs - expiryClock.nowMs(clock);
      if (leftMs === undefined || leftMs > 0) {
        const delayMs = leftMs === undefined ? undefined : Math.min(leftMs, recheckMs);
        await pauseOrChange((wake) => store.watches.watch(watch, wake), { clock, delayMs, signal });
        continue;
      }

      try {
        await propose(
          consensus,
          overrideCommand,
          OverrideCommand.make({ Op: "expire", Stamp: changeStamp(context) }),
        );
      } catch (error) {
        if (!signal.aborted) log.warn("failed to end expired overrides", { error: messageOf(error) });
        await pause(clock, retryMs, signal);
      }
    }
  });
}
