/**
 * Global RPC rate limits, separate for reads and writes and shared by all callers.
 *
 * As in Consul, they apply to network requests and to those of the server's own agent.
 *
 * Source: Consul's agent/consul/rate. Clients match on the error messages.
 */
import * as codes from "../domain/errors/codes.ts";
import type { Clock } from "../lib/clock.ts";
import { ProconsulError } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import type { RpcService } from "../rpc/service.ts";
import { TokenBucket } from "../lib/async/token-bucket.ts";
import { onlyWhile, retainOrCall } from "../wire/rpc/retained.ts";
import type { AdmitRequest } from "../wire/rpc/method.ts";

/** A request exceeded a rate limit. Another server may serve it, unless it needs the leader. */
export class RateLimitedError extends ProconsulError {
  readonly code = "rate-limited";
}

export interface RequestLimits {
  /** `permissive` reports requests over the limit but still serves them. */
  readonly mode: "disabled" | "permissive" | "enforcing";
  /** Requests per second; `undefined` is unlimited. */
  readonly readRate: number | undefined;
  readonly writeRate: number | undefined;
}

/** Burst size, in seconds' worth of requests. */
const burstSeconds = 10;

export interface LimiterDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  isLeader(): boolean;
}

export class RequestLimiter {
  readonly #deps: LimiterDeps;
  readonly #buckets: Readonly<Record<"read" | "write", TokenBucket>>;
  #mode: RequestLimits["mode"];

  constructor(deps: LimiterDeps, limits: RequestLimits) {
    this.#deps = deps;
    this.#mode = limits.mode;
    this.#buckets = {
      read: new TokenBucket(bucketOptions(limits.readRate)),
      write: new TokenBucket(bucketOptions(limits.writeRate)),
    };
  }

  get isOn(): boolean {
    return this.#mode !== "disabled";
  }

  configure(limits: RequestLimits): void {
    this.#mode = limits.mode;
    this.#buckets.read.configure(bucketOptions(limits.readRate));
    this.#buckets.write.configure(bucketOptions(limits.writeRate));
  }

  /** Counts a request. Throws `RateLimitedError` if it must be rejected. */
  readonly admit: AdmitRequest = ({ name: method, rateClass }) => {
    if (!this.isOn) return;
    if (rateClass === "exempt" || this.#buckets[rateClass].take(this.#deps.clock.monotonicMs())) return;
    const { log, metrics } = this.#deps;
    const type = `global/${rateClass}`;
    log.debug("RPC exceeded allowed rate limit", {
      rpc: method,
      limit_type: type,
      limit_enforced: this.#mode === "enforcing",
    });
    metrics.count("rpc.rate_limit.exceeded", 1, [
      { name: "limit_type", value: type },
      { name: "op", value: method },
      { name: "mode", value: this.#mode },
    ]);
    if (this.#mode !== "enforcing") return;
    const isLeadersWork = rateClass === "write" && this.#deps.isLeader();
    throw new RateLimitedError(isLeadersWork ? codes.tryLater.text : codes.tryOtherServer.text);
  };
}

/** Wraps a service with rate limiting. While limits are on, the fast paths decline, so that `call` counts all. */
export function limitedService(service: RpcService, limiter: RequestLimiter): RpcService {
  const isUnlimited = (): boolean => !limiter.isOn;
  const admitted: RpcService["call"] = async (method, request, signal) => {
    limiter.admit(method);
    return service.call(method, request, signal);
  };
  return {
    methodNamed: (name) => service.methodNamed(name),
    methodAt: (path) => service.methodAt(path),
    hasService: (name) => service.hasService(name),
    call: (method, request, signal) =>
      limiter.isOn ? admitted(method, request, signal) : service.call(method, request, signal),
    // A limit must count each read.
    retain: async (method, request, signal) => {
      if (limiter.isOn) return { reply: await admitted(method, request, signal), dependency: undefined };
      const { reply, dependency } = await retainOrCall(service, { method, request }, signal);
      return { reply, dependency: onlyWhile(dependency, isUnlimited) };
    },
  };
}

function bucketOptions(rate: number | undefined): { rate: number | undefined; burst: number } {
  return { rate, burst: Math.floor(rate ?? 0) * burstSeconds };
}
