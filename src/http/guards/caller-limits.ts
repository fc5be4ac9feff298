/**
 * HTTP rate limits per client address and per token. They complement the servers' limits, which count all clients
 * together.
 *
 * Operator and status endpoints are exempt, so that operators can reach an overloaded cluster.
 */
import type { Clock } from "../../lib/clock.ts";
import { KeyedBuckets } from "../../lib/async/keyed-buckets.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { isApiPath } from "../api-path.ts";
import type { App } from "../app.ts";
import { plainResponse } from "../respond.ts";
import { requestToken } from "../request-token.ts";
import { forbidRepeat } from "../retained-responses.ts";
import type { HttpRequest } from "../types.ts";

/** Requests per second; `undefined`: no limit. */
export interface CallerRates {
  readonly perClient: number | undefined;
  readonly perToken: number | undefined;
}

const exempt = /^\/v1\/(?:operator|status)\//u;
const tooOften = "Too many requests from this client, please slow down";

export class CallerLimits {
  readonly #deps: { readonly clock: Clock; readonly metrics: Metrics };
  readonly #clients: KeyedBuckets;
  readonly #tokens: KeyedBuckets;

  constructor(deps: { readonly clock: Clock; readonly metrics: Metrics }, rates: CallerRates) {
    this.#deps = deps;
    this.#clients = new KeyedBuckets(rates.perClient);
    this.#tokens = new KeyedBuckets(rates.perToken);
  }

  configure({ perClient, perToken }: CallerRates): void {
    this.#clients.configure(perClient);
    this.#tokens.configure(perToken);
  }

  /** Wraps an app to reject requests over the limit with 429. */
  guard(app: App): App {
    return (request) => {
      if (!this.#clients.isOn && !this.#tokens.isOn) return app(request);
      forbidRepeat(request);
      if (this.#admits(request)) return app(request);
      this.#deps.metrics.count("http.refused", 1, [{ name: "reason", value: "rate" }]);
      return plainResponse(429, tooOften, { "Retry-After": "1" });
    };
  }

  /** Unix socket clients skip the per-address limit. Requests without a token skip the per-token limit. */
  #admits(request: HttpRequest): boolean {
    const { path, remoteAddress } = request;
    if (!isApiPath(path) || exempt.test(path)) return true;
    const nowMs = this.#deps.clock.monotonicMs();
    if (remoteAddress !== "" && !this.#clients.take(remoteAddress, nowMs)) return false;
    if (!this.#tokens.isOn) return true;
    const token = requestToken(request);
    return token === "" || this.#tokens.take(token, nowMs);
  }
}
