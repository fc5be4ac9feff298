/** Derives the worst status of each check in each interval of an hour. */
import { timelineIntervals } from "../../domain/activity-kinds.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import { healthHistoryLimits } from "../catalog/health-history-log.ts";
import { healthHistoryLog } from "../catalog/health-history.ts";
import { anyFailure, getCheck, ownerKey, walkChecks } from "../catalog/tables.ts";
import type { Scope } from "../store/scope.ts";
import { scanLog } from "./scan.ts";
import { foldName } from "../store/fold-name.ts";

/** First letters of the statuses, from best to worst. */
export const severityLetters = "puwc";
const severities: Readonly<Record<string, number>> = { passing: 0, unknown: 1, warning: 2 };
const critical = 3;

export interface CheckTimeline extends Pick<HealthCheck, "Node" | "ServiceName"> {
  /** Positions in `severityLetters`, oldest first. */
  readonly severities: Uint8Array;
  readonly recentChanges: number;
}

export interface TimelineQuery {
  readonly untilMs: number;
  readonly isVisible: (check: Pick<HealthCheck, "Node" | "ServiceName">) => boolean;
  readonly visit: (timeline: CheckTimeline) => void;
}

/** Visits the checks that were not passing at some time in the hour. O(failing checks + transitions). */
export function* visitTimelines(
  scope: Scope,
  { untilMs, isVisible, visit }: TimelineQuery,
): SlicedWork<void> {
  const log = healthHistoryLog.read(scope).clone();
  const failing = walkChecks(scope, anyFailure);
  const report = (timeline: CheckTimeline): void => {
    if (timeline.severities.some((severity) => severity > 0)) visit(timeline);
  };

  const isRetained = log.retentionTest();
  const transitions = scanLog(log, {
    timeOf: ({ Time }) => Time,
    select: (one) => (isVisible(one) && isRetained(one) ? one : undefined),
  });
  const histories = new Map<string, HealthTransition[]>();
  yield* forEachSliced(transitions, (transition) => {
    const key = `${ownerKey(transition.Node, transition.CheckID)}\0${foldName(transition.ServiceName)}`;
    if (histories.get(key)?.push(transition) === undefined) histories.set(key, [transition]);
  });

  for (const history of histories.values()) {
    report(pastOf(scope, history.reverse(), untilMs));
    yield;
  }

  const reportPresent = (check: HealthCheck): void => {
    const { Node, ServiceName, Status, LastTransition } = check;
    if (!isVisible(check)) return;
    const hour = new Hour(untilMs);
    hour.mark(Status, LastTransition, untilMs);
    report({ Node, ServiceName, severities: hour.severities, recentChanges: 0 });
  };
  yield* forEachSliced(failing, reportPresent);
}

/** Covers a check up to its last transition. The history has no registrations, so its start and end are unknown. */
function pastOf(scope: Scope, history: readonly HealthTransition[], untilMs: number): CheckTimeline {
  const { Node, CheckID, ServiceName, Time: firstMs } = history[0] as HealthTransition;
  const createIndex = getCheck(scope, Node, CheckID)?.CreateIndex ?? 0;
  const hour = new Hour(untilMs);
  if (history.length >= healthHistoryLimits.perCheck) hour.mark("unknown", 0, firstMs);
  for (const [at, { From, To, Time, Index }] of history.entries()) {
    const previous = history[at - 1];
    const isContinued = previous?.To === From && !(previous.Index < createIndex && createIndex <= Index);
    hour.mark(From, (isContinued && previous.Time) || Time, Time);
    hour.mark(To, Time, Time);
  }
  const recentMs = untilMs - timelineIntervals.recentCount * timelineIntervals.lengthMs;
  const recentChanges = history.filter(({ Time }) => Time >= recentMs && Time < untilMs).length;
  return { Node, ServiceName, severities: hour.severities, recentChanges };
}

class Hour {
  readonly severities = new Uint8Array(timelineIntervals.count);
  readonly #startMs: number;

  constructor(untilMs: number) {
    this.#startMs = untilMs - timelineIntervals.count * timelineIntervals.lengthMs;
  }

  /** Raises the intervals that the period touches to at least this status. */
  mark(status: string, fromMs: number, toMs: number): void {
    const severity = Object.hasOwn(severities, status) ? (severities[status] as number) : critical;
    const last = Math.min(timelineIntervals.count - 1, this.#intervalOf(toMs));
    for (let at = Math.max(0, this.#intervalOf(fromMs)); at <= last; at += 1) {
      this.severities[at] = Math.max(this.severities[at] ?? 0, severity);
    }
  }

  #intervalOf(timeMs: number): number {
    return Math.floor((timeMs - this.#startMs) / timelineIntervals.lengthMs);
  }
}
