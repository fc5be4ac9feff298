/**
 * Follows the Raft peers' releases without waiting for a KV write: stores the default rule of the key history once all
 * support it, and drops the listed changes when one does not.
 */
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { kvHistoryLog } from "../../state/kv/tables.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { features } from "../../wire/gossip/features.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";

export function historyListing(context: RootContext, log: Log): LeaderRoutine {
  const { clock, store, consensus, expiryClock, historyLimits } = context;
  return leaderController(context, {
    // A release shows only in gossip.
    intervalMs: 1_000,
    settle: async () => {
      const older = consensus.gate.findOlder(features.bareChanges);
      if (older === undefined) return historyLimits.complete({ server: context, scope: store });
      if (namespaceScopes(store).every((scope) => kvHistoryLog.read(scope).listedBytes === 0)) return;

      log.warn(
        "discarding the key history outside the prefixes that keep values, because a Raft peer lacks it",
        {
          server: older,
        },
      );
      const command = KeyHistoryCommand.make({
        Op: "trim",
        Time: expiryClock.nowMs(clock),
        DropsListed: true,
      });
      await propose(consensus, kvHistoryCommand, command);
    },
    failed: (error) => log.warn("failed to discard the key history", { error: messageOf(error) }),
  });
}
