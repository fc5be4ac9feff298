/** A pooled yamux connection to one server, with its active and idle streams. */
import { isBlocking } from "../domain/wait-spent.ts";
import type { Clock } from "../lib/clock.ts";
import type { Connection } from "../lib/net.ts";
import type { YamuxOptions } from "../wire/yamux/options.ts";
import type { Dependency } from "../wire/rpc/dependency.ts";
import { confirmTickets, HeldTickets } from "./tickets.ts";
import { ClientStream, type ClientStreamDeps } from "./client-stream.ts";
import { RoundTripEstimator, type RoundTrip } from "./failover/round-trip.ts";
import { YamuxConnection } from "./yamux-connection.ts";
import { HeldLists, type HeldListsDeps } from "./patches/held-lists.ts";

export interface PoolConnectionDeps extends ClientStreamDeps {
  readonly connection: Connection;
  readonly clock: Clock;
  readonly lists: HeldListsDeps;
  readonly yamux: YamuxOptions;
  /** See `YamuxConnectionDeps`. */
  readonly defer: ((run: () => void) => void) | undefined;
  /** Idle streams kept long-term; the excess is closed at the next trim. */
  readonly idleStreamsMax: number;
  /** Closes the connection after this long without use. */
  readonly idleTimeoutMs: number;
  /** Called once. */
  readonly closed: (self: PoolConnection) => void;
}

/** Delay before trimming idle streams, so that a burst of RPCs can reuse them. */
const trimIntervalMs = 1_000;
/** Hard limit on idle streams, even between trims. */
const idleStreamsLimit = 4_096;
/** A full read follows a late confirmation, with its own timeout and retries. */
const confirmTimeoutMs = 500;
/** A request carries a ping this often, while the estimated round trip extends a wait. */
const sampleIntervalMs = 1_000;

export class PoolConnection {
  readonly lists: HeldLists;
  readonly #deps: PoolConnectionDeps;
  readonly #yamux: YamuxConnection;
  readonly #idle: ClientStream[] = [];
  /** Separate, so that stale reads never wait for a follower's leader. */
  readonly #tickets = { stale: this.#heldTickets(), leader: this.#heldTickets() };
  readonly #estimator = new RoundTripEstimator();
  /** A request carries a ping from this time on. The first always does. */
  #sampleAtMs = -Infinity;
  #busyCount = 0;
  #usedMs: number;
  #idleTimer: Disposable | undefined;
  #trimTimer: Disposable | undefined;

  constructor(deps: PoolConnectionDeps) {
    this.#deps = deps;
    const { connection, clock, yamux } = deps;
    this.lists = new HeldLists(deps.lists);
    this.#usedMs = clock.monotonicMs();

    this.#yamux = new YamuxConnection({
      connection,
      role: "dialler",
      clock,
      options: yamux,
      ...(deps.defer === undefined ? {} : { defer: deps.defer }),
      measured: (roundTripMs) => this.#measured(roundTripMs),
      closed: () => {
        this.#idleTimer?.[Symbol.dispose]();
        this.#trimTimer?.[Symbol.dispose]();
        this.lists.close();
        deps.closed(this);
      },
    });
    this.#armIdle(deps.idleTimeoutMs);
  }

  /** Returns a stream that releases itself after one RPC, or `undefined` if no more streams can be opened. */
  take(request?: unknown): ClientStream | undefined {
    // Not an idle stream either: after its go-away, a server may exit before it reads the request.
    if (!this.#yamux.canOpen) return undefined;
    this.#usedMs = this.#deps.clock.monotonicMs();
    if (this.#usedMs >= this.#sampleAtMs) this.ping();

    for (let stream = this.#idle.pop(); stream !== undefined; stream = this.#idle.pop()) {
      if (!stream.isIdle) continue;
      this.#busyCount += 1;
      return stream;
    }

    this.#busyCount += 1;
    // After an election, a write must not queue behind all the blocking queries that move.
    const priority = isBlocking(request) ? "low" : "normal";
    let made: ClientStream | undefined;
    this.#yamux.open((stream) => {
      made = new ClientStream(this.#deps, stream, (self, isReusable) => this.#release(self, isReusable));
      return made;
    }, priority);
    return made;
  }

  /** Returns the dependency for a ticket that was issued on this connection. */
  dependencyOf(ticket: number, request: unknown): Dependency {
    const isStale = (request as { readonly AllowStale?: boolean }).AllowStale === true;
    return this.#tickets[isStale ? "stale" : "leader"].dependencyOf(ticket);
  }

  get lastReceivedMs(): number {
    return this.#yamux.lastReceivedMs;
  }

  get roundTrip(): RoundTrip | undefined {
    const { smoothedMs, expectedMs, timeoutMs } = this.#estimator;
    return smoothedMs === undefined ? undefined : { smoothedMs, expectedMs, timeoutMs };
  }

  ping(): void {
    this.#sampleAtMs = Infinity;
    this.#yamux.ping();
  }

  nextReceive(): Promise<boolean> {
    return this.#yamux.nextReceive();
  }

  close(): void {
    this.#yamux.close();
  }

  discard(): void {
    this.#yamux.discard();
  }

  #measured(roundTripMs: number): void {
    if (this.#estimator.record(roundTripMs) === "late") return this.ping();
    if (this.#estimator.needsSamples) {
      this.#sampleAtMs = this.#deps.clock.monotonicMs() + sampleIntervalMs;
    }
  }

  #heldTickets(): HeldTickets {
    const call = { method: confirmTickets, seq: 1, signal: undefined, timeoutMs: confirmTimeoutMs };
    return new HeldTickets({
      send: async (request) => (await this.take()?.call({ ...call, request })) ?? null,
      defer: (run) => (this.#deps.defer ?? queueMicrotask)(run),
    });
  }

  #release(stream: ClientStream, isReusable: boolean): void {
    this.#busyCount -= 1;
    if (!isReusable) return;
    if (this.#idle.length >= idleStreamsLimit || !this.#yamux.canOpen) return stream.close();
    this.#idle.push(stream);
    const { clock, idleStreamsMax } = this.#deps;
    if (this.#idle.length > idleStreamsMax) {
      this.#trimTimer ??= clock.after(trimIntervalMs, () => this.#trim());
    }
  }

  /** Closes the longest-idle streams first. */
  #trim(): void {
    this.#trimTimer = undefined;
    const tooMany = this.#idle.length - this.#deps.idleStreamsMax;
    if (tooMany > 0) for (const stream of this.#idle.splice(0, tooMany)) stream.close();
  }

  #armIdle(delayMs: number): void {
    const { clock, idleTimeoutMs } = this.#deps;
    this.#idleTimer = clock.after(delayMs, () => {
      const idleMs = this.#busyCount > 0 ? 0 : clock.monotonicMs() - this.#usedMs;
      if (idleMs >= idleTimeoutMs) this.close();
      else this.#armIdle(idleTimeoutMs - idleMs);
    });
  }
}
