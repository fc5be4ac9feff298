/**
 * Declares which rows of the error table are transient. Agents report both outages and invalid input with status 500.
 *
 * A read is retried after a 500 unless its error is permanent, and a write only if it is an outage. These are lists
 * rather than fields of the rows, so that the UI need not bundle the whole table.
 */
import * as codes from "./codes.ts";
import { hasCode, isIndefinite } from "./match.ts";

const permanent = [codes.invalidFilter, codes.invalidQuery, codes.invalidSessionTtl];

const outages = [
  codes.noLeader,
  codes.notReady,
  codes.noServers,
  codes.dialFailed,
  codes.datacenterDown,
  codes.silentServer,
  codes.unknownOutcome,
  codes.streamClosed,
];

/** Reports whether the same request may get another response later. */
export function isTransientResponse(status: number, text: string): boolean {
  return status === 429 || (status >= 500 && !hasCode(text, ...permanent));
}

/** Reports whether a response is known to come from an election, a restart or a proxy. */
export function isOutageResponse(status: number, text: string): boolean {
  if (status !== 500) return status >= 502 && status <= 504;
  return isTransientResponse(status, text) && (hasCode(text, ...outages) || isIndefinite(text));
}
