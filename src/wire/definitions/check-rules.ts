/** Validates check definitions, with Consul's messages and in its order. */
import { dampingProblem } from "./check-damping.ts";
import { isAlias, needsInterval } from "./check-kinds.ts";
import type { CheckType } from "./check.ts";

export const checkStatuses: readonly string[] = ["passing", "warning", "critical"];

/** Returns the first validation error, or `undefined`. */
export function checkProblem(check: CheckType): string | undefined {
  const polled = needsInterval(check);
  if (check.Interval > 0 && check.TTL > 0) return "Interval and TTL cannot both be specified";
  if (polled && check.Interval <= 0) {
    return "Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService checks";
  }
  if (polled && isAlias(check)) return "Interval cannot be set for Alias checks";
  if (isAlias(check) && check.TTL > 0) return "TTL must be not be set for Alias checks";
  if (!polled && !isAlias(check) && check.TTL <= 0) {
    const missing = "; a check with Interval needs one of Args, HTTP, H2PING, TCP, UDP, GRPC or OSService";
    return `TTL must be > 0 for TTL checks${check.Interval > 0 ? missing : ""}`;
  }
  if (check.OutputMaxSize < 0) return "MaxOutputMaxSize must be positive";
  if (check.FailuresBeforeWarning > check.FailuresBeforeCritical) {
    return "FailuresBeforeWarning can't be higher than FailuresBeforeCritical";
  }
  return check.Damping === null ? undefined : dampingProblem(check.Damping);
}
