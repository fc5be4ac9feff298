import { leaderCommand } from "../../fsm/activity/commands.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import { changeStamp } from "../change-stamp.ts";
import type { ServerContext } from "../context.ts";
import { features } from "../../wire/gossip/features.ts";

/** Records an election or a restore in the activity log. Does not wait, so that it delays no request. */
export function announceLeadership(
  server: ServerContext,
  { isRestored }: { readonly isRestored: boolean },
): void {
  // Consul would log a warning for the unknown command.
  if (!server.consensus.gate.has(features.activity)) return;
  const body = {
    Operation: isRestored ? "restore" : "elect",
    Node: server.settings.nodeName,
    Stamp: changeStamp(server),
  };
  propose(server.consensus, leaderCommand, body).catch((error: unknown) =>
    server.log.debug("failed to record the leadership in the activity log", { error: messageOf(error) }),
  );
}
