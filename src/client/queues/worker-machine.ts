/**
 * The state machine of a queue's worker. Pure: `queue-worker.ts` performs its effects, and returns their events.
 *
 * A worker has one slot for each job that it may run at once:
 *
 *       ┌──────◀ empty ────────┐
 *       ▼                      │
 *     idle ───────────────▶ claiming ── claimed ──▶ running ── ended ──▶ reporting ── reported ──▶ idle
 *                            ▲    │                  ▲    │               ▲     │
 *                            └────┘                  └────┘               └─────┘
 *                            outage          lost, overdue, halt:         outage
 *                                              abort the job
 *
 * The worker as a whole is in one phase:
 *
 *     working ── stop ──▶ stopping ── halt ──▶ halting       each ends once all slots are idle
 *     (claims)            (jobs go on)         (jobs are aborted)
 *
 * | The job   | was aborted because of | Report     | The item                                    |
 * |-----------|------------------------|------------|---------------------------------------------|
 * | succeeded | nothing, or a loss     | ack        | is deleted, if the servers accept the claim |
 * | failed    | nothing                | fail       | has used an attempt                         |
 * | any       | its time limit         | fail       | has used an attempt                         |
 * | any       | a halt                 | give back  | has used no attempt                         |
 * | otherwise | a loss                 | abandon    | has stalled                                 |
 *
 * A slot that would claim next anyway reports `advance`: an ack that also claims. It then goes from reporting straight
 * to running, or to claiming if the response does not tell the outcome of the claim.
 */
import { assert } from "../../lib/assert.ts";

export type AbortCause = "lost" | "overdue" | "halt";

/** `interrupted` means that the job ended early, through no fault of its own. */
export type JobEnd =
  | { readonly kind: "succeeded" | "interrupted" }
  | { readonly kind: "failed"; readonly reason: string };

export type Report =
  | { readonly kind: "ack" | "advance" | "give-back" | "abandon" | "overdue" }
  | { readonly kind: "fail"; readonly reason: string };

export interface ReportOutcome {
  readonly isAccepted: boolean;
  /** The claim of an `advance`. After `unknown`, the session may have an item from an earlier delivery. */
  readonly next?: "claimed" | "empty" | "unknown";
}

export type WorkerEvent =
  | { readonly kind: "start" | "stop" | "halt" }
  /** `outage` leaves the outcome of the slot's request unknown. `refused` is a permanent error. */
  | { readonly kind: "claimed" | "empty" | "outage" | "refused" | "lost" | "overdue"; readonly slot: number }
  | { readonly kind: "ended"; readonly slot: number; readonly end: JobEnd }
  | ({ readonly kind: "reported"; readonly slot: number } & ReportOutcome);

/** `failures` counts the outages that precede a request, which waits accordingly. */
export type WorkerEffect =
  | { readonly kind: "claim"; readonly slot: number; readonly waits: boolean; readonly failures: number }
  /** Repeats a claim only if it got no response, since the session may have an item. */
  | { readonly kind: "recover"; readonly slot: number }
  | { readonly kind: "run"; readonly slot: number }
  | { readonly kind: "abort"; readonly slot: number; readonly cause: AbortCause }
  | { readonly kind: "report"; readonly slot: number; readonly report: Report; readonly failures: number }
  /** The claim ended, or may have, before the servers had the job's result. */
  | { readonly kind: "unconfirmed"; readonly slot: number }
  /** Cancels the claims, each of which then ends with an event. */
  | { readonly kind: "cancel-claims" | "finish" };

type SlotState =
  | {
      readonly kind: "claiming";
      readonly waits: boolean;
      readonly failures: number;
      readonly isLast: boolean;
    }
  | { readonly kind: "running"; readonly cause: AbortCause | undefined }
  | {
      readonly kind: "reporting";
      readonly report: Report;
      readonly failures: number;
      readonly sinceMs: number;
    };

export type Phase = "working" | "stopping" | "halting";

/** Claims that idle slots send at once while the queue has a backlog. Only one of them waits for an item. */
export const claimsMax = 8;
/** Time without an `advance` after one that did not claim, as beside a Consul server. */
export const advancePauseMs = 60_000;
/** Time for which a report is repeated after a stop. The first outlasts a restart of the agent. */
export const patienceMs: Readonly<Record<Phase, number>> = {
  working: Infinity,
  stopping: 15_000,
  halting: 3_000,
};

