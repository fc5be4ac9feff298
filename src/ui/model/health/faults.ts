/** Groups failing checks by reason, across instances. */
import type { Check } from "../../../client/catalog/rows.ts";
import { compareStatuses, healthOfCheck, isPlanned, type HealthStatus } from "./health.ts";
import { failureOf, summarizeOutput, sameReasonKey, targetOf, type Failure } from "./reason.ts";

/** One failure reason and its extent. */
export interface Fault {
  /** Grouping key, equal for the same reason on any instance. */
  readonly key: string;
  readonly health: HealthStatus;
  readonly failure: Failure;
  /** One-line summary; "" if the check has no output. */
  readonly gist: string;
  /** Address that the checks probe; "" if it differs between them or is unknown. */
  readonly target: string;
  /** Names of the failing checks. */
  readonly names: readonly string[];
  /** Number of affected instances or nodes. */
  readonly count: number;
  /** Start of the earliest failure; undefined if the agent does not report it. */
  readonly sinceMs: number | undefined;
}

/** Returns a key for the instance or node that owns a check. */
export function checkOwnerKey({ Node, ServiceID }: Pick<Check, "Node" | "ServiceID">): string {
  return `${Node}\u0000${ServiceID}`;
}

/** Returns the earliest defined time, if any. */
export function earliest(times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : known.reduce((one, other) => Math.min(one, other));
}

/** Groups non-passing checks with equivalent output. Sorts by severity, then by the number of affected instances. */
export function groupFaults(checks: readonly Check[]): readonly Fault[] {
  const groups = Map.groupBy(
    checks.filter((check) => healthOfCheck(check) !== "passing"),
    keyOf,
  );
  return [...groups]
    .map(([key, members]) => toFault(key, members))
    .toSorted((one, other) => compareStatuses(one.health, other.health) || other.count - one.count);
}

/** Checks without output are grouped by name. */
function keyOf(check: Check): string {
  const key = sameReasonKey(checkOutput(check));
  return `${healthOfCheck(check)} ${key === "" ? `\u0000${check.Name}` : key}`;
}

/** Returns a check's output. Maintenance checks carry their reason in `Notes`. */
export function checkOutput(check: Check): string {
  return check.Output === "" && isPlanned(healthOfCheck(check)) ? check.Notes : check.Output;
}

/** Classifies a check's failure. A TTL check without output has not expired: it is new, or was failed by hand. */
export function failureOfCheck(check: Check): Failure {
  return failureOf(check.Output);
}

function toFault(key: string, checks: readonly Check[]): Fault {
  const [first] = checks;
  const output = first === undefined ? "" : checkOutput(first);
  return {
    key,
    health: first === undefined ? "unknown" : healthOfCheck(first),
    failure: first === undefined ? "other" : failureOfCheck(first),
    gist: summarizeOutput(output),
    target: common(checks.map(({ Output }) => targetOf(Output))),
    names: [...new Set(checks.map(({ Name }) => Name))].toSorted(),
    count: new Set(checks.map(checkOwnerKey)).size,
    sinceMs: earliest(checks.map(({ LastTransition }) => LastTransition)),
  };
}

/** Returns the common value, or "" if the values differ. */
function common(texts: readonly string[]): string {
  const [first = ""] = texts;
  return texts.every((text) => text === first) ? first : "";
}

/** Merges the faults of several services that fail for the same reason. */
export function mergeFaults(faults: readonly Fault[]): readonly Fault[] {
  const [first] = faults;
  if (first === undefined) return [];
  return [
    {
      ...first,
      target: common(faults.map(({ target }) => target)),
      names: [...new Set(faults.flatMap(({ names }) => names))].toSorted(),
      count: faults.reduce((sum, { count }) => sum + count, 0),
      sinceMs: earliest(faults.map(({ sinceMs }) => sinceMs)),
    },
  ];
}
