interface DenoClient {
  close(): void;
}

interface Runtimes {
  readonly Bun?: unknown;
  readonly Deno?: { createHttpClient?(options: { readonly poolMaxIdlePerHost: number }): DenoClient };
}

/**
 * Keeps `fetch` from resending a write. If a reused connection breaks, Bun sends a PUT or DELETE again, and Deno any
 * request. Node never does, so it keeps its connections.
 */
export class FreshConnections {
  #denoClient: DenoClient | undefined;

  /** Returns options with which the request opens its own connection. A Deno `client` of the caller is kept. */
  apply(init: RequestInit): RequestInit {
    const runtimes = globalThis as Runtimes;
    if (runtimes.Bun !== undefined) return { ...init, keepalive: false };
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
