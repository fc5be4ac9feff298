/** Keeps a namespace's histories within their allowance. A command cuts them, so older logs replay unchanged. */
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { exceedsHistoryAllowance } from "../../state/namespaces/history-allowance.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { features } from "../../wire/gossip/features.ts";

export function historyShrinking(context: RootContext, log: Log): LeaderRoutine {
  return leaderController(context, {
    settle: async (scope) => {
      if (exceedsHistoryAllowance(scope) && context.consensus.gate.has(features.historyAllowance)) {
        await propose(context.consensus, kvHistoryCommand, KeyHistoryCommand.make({ Op: "shrink" }));
      }
    },
    failed: (error) => log.warn("failed to shrink the histories of a namespace", { error: messageOf(error) }),
  });
}
