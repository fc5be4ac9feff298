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

interface Ping {
  readonly sentMs: number;
  readonly timeoutMs: number;
  /** Silence is counted in ticks, so that a stall of this process does not count against the server. */
  waitedMs: number;
  /** Unsent writes wait for the response from this time on. */
  readonly expectedAtMs: number;
  /** The connection or the dial has failed. A write then gets an error of its own, and its usual retry. */
  hasFailed?: true;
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
  #ping: Ping | undefined;
  #contact: Promise<void> | undefined;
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

  /**
   * Returns a promise while a response is later than expected. It resolves when anything arrives, the connection fails,
   * or a read would leave the server. All callers share it, and so continue in their order.
   *
   * `missedHeartbeatMs` says that the server has also been quiet elsewhere for that long, which needs no ping to show.
   */
  awaitContact(missedHeartbeatMs?: number): Promise<void> | undefined {
    if (this.#contact !== undefined) return this.#contact;
    if (this.#ping === undefined && missedHeartbeatMs === undefined) return undefined;

    const nowMs = this.#deps.clock.monotonicMs();
    const open = this.#overdueMs() === -Infinity ? undefined : this.#ping;
    const isLate = open !== undefined && nowMs > open.expectedAtMs;
    const isQuiet = missedHeartbeatMs !== undefined && !this.#hasReceivedSince(nowMs - missedHeartbeatMs);
    if (open?.hasFailed === true || !(isLate || isQuiet)) return undefined;

    // The next tick may be about to fire, and so must not count for a new ping.
    this.#contact = this.#waitForResponse(open ?? this.#sendPing(nowMs, -tickMs));
    return this.#contact;
  }

  async #waitForResponse(ping: Ping): Promise<void> {
    const call = this.add("read");
    const isOpen = await new Promise<boolean>((resolve) => {
      call.abandon = () => resolve(true);
      void this.#deps.pool.nextReceive(this.server).then(resolve);
    });

    if (!isOpen) ping.hasFailed = true;
    this.remove(call);
    this.#contact = undefined;
  }

  #sendPing(sentMs: number, waitedMs = 0): Ping {
    const { pool } = this.#deps;
    const timeoutMs = Math.ceil(this.#deps.timeoutMs() / tickMs) * tickMs;
    const expectedAtMs = sentMs + (pool.roundTrip(this.server)?.expectedMs ?? timeoutMs);

    this.#ping = { sentMs, timeoutMs, waitedMs, expectedAtMs };
    pool.ping(this.server);
    return this.#ping;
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
    const { pool, clock, callerCount, onSilence, onEnd } = this.#deps;
    if (this.#calls.length === 0) return onEnd();
    this.#deps.onWaiting();

    const nowMs = clock.monotonicMs();
    if (this.#ping === undefined) {
      if (!this.#hasReceivedSince(nowMs - elapsedMs)) this.#sendPing(nowMs);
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
