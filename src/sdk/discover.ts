/** Follows the healthy instances of a service and balances over them. */
import { pause, pauseOrChange } from "../lib/async/pause.ts";
import { Balancer } from "./balancer.ts";
import { ConsulError } from "./errors.ts";
import type { Exchange } from "./exchange.ts";
import { systemErrorOf } from "./failures.ts";
import { instancesCall, toInstances } from "./instances.ts";
import type { CallOptions } from "./options.ts";
import type { DiscoverOptions, Discovery, Instance } from "./service-types.ts";
import { clock, notify } from "./runtime.ts";

/** Delay after an error that ends a watch, such as a denied token. */
const restartMs = 5_000;

export async function discover(
  exchange: Exchange,
  name: string,
  options: DiscoverOptions,
): Promise<Discovery> {
  const { value } = await exchange.request(instancesCall(name, options), options);
  return new ServiceDiscovery({ exchange, name, options }, toInstances(value, options));
}

interface Source {
  readonly exchange: Exchange;
  readonly name: string;
  readonly options: DiscoverOptions;
}

class ServiceDiscovery implements Discovery {
  readonly #source: Source;
  readonly #balancer = new Balancer();
  readonly #closed = new AbortController();
  readonly #waiters = new Set<() => void>();

  constructor(source: Source, instances: readonly Instance[]) {
    this.#source = source;
    this.#balancer.update(instances);
    const { signal } = source.options;
    signal?.addEventListener("abort", this.close);
    if (signal?.aborted === true) this.close();
    void this.#follow();
  }

  get instances(): readonly Instance[] {
    return this.#balancer.instances;
  }

  readonly pick = (): Instance => {
    const instance = this.#balancer.pick();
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

  readonly fetch = async (path: string, init: RequestInit = {}): Promise<Response> => {
    // Anything else could change the URL's host.
    if (!path.startsWith("/")) throw new TypeError(`fetch: the path must start with a slash: ${path}`);
    const isStream = typeof init.body === "object" && init.body !== null && isOneShot(init.body);
    const refused = new Set<string>();
    for (let instance = this.pick(); ;) {
      try {
        return await fetch(instance.url + path, init);
      } catch (cause) {
        // After any other error, the instance may have processed the request.
        if (systemErrorOf(cause) !== "ECONNREFUSED") throw cause;
        if (await mayHaveRedirected(instance, init)) throw cause;
        refused.add(instance.url);
        const next = isStream ? undefined : this.#balancer.pick(refused);
        if (next === undefined) {
          const message = `${this.#source.name}: ECONNREFUSED ${[...refused].join(", ")}`;
          throw new ConsulError(message, { code: "ECONNREFUSED", retryable: true, cause });
        }
        instance = next;
      }
    }
  };

  readonly close = (): void => {
    this.#closed.abort();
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
        for await (const rows of changes) this.#update(toInstances(rows, options));
      } catch (error) {
        if (!(error instanceof ConsulError)) throw error;
        onError(error);
        await pause(clock, restartMs, signal);
      }
    }
  }

  #update(instances: readonly Instance[]): void {
    // The response also changes with the output of health checks.
    if (JSON.stringify(instances) === JSON.stringify(this.instances)) return;
    this.#balancer.update(instances);
    if (instances.length > 0) for (const wake of this.#waiters) wake();
    notify(this.#source.options.onChange, instances);
  }
}

/**
 * Reports whether a refused connection may be that of a redirect, after the instance processed a write. Not every
 * runtime's error tells which host refused, so this connects to the instance again.
 */
async function mayHaveRedirected({ url }: Instance, init: RequestInit): Promise<boolean> {
  const { method = "GET", redirect = "follow", signal = null } = init;
  if (redirect !== "follow" || /^(?:GET|HEAD)$/iu.test(method)) return false;
  try {
    await fetch(url, { method: "HEAD", redirect: "manual", signal });
    return true;
  } catch (error) {
    signal?.throwIfAborted();
    return systemErrorOf(error) !== "ECONNREFUSED";
  }
}

/** Reports whether a request body can be sent only once. */
function isOneShot(body: object): boolean {
  return "getReader" in body || Symbol.asyncIterator in body;
}
