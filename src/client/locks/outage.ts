import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { isTransient, problemOf } from "../http/problem.ts";

/** Reports whether an error, or one that it wraps, may pass: the agent is unreachable or the servers have no leader. */
export function isOutage(error: unknown): error is ProconsulError {
  if (!(error instanceof ProconsulError)) return false;
  const problem = problemOf(error);
  return problem === undefined ? isOutage(error.cause) : isTransient(problem);
}

/** Reports whether the servers refused a request because its session has ended. Consul's routes use status 500. */
export function isInvalidSession(error: unknown): boolean {
  return error instanceof ProconsulError && hasCode(error, codes.invalidSession);
}
