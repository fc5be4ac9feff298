/**
 * State machine for graceful leave and force-leave. Tracks leave intents until their broadcast finishes.
 *
 *     running ── leave intent queued ──▶ leaving ── broadcast or timeout ──▶ SWIM leaves ── delay ──▶ left
 *
 * The intent must spread before SWIM's dead message. A member that sees the dead message first marks this node failed
 * instead of left. Every wait has a timeout, so a partitioned node can still shut down.
 *
 * Source: protocol reference, gossip-serf section 3.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { SerfContext } from "./context.ts";

export type SerfState = "running" | "leaving" | "left" | "shutdown";

interface Waiting {
  /** `undefined` for the local node's own leave. */
  readonly requestId: number | undefined;
  readonly deadlineMs: MonotonicMs;
}

export class Departure {
  readonly #context: SerfContext;
  readonly #waiting = new Map<number, Waiting>();
  #token = 0;
  #state: SerfState = "running";
  #leftAtMs: MonotonicMs | undefined;

  constructor(context: SerfContext) {
    this.#context = context;
  }

  get state(): SerfState {
    return this.#state;
  }

  /** Starts a graceful leave. Returns serf's error message unless the state is `running`. */
  begin(): string | undefined {
    switch (this.#state) {
      case "running":
        this.#state = "leaving";
        return undefined;
      case "leaving":
        return "Leave already in progress";
      case "left":
        return "Leave already done";
      case "shutdown":
        return "Leave called after Shutdown";
    }
  }

  /** Registers a leave intent about to be queued and returns its token. Omit `requestId` for the local node's leave. */
  expect(requestId?: number): number {
    this.#token += 1;
    const deadlineMs = (this.#context.nowMs + this.#context.options.broadcastTimeoutMs) as MonotonicMs;
    this.#waiting.set(this.#token, { requestId, deadlineMs });
    return this.#token;
  }

  broadcastFinished(token: number): void {
    const waiting = this.#waiting.get(token);
    this.#waiting.delete(token);
    if (waiting !== undefined) this.finish(waiting.requestId, undefined);
  }

  /** Completes a force-leave, or moves the local leave on to SWIM. */
  finish(requestId: number | undefined, problem: string | undefined): void {
    if (requestId !== undefined) this.#context.push({ kind: "forceLeft", requestId, problem });
    else this.#context.push({ kind: "leaveSwim" });
  }

  /** Starts the leave propagation delay, which keeps the node up while the pool learns of the leave. */
  swimHasLeft(): void {
    if (this.#state !== "leaving") return;
    this.#leftAtMs = (this.#context.nowMs + this.#context.options.leavePropagateDelayMs) as MonotonicMs;
    this.fire();
  }

  /** Marks the node as shut down without a graceful leave. */
  shutdown(): void {
    this.#state = "shutdown";
  }

  /** Fires expired timeouts and returns the next deadline. */
  fire(): MonotonicMs | undefined {
    const { nowMs } = this.#context;
    for (const [token, { requestId, deadlineMs }] of this.#waiting) {
      if (deadlineMs > nowMs) continue;
      this.#waiting.delete(token);
      if (requestId === undefined) this.#context.log("warn", "timeout while waiting for graceful leave");
      this.finish(requestId, "timed out broadcasting node removal");
    }
    if (this.#leftAtMs !== undefined && this.#leftAtMs <= nowMs) {
      this.#leftAtMs = undefined;
      if (this.#state === "leaving") this.#state = "left";
      this.#context.push({ kind: "left" });
    }
    return this.#next();
  }

  #next(): MonotonicMs | undefined {
    let next = this.#leftAtMs;
    for (const { deadlineMs } of this.#waiting.values()) {
      if (next === undefined || deadlineMs < next) next = deadlineMs;
    }
    return next;
  }
}
