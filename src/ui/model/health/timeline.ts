/** Turns the transitions of checks into timelines on a common time axis. */
import type { Transition } from "../../../client/catalog/health-history.ts";
import type { Check } from "../../../client/catalog/rows.ts";

/** A period in one status. `start` and `width` are shares of the axis. */
export interface Period {
  readonly status: string;
  readonly start: number;
  readonly width: number;
  /** The transition that began it; absent for the period before the oldest one. */
  readonly cause?: Transition;
}

export interface Timeline {
  readonly key: string;
  readonly latest: Transition;
  readonly changeCount: number;
  readonly periods: readonly Period[];
}

type Owner = Pick<Transition, "Node" | "CheckID" | "ServiceID">;

/** Share of the axis before the oldest transition, which shows the status that it ended. */
const leadIn = 0.05;

const keyOf = ({ Node, CheckID, ServiceID }: Owner): string => JSON.stringify([Node, CheckID, ServiceID]);

/**
 * Returns a timeline per check, the most recently changed first. `transitions` are newest first. A status lasts until
 * now only if the check still has it, so the line of a deregistered check ends at its last change.
 */
export function timelinesOf(
  transitions: readonly Transition[],
  {
    checks,
    nowMs,
  }: { readonly checks: readonly Pick<Check, keyof Owner | "Status">[]; readonly nowMs: number },
): { readonly startMs: number; readonly endMs: number; readonly timelines: readonly Timeline[] } {
  const timed = transitions.flatMap((one) => (one.Time === undefined ? [] : [{ ...one, Time: one.Time }]));
  const times = timed.map(({ Time }) => Time);
  const [oldestMs, endMs] = [Math.min(nowMs, ...times), Math.max(nowMs, ...times)];
  const spanMs = Math.max(1000, endMs - oldestMs) / (1 - leadIn);
  const startMs = endMs - spanMs;
  const period = (status: string, fromMs: number, toMs: number): Period => ({
    status,
    start: (fromMs - startMs) / spanMs,
    width: Math.max(0, toMs - fromMs) / spanMs,
  });

  const current = new Map(checks.map((check) => [keyOf(check), check.Status]));
  const byCheck = new Map<string, typeof timed>();
  for (const one of timed) byCheck.set(keyOf(one), [...(byCheck.get(keyOf(one)) ?? []), one]);

  const timelines = [...byCheck].flatMap(([key, own]) => {
    const [latest, oldest] = [own[0], own.at(-1)];
    if (latest === undefined || oldest === undefined) return [];
    const lastMs = current.get(key) === latest.To ? endMs : latest.Time;
    const periods = own.map((cause, at): Period => ({
      ...period(cause.To, cause.Time, own[at - 1]?.Time ?? lastMs),
      cause,
    }));
    periods.push(period(oldest.From, oldest.Time - spanMs * leadIn, oldest.Time));
    return [{ key, latest, changeCount: own.length, periods: periods.toReversed() }];
  });

  return { startMs, endMs, timelines };
}
