/**
 * `auto_config`: a client presents an intro token to the servers and receives its configuration and certificate.
 *
 * This runs before the rest of the agent, which may not know its datacenter or gossip key yet. The response is
 * persisted in the data directory, so the token needs to be valid only once.
 */
import type { LoadedConfig } from "../../config/load.ts";
import type { AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { requestResponse, type AutoConfigDeps } from "./auto-config-exchange.ts";
import { loadResponse, storeResponse } from "./auto-config-file.ts";

/** The response with which a client has started. */
export interface Enrolment {
  readonly response: AutoConfigResponse;
  /** Loads the configuration that a start with `response` would have. Rejects with `ConfigError`. */
  readonly loadWith: (response: AutoConfigResponse) => Promise<LoadedConfig>;
}

/**
 * Returns the stored response, or else requests and stores one. Returns `undefined` if `signal` aborts first. Rejects
 * with a `ProconsulError` if a file is unusable.
 */
export async function getConfigured(
  deps: AutoConfigDeps,
  signal: AbortSignal,
): Promise<AutoConfigResponse | undefined> {
  const stored = await loadResponse(deps);
  if (signal.aborted) return undefined;
  if (stored !== undefined) return stored;

  const response = await requestResponse(deps, signal);
  if (response !== undefined) await storeResponse(deps.config, response);
  return response;
}
