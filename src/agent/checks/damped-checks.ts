/** Stands between the runners and the local state, and holds the status of flapping checks that have `Damping`. */
import type { Clock } from "../../lib/clock.ts";
import { withHoldNotice, type HoldNotice } from "../../domain/hold-notice.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { dampingRule, type CheckDamping } from "../../wire/definitions/check-damping.ts";
import type { LocalState } from "../registry/local-state.ts";
import { FlapDamper } from "./flap-damper.ts";

/** Gauges expire unless they are set again. */
const gaugeRefreshMs = 10_000;

export interface DampedChecksDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly state: Pick<LocalState, "updateCheck" | "flushCheck">;
}

interface Damped {
  readonly damper: FlapDamper;
  /** The last result, and the monotonic time since which it has this status. */
  result: { readonly status: string; readonly output: string; readonly sinceMs: number };
  /** The published hold, with the offset from monotonic to wall time at its start. */
  held: { readonly hold: HoldNotice; readonly offsetMs: number; readonly timer: Disposable } | undefined;
}

export class DampedChecks {
  readonly #deps: DampedChecksDeps;
  readonly #checks = new Map<string, Damped>();
  #gaugeTimer: Disposable | undefined;

  constructor(deps: DampedChecksDeps) {
    this.#deps = deps;
  }

  /** Sets a check's damping. The penalty survives a re-registration; `null` ends a hold. */
  configure(checkId: string, damping: CheckDamping | null): void {
    const known = this.#checks.get(checkId);
    if (damping === null) {
      if (known?.held !== undefined) this.#publish(checkId, known, undefined);
      this.remove(checkId);
    } else if (known === undefined) {
      const result = { status: "", output: "", sinceMs: 0 };
      this.#checks.set(checkId, { damper: new FlapDamper(dampingRule(damping)), result, held: undefined });
      if (this.#gaugeTimer === undefined) this.#report();
    } else known.damper.rule = dampingRule(damping);
  }

  remove(checkId: string): void {
    const known = this.#checks.get(checkId);
    if (known === undefined) return;
    known.held?.timer[Symbol.dispose]();
    this.#checks.delete(checkId);
    if (known.held !== undefined || this.#checks.size === 0) this.#report();
  }

  clear(): void {
    for (const checkId of this.#checks.keys()) this.remove(checkId);
  }

  /** Takes a runner's result. */
  updateCheck(checkId: string, status: string, output: string): void {
    const damped = this.#checks.get(checkId);
    if (damped === undefined) return this.#deps.state.updateCheck(checkId, status, output);
    const nowMs = this.#deps.clock.monotonicMs();
    damped.result = {
      status,
      output,
      sinceMs: damped.result.status === status ? damped.result.sinceMs : nowMs,
    };
    this.#publish(checkId, damped, damped.damper.observe(status, nowMs));
  }

  /** Returns the time since which a check's results are critical, given that of its published status. */
  criticalSinceMs(checkId: string, publishedMs: number | undefined): number | undefined {
    const result = this.#checks.get(checkId)?.result;
    if (result === undefined || result.status === "") return publishedMs;
    return result.status === "critical" && publishedMs !== undefined
      ? Math.max(publishedMs, result.sinceMs)
      : undefined;
  }

  #publish(checkId: string, damped: Damped, hold: HoldNotice | undefined): void {
    const { clock, log, state } = this.#deps;
    const { result, held: before } = damped;
    if (hold !== before?.hold) this.#setHold(checkId, damped, hold);

    const { held } = damped;
    if (held === undefined) state.updateCheck(checkId, result.status, result.output);
    else {
      const { untilMs, latestMs, status } = held.hold;
      const notice = { ...held.hold, untilMs: untilMs + held.offsetMs, latestMs: latestMs + held.offsetMs };
      state.updateCheck(checkId, status, withHoldNotice(notice, result.output));
    }

    if ((before === undefined) === (hold === undefined)) return;
    // The end of a hold may change only the output, which would wait for `check_update_interval`.
    state.flushCheck(checkId);
    this.#report();
    if (hold === undefined) {
      return log.info("Check is not held any more", { check: checkId, status: result.status });
    }

    const seconds = Math.ceil((hold.untilMs - clock.monotonicMs()) / 1000);
    const about = {
      check: checkId,
      status: hold.status,
      penalty: Math.round(hold.penalty),
      hold: `${seconds}s`,
    };
    log.warn("Check is flapping, holding its status", about);
  }

  #setHold(checkId: string, damped: Damped, hold: HoldNotice | undefined): void {
    const { clock } = this.#deps;
    const offsetMs = damped.held?.offsetMs ?? clock.wallMs() - clock.monotonicMs();
    damped.held?.timer[Symbol.dispose]();
    damped.held = hold && {
      hold,
      offsetMs,
      // Passes the deadline, since a timer may fire slightly early.
      timer: clock.after(Math.max(0, hold.untilMs - clock.monotonicMs()), () =>
        this.#publish(checkId, damped, damped.damper.holdAt(hold.untilMs)),
      ),
    };
  }

  #report(): void {
    const { clock, metrics } = this.#deps;
    const count = [...this.#checks.values()].filter(({ held }) => held !== undefined).length;
    metrics.gauge("health.damping.held_checks", count);
    this.#gaugeTimer?.[Symbol.dispose]();
    this.#gaugeTimer =
      this.#checks.size === 0 ? undefined : clock.after(gaugeRefreshMs, () => this.#report());
  }
}
