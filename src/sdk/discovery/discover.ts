/** Follows the healthy instances of a service and balances over them. */
import { pause, pauseOrChange } from "../../lib/async/pause.ts";
import { FreshConnections } from "../connection/fresh-connections.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { instancesCall, toInstances } from "../instances.ts";
import type { CallOptions } from "../options.ts";
import type { DiscoverOptions, Discovery, FailoverOptions, Instance } from "../service-types.ts";
import { clock, notify } from "../runtime.ts";
import { waitForAgent } from "../wait-for-agent.ts";
import { Balancer } from "./balancer.ts";
import { failoverOptions, fetchWithFailover } from "./failover.ts";
import { toPlainInit } from "./request-init.ts";
import { SignalLinks } from "./signal-link.ts";

/** Delay after an error that ends a watch, such as a denied token. */
const restartMs = 5_000;

export async function discover(
  exchange: Exchange,
  name: string,
  options: DiscoverOptions,
): Promise<Discovery> {
  const failover = failoverOptions(options);
  using scope = exchange.lifetime.scope({ stage: "work" }, options);
  const { value } = await waitForAgent(exchange, { ...options, signal: scope.signal }, (limits) =>
    exchange.request(instancesCall(name, options), { ...options, ...limits }),
  );
  return new ServiceDiscovery({ exchange, name, options, failover }, toInstances(value, options, exchange));
}

interface Source {
  readonly exchange: Exchange;
  readonly name: string;
  readonly options: DiscoverOptions;
  readonly failover: FailoverOptions;
}

class ServiceDiscovery implements Discovery {
  readonly #source: Source;
  readonly #balancer = new Balancer();
  readonly #connections = new FreshConnections();
  readonly #signals = new SignalLinks();
  readonly #tracking: Disposable;
  readonly #closed = new AbortController();
  readonly #waiters = new Set<() => void>();

  constructor(source: Source, instances: readonly Instance[]) {
    this.#source = source;
    this.#tracking = source.exchange.lifetime.add({ stage: "work", stop: this.close });
    this.#balancer.update(instances, clock.monotonicMs());
    const { signal } = source.options;
    signal?.addEventListener("abort", this.close);
    if (signal?.aborted === true) this.close();
    void this.#follow();
  }

  get instances(): readonly Instance[] {
    return this.#balancer.instances;
  }

  readonly pick = (): Instance => {
    const instance = this.#balancer.pick(clock.monotonicMs());
    if (instance !== undefined) return instance;
    const { name, options } = this.#source;
    const selectors = (["tag", "port", "filter", "peer", "datacenter", "namespace"] as const)
      .filter((option) => options[option] !== undefined)
      .map((option) => `, ${option} ${String(options[option])}`);
    const message = `no healthy instance of ${name}${selectors.join("")}`;
    throw new ConsulError(message, { code: "NO_INSTANCES", retryable: true });
  };

  readonly wait = async (options: Pick<CallOptions, "signal" | "timeoutMs"> = {}): Promise<Instance> => {
    const { signal } = options;
    if (this.instances.length === 0 && !this.#closed.signal.aborted) {
      const delayMs = this.#source.exchange.timeoutMs(options);
      const subscribe = (wake: () => void): Disposable => {
        this.#waiters.add(wake);
        return { [Symbol.dispose]: () => this.#waiters.delete(wake) };
      };
      await pauseOrChange(subscribe, { clock, delayMs, signal });
    }
    signal?.throwIfAborted();
    return this.pick();
  };

  readonly fetch = async (path: string, init: RequestInit & FailoverOptions = {}): Promise<Response> => {
    // Anything else could change the URL's host.
    if (!path.startsWith("/")) throw new TypeError(`fetch: the path must start with a slash: ${path}`);
    const { name, failover } = this.#source;
    const options = failoverOptions(init, failover);
    const upstream = {
      name,
      balancer: this.#balancer,
      connections: this.#connections,
      signals: this.#signals,
      first: this.pick(),
    };
    return await fetchWithFailover(upstream, { path, init: toPlainInit(init) }, options);
  };

  readonly close = (): void => {
    this.#closed.abort();
    this.#tracking[Symbol.dispose]();
    this.#connections.close();
    this.#source.options.signal?.removeEventListener("abort", this.close);
    for (const wake of this.#waiters) wake();
  };

  [Symbol.dispose](): void {
    this.close();
  }

  async #follow(): Promise<void> {
    const { exchange, name, options } = this.#source;
    const { signal } = this.#closed;
    const onError = (error: ConsulError): void => notify(options.onError, error);
    while (!signal.aborted) {
      try {
        const changes = exchange.watch(instancesCall(name, options), { ...options, signal, onError });
        for await (const rows of changes) this.#update(toInstances(rows, options, exchange));
      } catch (error) {
        if (!(error instanceof ConsulError)) throw error;
        onError(error);
        await pause(exchange.loopClock, restartMs, signal);
      }
    }
  }

  #update(instances: readonly Instance[]): void {
    // The response also changes with the output of health checks.
    if (JSON.stringify(instances) === JSON.stringify(this.instances)) return;
    this.#balancer.update(instances, clock.monotonicMs());
    if (instances.length > 0) for (const wake of this.#waiters) wake();
    notify(this.#source.options.onChange, instances);
  }
}