export class WorkerMachine {
  readonly #concurrency: number;
  /** The slots that are not idle. */
  readonly #slots = new Map<number, SlotState>();
  /** Idle slots that have been used, and so have a session. */
  readonly #idle: number[] = [];
  /** The slots that are claiming. */
  readonly #claiming = new Set<number>();
  #phase: Phase = "working";
  #phaseSinceMs = 0;
  /** Grows with each item, and returns to 1 after a claim without one. */
  #claimsAllowed = 1;
  #jobsLeft: number;
  #advancesFromMs = -Infinity;
  #isFinished = false;

  /** The worker stops after `jobsMax` jobs. */
  constructor(concurrency: number, jobsMax = Infinity) {
    this.#concurrency = concurrency;
    this.#jobsLeft = jobsMax;
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** Counts the jobs that are running or being reported. */
  get jobCount(): number {
    return this.#slots.size - this.#claiming.size;
  }

  handle(event: WorkerEvent, nowMs: number): WorkerEffect[] {
    if (this.#isFinished) return [];
    const effects = "slot" in event ? this.#step(event, nowMs) : this.#enter(event.kind, nowMs);
    if (this.#phase === "working") effects.push(...this.#claimMore());
    assert(this.#slots.size <= this.#concurrency, "a worker has at most one job for each slot");
    this.#isFinished = this.#slots.size === 0;
    return this.#isFinished ? [...effects, { kind: "finish" }] : effects;
  }

  #enter(kind: "start" | "stop" | "halt", nowMs: number): WorkerEffect[] {
    const phase = kind === "halt" ? "halting" : "stopping";
    if (kind === "start" || this.#phase === phase || this.#phase === "halting") return [];
    const effects: WorkerEffect[] = this.#phase === "working" ? [{ kind: "cancel-claims" }] : [];
    [this.#phase, this.#phaseSinceMs] = [phase, nowMs];
    if (phase === "halting") {
      for (const slot of this.#slots.keys()) effects.push(...this.#abort(slot, "halt"));
    }
    return effects;
  }

  #step(event: Extract<WorkerEvent, { readonly slot: number }>, nowMs: number): WorkerEffect[] {
    const { slot } = event;
    if (event.kind === "lost" || event.kind === "overdue") return this.#abort(slot, event.kind);
    const state = this.#slots.get(slot);
    if (event.kind === "ended") {
      assert(state?.kind === "running", "only a running job ends");
      const advances = event.end.kind === "succeeded" && state.cause === undefined && this.#mayAdvance(nowMs);
      return this.#report(slot, advances ? { kind: "advance" } : reportOf(event.end, state.cause), nowMs);
    }
    const stop = event.kind === "refused" ? this.#enter("stop", nowMs) : [];
    if (state?.kind === "claiming") return [...stop, ...this.#endClaim(event, state, nowMs)];
    assert(state?.kind === "reporting", "only a claim or a report gets a response");
    const waitedMs = nowMs - Math.max(state.sinceMs, this.#phaseSinceMs);
    if (event.kind === "outage" && waitedMs < patienceMs[this.#phase]) {
      const failures = state.failures + 1;
      this.#set(slot, { ...state, failures });
      return [{ kind: "report", slot, report: state.report, failures }];
    }
    if (event.kind === "reported" && event.isAccepted) {
      return this.#endReport(event, state.failures > 0, nowMs);
    }
    this.#set(slot, undefined);
    return [...stop, { kind: "unconfirmed", slot }];
  }

  #mayAdvance(nowMs: number): boolean {
    return this.#phase === "working" && this.#jobsLeft === Infinity && nowMs >= this.#advancesFromMs;
  }

  #endReport(
    { slot, next }: ReportOutcome & { readonly slot: number },
    isRepeated: boolean,
    nowMs: number,
  ): WorkerEffect[] {
    const isWorking = this.#phase === "working";
    if (next !== undefined && next !== "unknown") this.#adaptClaims(next === "claimed");
    if (next === "claimed") {
      return isWorking ? this.#run(slot, nowMs) : this.#report(slot, { kind: "give-back" }, nowMs);
    }
    if (next === "unknown" && isWorking) {
      this.#advancesFromMs = nowMs + advancePauseMs;
      return [this.#claim(slot)];
    }
    const recovers = next === "unknown" && isRepeated;
    this.#set(slot, recovers ? { kind: "claiming", waits: false, failures: 0, isLast: true } : undefined);
    return recovers ? [{ kind: "recover", slot }] : [];
  }

  #adaptClaims(hasItem: boolean): void {
    this.#claimsAllowed = hasItem ? Math.min(claimsMax, this.#claimsAllowed + 1) : 1;
  }

  #endClaim(
    { kind, slot }: { readonly kind: WorkerEvent["kind"]; readonly slot: number },
    state: Extract<SlotState, { readonly kind: "claiming" }>,
    nowMs: number,
  ): WorkerEffect[] {
    this.#adaptClaims(kind === "claimed");
    if (kind === "claimed") return this.#run(slot, nowMs);
    if (kind !== "outage" || state.isLast) {
      this.#set(slot, undefined);
      return [];
    }
    // The slot claims until it gets a response, because its session may have an item that no other slot would see.
    const [failures, isLast] = [state.failures + 1, this.#phase !== "working"];
    this.#set(slot, { ...state, failures, isLast });
    return [isLast ? { kind: "recover", slot } : { kind: "claim", slot, waits: state.waits, failures }];
  }

  #run(slot: number, nowMs: number): WorkerEffect[] {
    if (this.#phase === "halting") return this.#report(slot, { kind: "give-back" }, nowMs);
    this.#set(slot, { kind: "running", cause: undefined });
    this.#jobsLeft -= 1;
    return [...(this.#jobsLeft === 0 ? this.#enter("stop", nowMs) : []), { kind: "run", slot }];
  }

  /** A time limit or a halt also ends a job that has outlasted a loss. */
  #abort(slot: number, cause: AbortCause): WorkerEffect[] {
    const state = this.#slots.get(slot);
    if (state?.kind !== "running" || state.cause === cause) return [];
    if (state.cause !== undefined && state.cause !== "lost") return [];
    this.#set(slot, { kind: "running", cause });
    return [{ kind: "abort", slot, cause }];
  }

  #report(slot: number, report: Report, nowMs: number): WorkerEffect[] {
    this.#set(slot, { kind: "reporting", report, failures: 0, sinceMs: nowMs });
    return [{ kind: "report", slot, report, failures: 0 }];
  }

  #claimMore(): WorkerEffect[] {
    const effects: WorkerEffect[] = [];
    const allowed = Math.min(this.#claimsAllowed, this.#jobsLeft);
    while (this.#claiming.size < allowed && this.#slots.size < this.#concurrency) {
      effects.push(this.#claim(this.#idle.pop() ?? this.#slots.size));
    }
    return effects;
  }

  #claim(slot: number): WorkerEffect {
    const waits = !this.#hasWaitingClaim();
    this.#set(slot, { kind: "claiming", waits, failures: 0, isLast: false });
    return { kind: "claim", slot, waits, failures: 0 };
  }

  #hasWaitingClaim(): boolean {
    return [...this.#claiming].some((slot) => {
      const state = this.#slots.get(slot);
      return state?.kind === "claiming" && state.waits;
    });
  }

  #set(slot: number, state: SlotState | undefined): void {
    if (state?.kind === "claiming") this.#claiming.add(slot);
    else this.#claiming.delete(slot);
    if (state !== undefined) return void this.#slots.set(slot, state);
    this.#slots.delete(slot);
    this.#idle.push(slot);
  }
}

function reportOf(end: JobEnd, cause: AbortCause | undefined): Report {
  if (cause === "overdue") return { kind: "overdue" };
  if (cause === "halt") return { kind: "give-back" };
  if (end.kind === "succeeded") return { kind: "ack" };
  if (cause === "lost") return { kind: "abandon" };
  return end.kind === "failed" ? { kind: "fail", reason: end.reason } : { kind: "give-back" };
}
