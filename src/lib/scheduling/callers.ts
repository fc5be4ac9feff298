/** The parts that the thread's queues and the memory budget have in common. */
import { ProconsulError } from "../errors.ts";

/** Callers with waiting work or held bytes. Further ones count as one caller. */
export const callersMax = 16_384;

/** Address of a query that clients share. Another server replaces it with this agent's host. */
export const sharedAddress = "shared";

/** Returns "" for this host. */
export function callerAddress(remote: string): string {
  return remote === "127.0.0.1" || remote === "::1" ? "" : remote;
}

/** Returns the key under which a bounded table holds the caller. */
export function boundedKey(table: ReadonlyMap<string, unknown>, caller: string): string {
  return table.size < callersMax || table.has(caller) ? caller : "";
}

/** Ends work whose caller has gone. */
export class AbandonedError extends ProconsulError {
  readonly code = "abandoned";
  constructor() {
    super("context canceled");
  }
}
