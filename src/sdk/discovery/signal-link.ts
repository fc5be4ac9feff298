/** Passes the caller's abort to a request and its response body, and leaves nothing on a long-lived signal. */
import { callerSignal, hostProcess } from "../runtime.ts";

interface SignalLink {
  readonly signal: AbortSignal;
  /** Ends the link once nobody can read the response's body. */
  release(response: Response | undefined): void;
}

export class SignalLinks {
  /** A signal has one listener while it has followers. That listener also keeps `#bodies` from being collected. */
  readonly #followers = new WeakMap<AbortSignal, Set<AbortController>>();
  #bodies: FinalizationRegistry<() => void> | undefined;

  link(caller: AbortSignal, own: AbortController): SignalLink {
    // Node's `AbortSignal.any` leaves a record of each call on the caller's signal.
    const isNode = hostProcess?.pid !== undefined && !("Bun" in globalThis) && !("Deno" in globalThis);
    if (!isNode) {
      caller.addEventListener("abort", retainSignal, { once: true });
      return { signal: AbortSignal.any([caller, own.signal]), release: () => {} };
    }
    const followers = this.#followers.getOrInsertComputed(caller, () => new Set());
    if (followers.size === 0) callerSignal({ signal: caller }).addEventListener("abort", this.#forward);
    followers.add(own);
    const unlink = (): void => {
      followers.delete(own);
      if (followers.size === 0) caller.removeEventListener("abort", this.#forward);
    };
    return {
      signal: own.signal,
      release: (response) => {
        const body: unknown = response?.body;
        if (typeof body !== "object" || body === null) unlink();
        else (this.#bodies ??= new FinalizationRegistry(run)).register(body, unlink);
      },
    };
  }

  readonly #forward = ({ target }: Event): void => {
    const caller = target as AbortSignal;
    for (const follower of this.#followers.get(caller) ?? []) follower.abort(caller.reason);
  };
}

function run(cleanup: () => void): void {
  cleanup();
}

/** Keeps an `AbortSignal.timeout` from being collected. One function, so that a shared signal gets one listener. */
function retainSignal(): void {}
