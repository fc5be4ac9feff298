/**
 * Limits the xDS streams of this server to its share of all proxies, and drains the excess when the share shrinks.
 *
 * Without draining, a new server would get no proxies, since they never reconnect on their own. Source: Consul's
 * agent/consul/xdscapacity and agent/grpc-external/limiter.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { FullServerError, type XdsStreamSlot, type XdsStreamLimiter } from "../../mesh/xds-stream-limiter.ts";
import type { RootContext } from "../context.ts";
import { countUsage } from "../endpoints/operator.ts";
import type { Scope } from "../../state/store/scope.ts";

export interface ProxyShareDeps {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly log: Log;
  random(limit: number): number;
  /** Proxies in the catalog. Called every ten seconds, and while this server is full. */
  proxies(): number;
  /** Number of servers available to proxies; 0 if unknown. */
  servers(): number;
}

/** Headroom above the even share, so that small imbalances drain nothing. */
const spareShare = 0.1;
const reviewMs = 10_000;

export class ProxyShare implements XdsStreamLimiter, Disposable {
  readonly #deps: ProxyShareDeps;
  readonly #taken = new Set<AbortController>();
  /** `undefined`: no limit is known yet. */
  #max: number | undefined;
  #loggedMax: number | undefined;
  #timer: Disposable;

  constructor(deps: ProxyShareDeps) {
    this.#deps = deps;
    this.#timer = deps.clock.after(reviewMs, () => this.#rebalance());
  }

  take(): XdsStreamSlot {
    // Recompute the limit first, since newly registered proxies raise it.
    if (this.#taken.size >= (this.#max ?? 0)) this.#updateLimit();
    if (this.#taken.size >= (this.#max ?? Infinity)) {
      this.#logFull();
      throw new FullServerError();
    }
    const ending = new AbortController();
    this.#taken.add(ending);
    return { lost: ending.signal, [Symbol.dispose]: () => void this.#taken.delete(ending) };
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }

  /** Logs once per limit, since proxies that know only this server keep retrying. */
  #logFull(): void {
    if (this.#loggedMax === this.#max) return;
    this.#loggedMax = this.#max;
    const text =
      "this server has reached its limit of agentless proxies: further ones must connect to other servers";
    this.#deps.log.info(text, { share: this.#max });
  }

  /** Drains one stream if over the limit, so that the other servers take them over gradually. */
  #rebalance(): void {
    const { clock, metrics, random } = this.#deps;
    const proxies = this.#updateLimit();
    const excess = this.#taken.size - (this.#max ?? Infinity);
    if (excess > 0) {
      const ending = [...this.#taken][random(this.#taken.size)];
      if (ending !== undefined) this.#taken.delete(ending);
      ending?.abort(new FullServerError());
      metrics.count("xds.server.streamDrained");
    }
    const delayMs = excess > 1 ? 1_000 / drainedPerSecond(proxies) : reviewMs;
    this.#timer = clock.after(delayMs, () => this.#rebalance());
  }

  /** Recomputes the limit and returns the number of proxies. */
  #updateLimit(): number {
    const { metrics, proxies, servers } = this.#deps;
    const all = proxies();
    const among = servers();
    if (all === 0 || among === 0) return all;
    const max = Math.ceil((all / among) * (1 + spareShare));
    metrics.gauge("xds.server.idealStreamsMax", max);
    this.#max = max;
    return all;
  }
}

/** Creates the limiter for a server. `servers` counts the servers that its clients see. */
export function shareOf({ store, ...context }: RootContext, servers: () => number): ProxyShare {
  return new ProxyShare({ ...context, proxies: () => countProxies(store), servers });
}

function countProxies(scope: Scope): number {
  const { "connect-native": _, ...kinds } = countUsage(scope).ConnectServiceInstances ?? {};
  return Object.values(kinds).reduce((sum, count) => sum + count, 0);
}

/** One per second, plus one for each 256 proxies above 512, up to 10. */
function drainedPerSecond(proxies: number): number {
  return Math.min(10, Math.max(1, Math.floor((proxies - 256) / 256)));
}
