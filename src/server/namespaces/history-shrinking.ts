/** Keeps a namespace's histories within their allowance. A command cuts them, so older logs replay unchanged. */
import { clusterLevel } from "../../wire/gossip/cluster-level.ts";
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { exceedsHistoryAllowance } from "../../state/namespaces/history-allowance.ts";
import { featureLevels } from "../../wire/gossip/agent-tags.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";

export function historyShrinking(context: RootContext, log: Log): LeaderRoutine {
  return leaderController(context, {
    settle: async (scope) => {
      if (exceedsHistoryAllowance(scope) && clusterLevel(context).supports(featureLevels.historyAllowance))
        await propose(context.consensus, kvHistoryCommand, KeyHistoryCommand.make({ Op: "shrink" }));
    },
    failed: (error) => log.warn("failed to shrink the histories of a namespace", { error: messageOf(error) }),
  });
}
