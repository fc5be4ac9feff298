import { invitationCommand } from "../../fsm/joining/command.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { invitations } from "../../state/joining/invitations.ts";
import { InvitationCommand } from "../../wire/joining/invitations.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { removeEphemeralMachines } from "./ephemeral.ts";
import { markRegistrations } from "./reservations.ts";

/** Deletes expired invitations. Runs on the leader. They expire by its wall clock, as tokens do. */
export function invitationReaper(context: RootContext, log: Log): LeaderRoutine {
  return leaderController(context, {
    intervalMs: 60_000,
    settle: async (scope, signal) => {
      for (const { ID, ExpiresAt } of invitations.all(scope)) {
        if (ExpiresAt <= context.clock.wallMs() && !signal.aborted) {
          await propose(context.consensus, invitationCommand, InvitationCommand.make({ Op: "delete", ID }));
        }
      }
    },
    failed: (error) => log.warn("failed to delete expired invitations", { error: messageOf(error) }),
  });
}

/** Creates the leader's routines for invitations and their machines. */
export function joiningRoutines(context: RootContext, log: Log): readonly LeaderRoutine[] {
  const failed = (error: unknown): void =>
    log.warn("failed to track joined machines", { error: messageOf(error) });
  return [
    invitationReaper(context, log),
    leaderController(context, {
      settle: (scope, signal) => markRegistrations(context, scope, signal),
      failed,
    }),
    leaderController(context, { intervalMs: 60_000, settle: () => removeEphemeralMachines(context), failed }),
  ];
}
