/**
 * Makes delayed items ready. Runs on the leader.
 *
 * The due times are replicated, so a new leader simply continues. They follow the `ExpiryClock`.
 */
import { queueCommand } from "../../fsm/queues/command.ts";
import { pause, pauseOrChange } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { nextDueMs } from "../../state/queues/withheld.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { QueueRequest } from "../../wire/queues/structs.ts";
import type { RootContext } from "../context.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";
import { leaderAuthor, proposeKeyWrite } from "../kv/key-write.ts";

/** Longest wait before the due time is compared with the cluster time again. */
const recheckMs = 60_000;
const retryMs = 1000;

export function itemDelays(context: RootContext, log: Log): LeaderRoutine {
  const { clock, expiryClock, store } = context;
  return new LeaderRoutine(async (signal) => {
    while (!signal.aborted) {
      const watch = new WatchSet();
      const dueMs = nextDueMs(store.recording(watch));
      const leftMs = dueMs === undefined ? undefined : dueMs - expiryClock.nowMs(clock);
      if (leftMs === undefined || leftMs > 0) {
        const delayMs = leftMs === undefined ? undefined : Math.min(leftMs, recheckMs);
        await pauseOrChange((wake) => store.watches.watch(watch, wake), { clock, delayMs, signal });
        continue;
      }

      try {
        const body = QueueRequest.make({ Op: "wake", Time: expiryClock.nowMs(clock) });
        await proposeKeyWrite(
          { server: context, scope: store },
          { command: queueCommand, body, author: leaderAuthor },
        );
      } catch (error) {
        if (!signal.aborted) log.warn("failed to end the delays of queue items", { error: messageOf(error) });
        await pause(clock, retryMs, signal);
      }
    }
  });
}
