/** The parts that the thread's queues and the memory budget have in common. */
import { ProconsulError } from "../errors.ts";

/** Callers with waiting work or held bytes. Further ones count as one caller. */
export const callersMax = 16_384;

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
