/** Reads a load report for `top` and `debug`, which must not hang on a frozen agent. */
import { TransportError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { RequestTimeout } from "../../../client/http/request-timeout.ts";
import { readLoad, type LoadReport, type LoadSelector } from "../../../client/load/load.ts";
import { excludingLookups } from "../../../lib/async/lookups.ts";
import type { BaseClock } from "../../../lib/clock.ts";

/** Well above the time for which an agent waits for a server. */
const timeoutMs = 15_000;

export interface LoadDeps {
  readonly client: HttpClient;
  readonly clock: BaseClock;
}

/** Rejects with a `TransportError` after the timeout, or when `stop` aborts. */
export async function fetchLoad(
  { client, clock }: LoadDeps,
  selector: LoadSelector,
  stop: AbortSignal = new AbortController().signal,
): Promise<LoadReport> {
  using timeout = new RequestTimeout(excludingLookups(clock, client.lookupMs), stop, timeoutMs);
  try {
    return (await readLoad(client, selector, { signal: timeout.signal })).value;
  } catch (error) {
    if (!timeout.signal.aborted) throw error;
    throw new TransportError(
      stop.aborted ? "interrupted" : `the agent did not answer within ${timeoutMs / 1_000}s`,
    );
  }
}

/** Reports whether the agent, or each of the servers, is Consul. */
export function isUnsupported(error: unknown): boolean {
  const kind = problemOf(error)?.kind;
  return kind === "absent" || kind === "missing";
}
