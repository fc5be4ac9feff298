/** Recent status changes of services and nodes, and changes of keys. */
import type { ActivityEvent } from "../../../client/watch/activity.ts";
import { worstOf, type HealthStatus } from "./health.ts";
import { compareNames } from "../names.ts";
import type { HealthIssue, Facts } from "./health-issues.ts";

/** A status transition. */
export interface StateChange {
  readonly kind: "service" | "node";
  readonly name: string;
  readonly health: HealthStatus;
  readonly atMs: number;
}

interface Row {
  readonly ChecksCritical: number;
  readonly ChecksWarning: number;
  readonly ChecksPassing: number;
  readonly LastTransition: number | undefined;
}

/**
 * Returns the newest transitions; empty if the agent reports no times. Omits failures caused by another failure, as
 * `healthIssuesOf` does.
 */
export function latestChanges(
  { services, nodes }: Facts,
  issues: readonly HealthIssue[],
  countMax: number,
): readonly StateChange[] {
  const unhealthy = new Map(issues.map((issue) => [`${issue.kind} ${issue.name}`, issue]));
  const changeOf = (kind: StateChange["kind"], name: string, row: Row): readonly StateChange[] => {
    const issue = unhealthy.get(`${kind} ${name}`);
    const health =
      issue?.health ??
      worstOf({ critical: row.ChecksCritical, warning: row.ChecksWarning, passing: row.ChecksPassing });
    const atMs = issue?.sinceMs ?? row.LastTransition;
    const isConsequence = issue === undefined && health !== "passing" && health !== "unknown";
    return atMs === undefined || isConsequence ? [] : [{ kind, name, health, atMs }];
  };
  return [
    ...services
      .filter(({ Kind }) => Kind !== "connect-proxy")
      .flatMap((row) => changeOf("service", row.Name, row)),
    ...nodes.flatMap((row) => changeOf("node", row.Node, row)),
  ]
    .toSorted((one, other) => other.atMs - one.atMs || compareNames(one.name, other.name))
    .slice(0, countMax);
}

/** The last write to a key. */
export interface KeyChange {
  readonly kind: "key";
  readonly name: string;
  readonly operation: string;
  readonly atMs: number;
}

/**
 * Merges status changes with each key's newest event. Keys get at most half of the rows while status changes need the
 * others, so that an import hides no failure.
 */
export function withKeyChanges(
  states: readonly StateChange[],
  events: readonly Pick<ActivityEvent, "Name" | "Operation" | "Time">[],
  countMax: number,
): readonly (StateChange | KeyChange)[] {
  const keys = new Map<string, KeyChange>();
  for (const { Name: name, Operation: operation, Time: atMs } of events) {
    if (atMs !== undefined && !keys.has(name)) keys.set(name, { kind: "key", name, operation, atMs });
  }
  return [...states, ...[...keys.values()].slice(0, Math.max(countMax / 2, countMax - states.length))]
    .toSorted((one, other) => other.atMs - one.atMs)
    .slice(0, countMax);
}
