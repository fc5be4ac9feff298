/**
 * Writes, reads and watches one key through all agents.
 *
 * A default read, blocking or not, shows each write that was acknowledged or read before it began. The one exception
 * of docs/reference/guarantees.md is a deposed leader that has not noticed, and `leaders.ts` bounds that time.
 */
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import { http, type Reply } from "../http.ts";
import { pick } from "../scenario.ts";
import type { Context } from "./context.ts";

export const watchedKey = "app/version";
const readLine = `GET /v1/kv/${watchedKey}?raw`;
/** An agent shares equal blocking queries from the third on. */
const crowd = { first: 3, max: 9, arrivalMs: 400 };

interface Watcher {
  readonly host: SimHost;
  index: number;
  /** The index of each query in flight. */
  readonly waiting: number[];
}

export class Keys {
  readonly #context: Context;
  readonly #watchers: Watcher[] = [];
  /** The value that each index is known to have. */
  readonly #values = new Map<number, string>();
  #newestIndex = 0;
  #writeCount = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  start(): void {
    const context = this.#context;
    const { hosts, servers, client, rng } = context.cluster;
    context.repeat("a writer", 1_500, (own) => this.write(pick(own, hosts)));
    context.repeat("a writer at the servers", 1_500, (own) => this.write(pick(own, servers)));
    for (const host of hosts) {
      context.repeat(`a reader at ${host.name}`, host.isServer ? 2_000 : 700, (own) =>
        this.read(host, own.chance(1, 5) ? "&consistent" : ""),
      );
    }
    this.#watch(pick(rng, servers), 1);
    const shared = this.#watch(client, crowd.first);
    context.repeat("a late watcher", 2 * crowd.arrivalMs, async () => {
      if (shared.waiting.length < crowd.max) context.cluster.spawn(() => this.#block(shared));
    });
  }

  async write(host: SimHost): Promise<void> {
    const value = String((this.#writeCount += 1));
    const body = [{ KV: { Verb: "set", Key: watchedKey, Value: btoa(value) } }];
    const { status, text } = await this.#context.send(host, "PUT /v1/txn", { body });
    if (status !== 200) return;
    const { Results } = JSON.parse(text) as { Results: [{ KV: { ModifyIndex: number } }] };
    this.#observe(Results[0].KV.ModifyIndex, value);
  }

  read(host: SimHost, mode: "" | "&consistent"): Promise<Reply> {
    const kind = mode === "" ? "default" : "consistent";
    return this.#judge(host, kind, this.#context.send(host, readLine + mode));
  }

  /** Describes a blocking query that still waits although the key has reached `index`. */
  watchProblem(index: number): string | undefined {
    const late = this.#watchers.find((one) => Math.min(one.index, ...one.waiting) < index);
    return late && `a blocking query at ${late.host.name} has missed index ${index}`;
  }

  #watch(host: SimHost, count: number): Watcher {
    const { cluster } = this.#context;
    const watcher = { host, index: 0, waiting: [] };
    this.#watchers.push(watcher);
    for (let at = 0; at < count; at += 1) {
      cluster.spawn(async () => {
        for (;;) await cluster.sleep((await this.#block(watcher)) ? 1 : 500);
      });
    }
    return watcher;
  }

  /** Waits longer than any run, so that no timeout hides a missed change. Returns false on a failure. */
  async #block(watcher: Watcher): Promise<boolean> {
    const { host, index, waiting } = watcher;
    waiting.push(index);
    const reply = await this.#judge(host, "blocking", http(host, `${readLine}&index=${index}&wait=10m`));
    waiting.splice(waiting.indexOf(index), 1);
    watcher.index = Math.max(watcher.index, reply.index);
    return reply.status === 200;
  }

  async #judge(
    host: SimHost,
    kind: "default" | "consistent" | "blocking",
    reading: Promise<Reply>,
  ): Promise<Reply> {
    const context = this.#context;
    const [leastIndex, sentMs] = [this.#newestIndex, context.cluster.scheduler.nowMs];
    const mayBeStale = kind !== "consistent" && context.mayReachDeposedLeader(host);
    const reply = await reading;
    if (reply.status === 404) throw new Violation(`freshness: ${host.name} has lost the key`);
    if (reply.status !== 200) return reply;
    if (reply.index < leastIndex && !mayBeStale) {
      throw new Violation(
        `freshness: a ${kind} read at ${host.name} returns index ${reply.index}, but ${leastIndex} was known when it began at ${sentMs} ms`,
      );
    }
    context.count(reply.index < leastIndex ? "readsAtDeposedLeaders" : `${kind}Reads`);
    this.#observe(reply.index, reply.text);
    return reply;
  }

  #observe(index: number, value: string): void {
    const known = this.#values.get(index) ?? value;
    if (known !== value) throw new Violation(`index ${index} has the values ${known} and ${value}`);
    this.#values.set(index, value);
    this.#newestIndex = Math.max(this.#newestIndex, index);
  }
}
