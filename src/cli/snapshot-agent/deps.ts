/** Dependencies that the parts of the snapshot agent share. */
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Target } from "./backup.ts";
import type { SnapshotAgentConfig } from "./config.ts";
import type { Login } from "./login.ts";

export interface AgentDeps {
  readonly config: SnapshotAgentConfig;
  readonly clock: Clock;
  readonly log: Log;
  readonly login: Login;
  readonly targets: readonly Target[];
  /** Aborts at an interrupt. */
  readonly stop: AbortSignal;
  /** Restores a state into an empty state store. Throws `DecodeError`. */
  readonly load: (state: Uint8Array) => unknown;
}

/** Timeout of a request that does not block. */
export const requestMsMax = 30_000;

/** Returns a `ProconsulError` instead of rejecting with it. */
export function attempt<Value>(work: Promise<Value>): Promise<Value | ProconsulError> {
  return work.catch((error: unknown) => {
    if (error instanceof ProconsulError) return error;
    throw error;
  });
}
