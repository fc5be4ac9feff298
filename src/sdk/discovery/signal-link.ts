/** Passes the caller's abort to a request and its response body, and leaves nothing on a long-lived signal. */
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { hostProcess } from "../runtime.ts";

interface SignalLink {
  readonly signal: AbortSignal;
  /** Ends the link once nobody can read the response's body. */
  release(response: Response | undefined): void;
}

/** Shared by all clients, so that a signal gets one listener. */
const followers = new WeakMap<AbortSignal, Set<AbortController>>();
let bodies: FinalizationRegistry<() => void> | undefined;

export function linkSignal(caller: AbortSignal, own: AbortController): SignalLink {
  // Only Node's `AbortSignal.any` leaks. It also lets an `AbortSignal.timeout` be collected before it fires.
  const isNode = hostProcess?.pid !== undefined && !("Bun" in globalThis) && !("Deno" in globalThis);
  const linked = getOrCreate(followers, caller, () => listen(caller));
  if (!isNode) return { signal: AbortSignal.any([caller, own.signal]), release: () => {} };
  linked.add(own);
  const unlink = (): void => void linked.delete(own);
  return {
    signal: own.signal,
    release: (response) => {
      const body: unknown = response?.body;
      if (typeof body !== "object" || body === null) unlink();
      else (bodies ??= new FinalizationRegistry(run)).register(body, unlink);
    },
  };
}

function run(cleanup: () => void): void {
  cleanup();
}

function listen(caller: AbortSignal): Set<AbortController> {
  const linked = new Set<AbortController>();
  const forward = (): void => {
    for (const controller of linked) controller.abort(caller.reason);
  };
  caller.addEventListener("abort", forward, { once: true });
  return linked;
}
