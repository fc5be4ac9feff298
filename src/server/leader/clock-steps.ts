/** Makes the expiry clock follow steps of the wall clock, so that `ExpiresAt` stays true. Runs on the leader. */
import { clusterLevel } from "../../wire/gossip/cluster-level.ts";
import { kvHistoryCommand } from "../../fsm/kv-history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import type { Log } from "../../lib/log.ts";
import { lastExpiryTimeMs } from "../../state/kv/clock-step.ts";
import { featureLevels } from "../../wire/gossip/agent-tags.ts";
import { KeyHistoryCommand } from "../../wire/structs/kv-history.ts";
import type { RootContext } from "../context.ts";
import { stepMinMs } from "../expiry-clock.ts";
import { leaderController } from "./controller.ts";
import type { LeaderRoutine } from "./leader-routine.ts";

export function clockSteps(context: RootContext, log: Log): LeaderRoutine {
  const { clock, store, consensus, expiryClock } = context;
  return leaderController(context, {
    intervalMs: 1_000,
    settle: async () => {
      const [TimeBefore, Time] = [expiryClock.nowMs(clock), Math.round(clock.wallMs())];
      const byMs = Time - TimeBefore;
      if (Math.abs(byMs) < stepMinMs) return;
      if (!expiryClock.hasIssued && lastExpiryTimeMs(store) === undefined) return expiryClock.reset(store);
      // Keys then still expire on time, by the old clock.
      if (!clusterLevel(context).supports(featureLevels.clockSteps)) return;
      const command = KeyHistoryCommand.make({ Op: "clock-step", Time, TimeBefore });
      await expiryClock.step(byMs, () => propose(consensus, kvHistoryCommand, command));
      log.warn("the clock has stepped: moved the expiry times of keys", { by: renderGoDurationMs(byMs) });
    },
    failed: (error) => log.warn("failed to move the expiry times of keys", { error: messageOf(error) }),
  });
}
