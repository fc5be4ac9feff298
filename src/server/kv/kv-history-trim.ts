/**
 * Puts the cluster time into the log when the key history needs it: to expire versions, or to date a deletion.
 * Also discards the history once a Raft peer does not keep it.
 */
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { needsTrim, undatedChangesTopic } from "../../state/kv/history.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import { announceDiscard } from "../change-stamp.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { kvHistoryLog } from "../../state/kv/tables.ts";

export function kvHistoryTrim(context: RootContext, log: Log): LeaderRoutine {
  const { clock, store, consensus, expiryClock } = context;
  return leaderController(context, {
    intervalMs: 60_000,
    settle: async (scope) => {
      scope.dependOn(undatedChangesTopic);
      const Time = expiryClock.nowMs(clock);
      // Without a KV write, an older peer that is upgraded would otherwise be the only one without the history.
      if (announceDiscard(context, store)) {
        await propose(consensus, kvHistoryCommand, KeyHistoryCommand.make({ Op: "discard" }));
      } else if (await clock.slicer.run(needsTrim(kvHistoryLog.read(store), Time))) {
        await propose(consensus, kvHistoryCommand, KeyHistoryCommand.make({ Op: "trim", Time }));
      }
    },
    failed: (error) => log.warn("failed to trim the key history", { error: messageOf(error) }),
  });
}
