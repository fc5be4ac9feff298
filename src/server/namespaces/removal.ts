/** Completes the deletion of namespaces. The mark is replicated, so any leader continues. */
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";

export function namespaceRemoval(context: RootContext, log: Log): LeaderRoutine {
  return leaderController(context, {
    settle: async (scope, signal) => {
      for (const { Name } of namespaces.list(scope, "deleted", "")) {
        if (signal.aborted) return;
        await propose(context.consensus, namespaceCommand, {
          Op: "remove",
          Policy: null,
          Namespace: Namespace.make({ Name }),
        });
        log.info("deleted a namespace with its contents", { namespace: Name });
      }
    },
    failed: (error) => log.error("failed to delete a namespace, will retry", { error: messageOf(error) }),
  });
}
