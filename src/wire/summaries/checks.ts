/** Aggregates health check statuses. */
import type { HealthCheck } from "../structs/catalog.ts";
import { stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** Ordered from best to worst. */
const statuses = ["passing", "warning", "critical"] as const;

export interface CheckCounts {
  readonly ChecksPassing: number;
  readonly ChecksWarning: number;
  readonly ChecksCritical: number;
  /**
   * Time at which the worst status was entered: the earliest transition among the worst checks or, if all pass, the
   * latest. 0 if unknown.
   */
  readonly LastTransition: number;
}

type Counted = Pick<HealthCheck, "Status" | "LastTransition">;

export function* countChecks(checks: Iterable<Counted>): SlicedWork<CheckCounts> {
  const counts = [0, 0, 0];
  const firstMs = [0, 0, 0];
  let lastMs = 0;
  let count = 0;
  for (const { Status, LastTransition: ms } of checks) {
    if ((count += 1) % stepsPerYield === 0) yield;
    const at = (statuses as readonly string[]).indexOf(Status);
    if (at < 0) continue;
    counts[at] = (counts[at] ?? 0) + 1;
    const first = firstMs[at] ?? 0;
    if (ms !== 0 && (first === 0 || ms < first)) firstMs[at] = ms;
    lastMs = Math.max(lastMs, ms);
  }
  const [ChecksPassing = 0, ChecksWarning = 0, ChecksCritical = 0] = counts;
  const worst = ChecksCritical > 0 ? 2 : ChecksWarning > 0 ? 1 : 0;
  const LastTransition = worst === 0 ? lastMs : (firstMs[worst] ?? 0);
  return { ChecksPassing, ChecksWarning, ChecksCritical, LastTransition };
}

/** The worst state of some checks; "passing" for none. */
export function worstStatus(checks: readonly Pick<HealthCheck, "Status">[]): (typeof statuses)[number] {
  if (checks.some(({ Status }) => Status === "critical")) return "critical";
  return checks.some(({ Status }) => Status === "warning") ? "warning" : "passing";
}
