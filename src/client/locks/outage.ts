import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { ProconsulError } from "../../lib/errors.ts";

/** Reports whether the servers refused a request because its session has ended. Consul's routes use status 500. */
export function isInvalidSession(error: unknown): boolean {
  return error instanceof ProconsulError && hasCode(error, codes.invalidSession);
}
