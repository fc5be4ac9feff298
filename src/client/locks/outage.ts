import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { isOutageResponse } from "../../domain/errors/transience.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { StatusError, TransportError } from "../http/errors.ts";

/** Like `isTransientError`, but false for an unknown status 500, such as that for a misspelled datacenter. */
export function isOutage(error: unknown): boolean {
  if (error instanceof StatusError) return error.status === 429 || isOutageResponse(error.status, error.body);
  return error instanceof TransportError || (error instanceof ProconsulError && isOutage(error.cause));
}

/** Reports whether the servers refused a request because its session has ended. Consul's routes use status 500. */
export function isInvalidSession(error: unknown): boolean {
  return error instanceof ProconsulError && hasCode(error, codes.invalidSession);
}
