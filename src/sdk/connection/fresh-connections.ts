import { once } from "../../lib/once.ts";

interface DenoClient {
  close(): void;
}

interface Runtimes {
  readonly Bun?: unknown;
  readonly Deno?: {
    readonly version?: { readonly deno: string };
    createHttpClient?(options: { readonly poolMaxIdlePerHost: number }): DenoClient;
  };
}

/** Deno 2.8 resends a request even on a new connection. */
const denoMin = "2.9.6";

export function denoWarning(version: string = denoMin): string | undefined {
  if (version.localeCompare(denoMin, "en", { numeric: true }) >= 0) return undefined;
  return `proconsul-client: Deno ${version} can send a write twice if its connection breaks. Use Deno ${denoMin} or newer.`;
}

const warnOfOldDeno = once(() => {
  const warning = denoWarning((globalThis as Runtimes).Deno?.version?.deno);
  if (warning !== undefined) console.warn(warning);
});

/**
 * Keeps `fetch` from resending a write. If a reused connection breaks, Bun sends a PUT or DELETE again, and Deno any
 * request. Node never does, so it keeps its connections.
 */
export class FreshConnections {
  #denoClient: DenoClient | undefined;

  /** Returns options with which the request opens its own connection. A Deno `client` of the caller is kept. */
  apply(init: RequestInit, isCustomFetch = false): RequestInit {
    const runtimes = globalThis as Runtimes;
    if (runtimes.Deno !== undefined) warnOfOldDeno();
    // A custom `fetch` may bring its own Deno client, such as one for a proxy.
    if (runtimes.Bun !== undefined || isCustomFetch) return { ...init, keepalive: false };
    this.#denoClient ??= runtimes.Deno?.createHttpClient?.({ poolMaxIdlePerHost: 0 });
    const defaults: object = this.#denoClient === undefined ? {} : { client: this.#denoClient };
    return { ...defaults, ...init };
  }

  /** Leaves the requests in flight alone. */
  close(): void {
    this.#denoClient?.close();
    this.#denoClient = undefined;
  }
}
