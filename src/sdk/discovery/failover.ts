/** Passes a failed request to the next instance, by the rules of nginx's `proxy_next_upstream`. */
import type { FreshConnections } from "../connection/fresh-connections.ts";
import { ConsulError } from "../errors.ts";
import { systemErrorOf } from "../failures.ts";
import { clock } from "../runtime.ts";
import type { FailoverOptions, Instance } from "../service-types.ts";
import type { Balancer } from "./balancer.ts";
import { discard, hasStreamedBody } from "./redirect.ts";
import type { SignalLinks } from "./signal-link.ts";
import { tryInstance, type Outcome } from "./try-instance.ts";

const safeMethods = ["GET", "HEAD", "OPTIONS"];
/** Applies without `maxTries`, so that a request that crashes instances does not reach them all. */
const deliveriesMax = 3;

interface Upstream {
  readonly name: string;
  readonly balancer: Balancer;
  readonly connections: FreshConnections;
  readonly signals: SignalLinks;
  readonly first: Instance;
}

/** Returns the options of a call, completed by `defaults`. Throws `TypeError` for an invalid one. */
export function failoverOptions(given: FailoverOptions, defaults: FailoverOptions = {}): FailoverOptions {
  const {
    tryTimeoutMs = defaults.tryTimeoutMs,
    maxTries = defaults.maxTries,
    retryMethods = defaults.retryMethods ?? [],
    retryStatuses = defaults.retryStatuses ?? [],
  } = given;
  if (tryTimeoutMs !== undefined && !(tryTimeoutMs > 0)) throw new TypeError("tryTimeoutMs must be positive");
  if (maxTries !== undefined && !(maxTries >= 1 && Math.floor(maxTries) === maxTries)) {
    throw new TypeError("maxTries must be a positive integer");
  }
  if (!isListOf(retryMethods, "string")) throw new TypeError('retryMethods must be a list such as ["PUT"]');
  if (!isListOf(retryStatuses, "number")) throw new TypeError("retryStatuses must be a list such as [503]");
  return { tryTimeoutMs, maxTries, retryMethods, retryStatuses };
}

function isListOf(list: unknown, type: "string" | "number"): boolean {
  return Array.isArray(list) && list.every((item) => typeof item === type);
}

/** Tries each instance at most once, and settles like the last try. */
export async function fetchWithFailover(
  { name, balancer, connections, signals, first }: Upstream,
  { path, init }: { readonly path: string; readonly init: RequestInit },
  { tryTimeoutMs, maxTries, retryMethods, retryStatuses = [] }: FailoverOptions,
): Promise<Response> {
  const isRepeatable = mayRepeat(init, retryMethods);
  // Even a failure to connect may have consumed a part of a stream.
  const triesMax = hasStreamedBody(init) ? 1 : (maxTries ?? balancer.instances.length);

  const tried = new Set<string>();
  let deliveryCount = 0;
  for (let { url } = first; ;) {
    tried.add(url);
    const sent = isRepeatable ? init : connections.apply(init);
    const outcome = await tryInstance(url + path, sent, { signals, isRepeatable, tryTimeoutMs });

    const nowMs = clock.monotonicMs();
    if (outcome.kind === "response" || outcome.hasResponded) balancer.outliers.recordResponse(url);
    else balancer.outliers.recordFailure(url, nowMs);
    if (outcome.kind === "response" && !retryStatuses.includes(outcome.response.status)) {
      return outcome.response;
    }

    if (outcome.kind === "timeout") init.signal?.throwIfAborted();
    if (outcome.kind !== "unsent") deliveryCount += 1;
    const isSafe = isRepeatable || deliveryCount === 0;
    const hasTries = tried.size < triesMax && deliveryCount < (maxTries ?? deliveriesMax);
    const next = isSafe && hasTries ? balancer.pick(nowMs, tried) : undefined;
    if (next === undefined) return settle(outcome, { name, tried, isSafe });

    if (outcome.kind === "response") discard(outcome.response);
    ({ url } = next);
  }
}

function mayRepeat(init: RequestInit, retryMethods: readonly string[] = []): boolean {
  const method = (init.method ?? "GET").toUpperCase();
  if (hasStreamedBody(init)) return false;
  return [...safeMethods, ...retryMethods].some((one) => one.toUpperCase() === method);
}

function settle(
  outcome: Outcome,
  {
    name,
    tried,
    isSafe,
  }: { readonly name: string; readonly tried: ReadonlySet<string>; readonly isSafe: boolean },
): Response {
  if (outcome.kind === "response") return outcome.response;
  const { kind, cause } = outcome;
  if (kind === "broken") throw cause;
  const code = kind === "timeout" ? "TIMEOUT" : (systemErrorOf(cause) ?? "NETWORK_ERROR");
  throw new ConsulError(`${name}: ${code} ${[...tried].join(", ")}`, { code, retryable: isSafe, cause });
}
