/** Types for forwarding requests from a follower to the leader. */
import type { Clock } from "../lib/clock.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import type { Dependency } from "../wire/rpc/dependency.ts";
import type { RaftStats } from "../wire/rpc/status-methods.ts";

/** A server's Raft ID and address. */
export interface LeaderAddress {
  readonly id: string;
  /** host:port of its RPC listener. */
  readonly address: string;
}

export interface ForwardedCall<Q, R> {
  readonly method: RpcMethod<Q, R>;
  readonly request: Q;
  /** Makes it a retained read. */
  readonly onDependency?: ((dependency: Dependency) => void) | undefined;
}

/** Forwards requests to other servers. */
export interface Forwarder {
  /**
   * Sends the request to `leader`; `signal` cancels it. Rejects with the leader's error, or with one from
   * `wire/rpc/error-text.ts`.
   */
  forward<Q, R>(
    leader: LeaderAddress,
    call: ForwardedCall<Q, R>,
    signal: AbortSignal | undefined,
  ): Promise<R>;
  /** Resolves with `undefined` if the server does not respond in time. */
  statsOf(server: LeaderAddress): Promise<RaftStats | undefined>;
  /** Returns false while calls to the server fail and nothing arrives from it. */
  reaches(server: LeaderAddress): boolean;
  /**
   * Returns a promise while the server is silent, which resolves when that may have changed. `missedHeartbeatMs` is set
   * if no heartbeat has arrived for that long.
   */
  awaitContact?(server: LeaderAddress, missedHeartbeatMs: number | undefined): Promise<void> | undefined;
}

/** The hold timeout of a request that waits for a leader. Expires `ms` after creation or renewal. */
export class HoldTime {
  readonly #clock: Clock;
  readonly #ms: number;
  #endMs: number;

  constructor(clock: Clock, ms: number) {
    this.#clock = clock;
    this.#ms = ms;
    this.#endMs = clock.monotonicMs() + ms;
  }

  get isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#endMs;
  }

  get elapsedMs(): number {
    return this.#clock.monotonicMs() - this.#endMs + this.#ms;
  }

  /** Restarts the timeout. */
  renew(sinceMs: number = this.#clock.monotonicMs()): void {
    this.#endMs = sinceMs + this.#ms;
  }
}
