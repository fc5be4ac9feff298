/** Steady calls along several paths, without retries. */
import { expect } from "bun:test";
import { Resolver } from "node:dns/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../src/runtime/testing/until.ts";

type Call = () => Promise<Response>;

const pauseMs = 20;
/** Each path uses round robin, so this many calls reach every instance that it knows. */
const windowSize = 12;

/** Looks up `web` for each call, and takes the SRV records in turn. */
export function callsThroughDns(dnsPort: number): Call {
  const resolver = new Resolver({ timeout: 30_000 });
  resolver.setServers([`127.0.0.1:${dnsPort}`]);
  let turn = 0;
  return async () => {
    const records = (await resolver.resolveSrv("web.service.consul")).toSorted((a, b) => a.port - b.port);
    turn += 1;
    return fetch(`http://127.0.0.1:${records[turn % records.length]?.port}`);
  };
}

export class Traffic implements AsyncDisposable {
  readonly #failures: string[] = [];
  /** IDs of the instances that responded since the last `reaches` began, by path. */
  readonly #responders = new Map<string, string[]>();
  readonly #loops: readonly Promise<void>[];
  #isStopped = false;

  constructor(paths: Readonly<Record<string, Call>>) {
    this.#loops = Object.entries(paths).map(([path, call]) => this.#run(path, call));
  }

  /** Waits until new calls on each path reach exactly these instances. Fails if any call has ever failed. */
  async reaches(instances: readonly { readonly id: string }[]): Promise<void> {
    const wanted = instances
      .map(({ id }) => id)
      .toSorted()
      .join();
    const paths = [...this.#responders.values()];
    for (const ids of paths) ids.length = 0;
    const isReached = (ids: readonly string[]): boolean =>
      ids.length >= windowSize && [...new Set(ids.slice(-windowSize))].toSorted().join() === wanted;
    await until(`calls reach ${wanted}`, () => this.#failures.length > 0 || paths.every(isReached), {
      explain: () =>
        [...this.#responders].map(([path, ids]) => `${path}: ${ids.slice(-windowSize).join()}`).join("\n"),
    });
    expect(this.#failures).toEqual([]);
  }

  async #run(path: string, call: Call): Promise<void> {
    const ids: string[] = [];
    this.#responders.set(path, ids);
    while (!this.#isStopped) {
      try {
        const response = await call();
        const text = await response.text();
        if (response.ok) ids.push(text);
        else this.#failures.push(`${path}: ${response.status} ${text}`);
      } catch (error) {
        this.#failures.push(`${path}: ${String(error)}`);
      }
      await sleep(pauseMs);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }
}
