/** Divides the connections to an agent, which accepts 200 per client address by default. */
import { ConnectionPool } from "../../client/http/direct/connection-pool.ts";
import { orAborted } from "../../lib/async/or-aborted.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import type { ConsulOptions } from "../options.ts";
import { backgroundClock, hostProcess } from "../runtime.ts";
import type { AgentAddress } from "./addresses.ts";

/** Short requests queue only behind those of their own kind. */
export type RequestKind = "call" | "poll" | "renewal";

interface Waiter {
  /** Takes the connection of a waiter without priority, if none is left. */
  readonly hasPriority: boolean;
  /** Closes the connection. */
  preempt(): void;
}

/** Leaves room for other programs on the host. */
const connectionsDefault = 128;
/** A browser's limit per origin without HTTP/2. */
const browserConnections = 6;
const connectionsMin = 4;
/** Time for which a refused connection lowers the number of waiting requests. */
const reductionMs = 60_000;
/** Refusals within this time count as one. */
const burstMs = 1_000;

/** The agent counts by address, so the clients of a process share a budget and its connections. */
const budgets = new Map<string, ConnectionBudget>();

/** Throws `TypeError` for an invalid `maxConnections`. */
export function budgetOf({ text, endpoint }: AgentAddress, options: ConsulOptions): ConnectionBudget {
  const isBrowser = "document" in globalThis && hostProcess?.pid === undefined;
  const { maxConnections = isBrowser && !endpoint.secure ? browserConnections : connectionsDefault } =
    options;
  if (!Number.isSafeInteger(maxConnections) || maxConnections < connectionsMin) {
    throw new TypeError(`maxConnections must be an integer of at least ${connectionsMin}`);
  }
  const create = (): ConnectionBudget => new ConnectionBudget(maxConnections);
  return options.fetch === undefined
    ? budgets.getOrInsertComputed(`${maxConnections} ${text}`, create)
    : create();
}

export class ConnectionBudget {
  readonly pool: ConnectionPool;
  readonly #queues: Readonly<Record<RequestKind, Semaphore>>;
  readonly #waitsMax: number;
  readonly #waits = new Set<Waiter>();
  #reduction = { waitsMax: 0, atMs: -Infinity };

  constructor(total: number) {
    this.pool = new ConnectionPool(backgroundClock, total);
    const share = (divisor: number): Semaphore => new Semaphore(Math.max(1, Math.floor(total / divisor)));
    this.#queues = { call: share(4), poll: share(16), renewal: share(16) };
    this.#waitsMax = Object.values(this.#queues).reduce((left, { limit }) => left - limit, total);
  }

  /** Runs a short request in its turn. Rejects with `NetworkError` if the signal aborts first. */
  run<T>(kind: RequestKind, signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    const turn = this.#queues[kind].run(() => {
      signal?.throwIfAborted();
      return work();
    });
    return orAborted(turn, signal);
  }

  /** Reserves a connection for a request that waits; `undefined` if none is left. */
  reserve(nowMs: number, wait: Waiter): Disposable | undefined {
    const waitsMax = nowMs - this.#reduction.atMs < reductionMs ? this.#reduction.waitsMax : this.#waitsMax;
    if (wait.hasPriority) this.#preemptDownTo(waitsMax - 1, false);
    if (this.#waits.size >= waitsMax) return undefined;
    this.#waits.add(wait);
    return { [Symbol.dispose]: () => void this.#waits.delete(wait) };
  }

  /** Halves the waiting requests, because the agent has a lower limit or other programs use it up. */
  recordRefusal(nowMs: number): void {
    if (nowMs - this.#reduction.atMs < burstMs) return;
    this.#reduction = { waitsMax: Math.floor(this.#waits.size / 2), atMs: nowMs };
    for (const hasPriority of [false, true]) this.#preemptDownTo(this.#reduction.waitsMax, hasPriority);
  }

  #preemptDownTo(count: number, hasPriority: boolean): void {
    for (const wait of this.#waits) {
      if (this.#waits.size <= count) return;
      if (wait.hasPriority !== hasPriority) continue;
      this.#waits.delete(wait);
      wait.preempt();
    }
  }
}
