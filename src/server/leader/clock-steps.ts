/**
 * Steps the cluster time to the leader's wall clock, so that `ExpiresAt` stays true. Runs on the leader.
 *
 * A step keeps each key's time left. It is not taken while the other servers' clocks contradict the leader's.
 */
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import type { Log } from "../../lib/log.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import type { SurveyedServer } from "../../wire/structs/quorum.ts";
import type { RootContext } from "../context.ts";
import { stepMinMs } from "../expiry-clock.ts";
import { isOutvoted } from "../quorum/clock-skew.ts";
import { leaderController } from "./controller.ts";
import type { LeaderRoutine } from "./leader-routine.ts";
import { features } from "../../wire/gossip/features.ts";

/** Interval of the surveys while the leader's clock is outvoted. */
const surveyPauseMs = 10_000;

export type Survey = () => Promise<readonly SurveyedServer[]>;

export function clockSteps(
  context: RootContext,
  { log, survey }: { readonly log: Log; readonly survey: Survey },
): LeaderRoutine {
  const { clock, consensus, expiryClock } = context;
  const offsetMs = (): number => Math.round(clock.wallMs()) - expiryClock.nowMs(clock);
  return leaderController(context, {
    intervalMs: 1_000,
    settle: async (_scope, signal) => {
      const surveyedMs = offsetMs();
      // Keys still expire on time beside an older server, by the old clock.
      if (Math.abs(surveyedMs) < stepMinMs || !context.consensus.gate.has(features.clockSteps)) return;
      if (isOutvoted(await survey(), surveyedMs)) return pause(clock, surveyPauseMs, signal);
      if (signal.aborted || Math.abs(offsetMs() - surveyedMs) >= stepMinMs) return;
      const TimeBefore = expiryClock.nowMs(clock);
      const Time = Math.round(clock.wallMs());
      const byMs = Time - TimeBefore;
      const command = KeyHistoryCommand.make({ Op: "clock-step", Time, TimeBefore });
      await expiryClock.step(clock, byMs, () => propose(consensus, kvHistoryCommand, command));
      log.warn("the clock has stepped: moved the expiry times of keys", { by: renderGoDurationMs(byMs) });
    },
    failed: (error) => log.warn("failed to move the expiry times of keys", { error: messageOf(error) }),
  });
}
