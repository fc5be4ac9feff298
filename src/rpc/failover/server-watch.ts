/** Holds the calls in flight to one server and measures its silence, on one timer. See `server-monitor.ts`. */
import { must } from "../../lib/assert.ts";
import type { Clock } from "../../lib/clock.ts";
import type { CallHandle, RpcPool } from "../rpc-pool.ts";
import { tickMs, timeoutMsMin } from "./round-trip.ts";
import type { RpcServer } from "../service.ts";

/** An idempotent write counts as a read. `save` and `restore` transfer a snapshot. */
export type CallKind = "read" | "blocking" | "write" | "save" | "restore";

interface WatchedCall extends CallHandle {
  readonly kind: CallKind;
  position: number;
}

/** Ping interval while only blocking queries wait, or while the server is silent. */
const slowPingMs = 1_000;
/** Limits those pings to 100 per second in a large cluster. */
const slowPingMsPerCaller = 10;

export interface ServerWatchDeps {
  readonly pool: RpcPool;
  readonly clock: Clock;
  readonly callerCount: (() => number) | undefined;
  /** Returns the time that the server has to respond to a ping sent now. */
  timeoutMs(): number;
  /** Called at each tick of a silence. `isRepeatDue` is true at its first, and then once in each timeout. */
  onSilence(isRepeatDue: boolean): void;
  /** Called at each tick while calls wait. */
  onWaiting(): void;
  /** Called once, when no call is left. */
  onEnd(): void;
}

export class ServerWatch {
  readonly server: RpcServer;
  readonly #deps: ServerWatchDeps;
  readonly #calls: WatchedCall[] = [];
  #blockingCount = 0;
  /** Silence is counted in ticks, so that a stall of this process does not count against the server. */
  #ping: { readonly sentMs: number; readonly timeoutMs: number; waitedMs: number } | undefined;
  #slowTimer: Disposable | undefined;

  constructor(server: RpcServer, deps: ServerWatchDeps) {
    this.server = server;
    this.#deps = deps;
    this.#schedule(tickMs);
  }

  /** True once a ping has timed out, until anything arrives. */
  get isSilent(): boolean {
    return this.#overdueMs() >= 0;
  }

  add(kind: CallKind): WatchedCall {
    const call = { kind, position: this.#calls.length, abandon: undefined };
    this.#calls.push(call);
    if (kind === "blocking") this.#blockingCount += 1;
    else if (this.#slowTimer !== undefined) this.#schedule(tickMs);
    return call;
  }

  remove(call: WatchedCall): void {
    if (call.kind === "blocking") this.#blockingCount -= 1;
    const last = must(this.#calls.pop(), "a call is removed once");
    if (last === call) return;
    last.position = call.position;
    this.#calls[call.position] = last;
  }

  /** Fails the calls whose limit the silence has reached. The limits grow by as much as the ping's timeout has. */
  abandon(afterMsMin: Readonly<Record<CallKind, number>>): void {
    const silentMs = timeoutMsMin + this.#overdueMs();
    for (const call of this.#calls) if (silentMs >= afterMsMin[call.kind]) call.abandon?.();
  }

  /** Fails the calls that can be repeated elsewhere, each blocking query after its own delay. */
  abandonReads(delayMs: () => number): void {
    for (const call of this.#calls) {
      if (call.kind === "read") call.abandon?.();
      if (call.kind === "blocking") this.#deps.clock.after(delayMs(), () => call.abandon?.());
    }
  }

  /** Returns the time since the ping timed out, which is negative if it has not. */
  #overdueMs(): number {
    const ping = this.#ping;
    if (ping === undefined || this.#hasReceivedSince(ping.sentMs)) return -Infinity;
    return ping.waitedMs - ping.timeoutMs;
  }

  #hasReceivedSince(sinceMs: number): boolean {
    return this.#deps.pool.lastReceivedMs(this.server) >= sinceMs;
  }

  #schedule(delayMs: number): void {
    this.#slowTimer?.[Symbol.dispose]();
    const timer = this.#deps.clock.after(delayMs, () => this.#tick(delayMs));
    this.#slowTimer = delayMs > tickMs ? timer : undefined;
  }

  #tick(elapsedMs: number): void {
    const { pool, clock, callerCount, timeoutMs, onSilence, onEnd } = this.#deps;
    if (this.#calls.length === 0) return onEnd();
    this.#deps.onWaiting();

    const nowMs = clock.monotonicMs();
    if (this.#ping === undefined) {
      if (!this.#hasReceivedSince(nowMs - elapsedMs)) {
        this.#ping = { sentMs: nowMs, timeoutMs: Math.ceil(timeoutMs() / tickMs) * tickMs, waitedMs: 0 };
        pool.ping(this.server);
      }
    } else if (this.#hasReceivedSince(this.#ping.sentMs)) {
      this.#ping = undefined;
    } else {
      this.#ping.waitedMs += tickMs;
      // The connection may have been replaced since the last ping.
      if (this.#ping.waitedMs % slowPingMs === 0) pool.ping(this.server);
      if (this.isSilent) onSilence(this.#ping.waitedMs % this.#ping.timeoutMs === 0);
    }

    const isUrgent = this.#ping !== undefined || this.#calls.length > this.#blockingCount;
    this.#schedule(isUrgent ? tickMs : Math.max(slowPingMs, (callerCount?.() ?? 0) * slowPingMsPerCaller));
  }
}
