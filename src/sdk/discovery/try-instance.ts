/** Sends a request to one instance, and reports how far it got. */
import { clock, isError } from "../runtime.ts";
import { isUnsent } from "../connection/unsent.ts";
import { canFollowRedirect, followRedirect } from "./redirect.ts";
import { isRequestFault, watchBody } from "./request-faults.ts";
import type { SignalLinks } from "./signal-link.ts";

export type Outcome =
  | { readonly kind: "response"; readonly response: Response }
  /** `broken`: the request may have arrived. `hasResponded`: the instance sent a redirect, whose target failed. */
  | {
      readonly kind: "unsent" | "broken" | "timeout";
      readonly cause: unknown;
      readonly hasResponded: boolean;
    };

interface TryPolicy {
  readonly signals: SignalLinks;
  readonly isRepeatable: boolean;
  /** Limits the time until the response's head. */
  readonly tryTimeoutMs: number | undefined;
}

/** Rejects if the request, its body or its signal caused the failure. A signal that times out gives `timeout`. */
export async function tryInstance(url: string, given: RequestInit, policy: TryPolicy): Promise<Outcome> {
  const { isRepeatable, tryTimeoutMs } = policy;
  if (given.signal?.aborted === true) given.signal.throwIfAborted();

  const body = { hasFailed: false };
  const init = watchBody(given, () => void (body.hasFailed = true));

  const timeout = new AbortController();
  // Only the timer ends with this function. The caller's signal still aborts the body.
  using timer = tryTimeoutMs === undefined ? undefined : clock.after(tryTimeoutMs, () => timeout.abort());
  const link = timer !== undefined && given.signal ? policy.signals.link(given.signal, timeout) : undefined;
  if (timer !== undefined) init.signal = link?.signal ?? timeout.signal;

  const mayRedirectWrite = !isRepeatable && (init.redirect ?? "follow") === "follow";
  const followsHere = mayRedirectWrite && canFollowRedirect(init);
  let hasResponded = false;
  let response: Response | undefined;

  try {
    const first = await fetch(url, followsHere ? { ...init, redirect: "manual" } : init);
    hasResponded = true;
    response = followsHere ? await followRedirect(first, url, init) : first;
    return { kind: "response", response };
  } catch (cause) {
    if (hasTimedOut(given, timeout)) return { kind: "timeout", cause, hasResponded };
    if (body.hasFailed || isRequestFault(cause, init)) throw cause;

    const mayBeRedirected = followsHere ? hasResponded : mayRedirectWrite;
    return { kind: failureKind(url, cause, mayBeRedirected), cause, hasResponded };
  } finally {
    link?.release(response);
  }
}

/** Throws if the caller has aborted for another reason than a timeout. */
function hasTimedOut(given: RequestInit, timeout: AbortController): boolean {
  const reason: unknown = given.signal?.reason;
  if (isError(reason) && reason.name === "TimeoutError") return true;
  given.signal?.throwIfAborted();
  return timeout.signal.aborted;
}

function failureKind(url: string, cause: unknown, mayBeRedirected: boolean): "unsent" | "broken" {
  // The error's code proves nothing: an invalid redirect has the same.
  if (!URL.canParse(url)) return "unsent";
  return !mayBeRedirected && isUnsent(cause) ? "unsent" : "broken";
}
