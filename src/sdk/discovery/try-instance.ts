/** Sends a request to one instance, and reports how far it got. */
import { clock } from "../runtime.ts";
import { fetchFailureOf, type FetchFailure } from "./fetch-failure.ts";
import { canFollowRedirect, followRedirect } from "./redirect.ts";

export type Outcome =
  | { readonly kind: "response"; readonly response: Response }
  /** `hasResponded`: the instance sent a redirect, whose target failed. */
  | { readonly kind: FetchFailure | "timeout"; readonly cause: unknown; readonly hasResponded: boolean };

interface TryPolicy {
  readonly isRepeatable: boolean;
  /** Limits the time until the response's head. */
  readonly tryTimeoutMs: number | undefined;
}

/** Rejects with the reason of the caller's signal, or with an error that is not the network's. */
export async function tryInstance(url: string, given: RequestInit, policy: TryPolicy): Promise<Outcome> {
  const { isRepeatable, tryTimeoutMs } = policy;
  const init = { ...given };
  const timeout = new AbortController();
  // Only the timer ends with this function. The caller's signal still aborts the body.
  using timer = tryTimeoutMs === undefined ? undefined : clock.after(tryTimeoutMs, () => timeout.abort());
  if (timer !== undefined)
    init.signal = given.signal ? combine(given.signal, timeout.signal) : timeout.signal;
  const mayRedirectWrite = !isRepeatable && (init.redirect ?? "follow") === "follow";
  const followsHere = mayRedirectWrite && canFollowRedirect(init);
  let hasResponded = false;
  try {
    const first = await fetch(url, followsHere ? { ...init, redirect: "manual" } : init);
    hasResponded = true;
    return { kind: "response", response: followsHere ? await followRedirect(first, url, init) : first };
  } catch (cause) {
    given.signal?.throwIfAborted();
    if (timeout.signal.aborted) return { kind: "timeout", cause, hasResponded };
    const kind = fetchFailureOf(cause);
    if (kind === undefined) throw cause;
    const mayBeRedirected = followsHere ? hasResponded : mayRedirectWrite;
    return { kind: mayBeRedirected ? "broken" : kind, cause, hasResponded };
  }
}

function combine(caller: AbortSignal, timeout: AbortSignal): AbortSignal {
  // Node 20 collects an `AbortSignal.timeout` without listeners, even if another signal depends on it.
  caller.addEventListener("abort", retainSignal, { once: true });
  return AbortSignal.any([caller, timeout]);
}

/** One function for all requests, so that a shared signal gets one listener. */
function retainSignal(): void {}
