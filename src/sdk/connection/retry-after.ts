import { StatusError } from "../../client/http/errors.ts";
import { parseRetryAfterMs } from "../../lib/retry-after.ts";
import { clock } from "../runtime.ts";

/** Returns the delay that a response asks for, or 0. */
export function retryAfterMs(error: unknown): number {
  return error instanceof StatusError ? parseRetryAfterMs(error.retryAfter ?? "", clock.wallMs()) : 0;
}
