/**
 * Runs one blocking RPC for many waiters. See docs/internals/retention.md#equal-blocking-queries.
 *
 * A waiter joins once a server has vouched, after its arrival, that its token is valid and its index is the current
 * one. A retained read does that for the first waiter, and a confirmation of that read for the others.
 */
import { assert } from "../../lib/assert.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import { asFollowUp } from "../../wire/rpc/namespaces.ts";
import { retainOrCall } from "../../wire/rpc/retained.ts";
import { isRpcTimeout } from "../../wire/rpc/shortened-read.ts";
import type { RequestTrace, ServerCall } from "../../lib/load/request-trace.ts";
import { sharedAddress } from "../../lib/scheduling/callers.ts";

/** Waiters that are answered in one step of a time slice. */
const stepWaitersMax = 16;

export interface BlockingCall {
  readonly method: RpcMethod<unknown, unknown>;
  readonly request: { readonly MinQueryIndex: number; readonly MaxQueryTime: number };
  /** The wait of each caller, without jitter. */
  readonly waitMs: number;
}

export type Outcome = { readonly reply: unknown } | { readonly error: unknown };

export interface Waiter {
  readonly arrivedMs: number;
  readonly signal: AbortSignal;
  readonly trace: RequestTrace | undefined;
  /** Called once. Without an outcome, the waiter must send its own RPC. */
  settle(outcome?: Outcome): void;
}

export class SharedQuery implements Disposable {
  readonly call: BlockingCall;
  readonly #rpc: Rpc;
  readonly #clock: Clock;
  /** The abort listener of each waiter, oldest first. */
  readonly #waiters = new Map<Waiter, () => void>();
  #dependency: Dependency | undefined;
  #reading: Promise<void> | undefined;
  #run: AbortController | undefined;
  #countWaiting: Dependency["countWaiting"];
  #reportedCount = 0;
  #serverCall: ServerCall | undefined;
  #isOpen = true;

  constructor({ rpc, clock }: { readonly rpc: Rpc; readonly clock: Clock }, call: BlockingCall) {
    this.#rpc = rpc;
    this.#clock = clock;
    this.call = call;
  }

  /** False once the index is outdated, or the servers have declined to vouch for it. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  join(waiter: Waiter): void {
    if (this.#reading !== undefined) return this.#joinAfter(this.#reading, waiter);
    this.#confirm(waiter, () => {
      if (!this.#isOpen) waiter.settle();
      else if (this.#reading !== undefined) this.#joinAfter(this.#reading, waiter);
      else this.#reading = this.#read(waiter);
    });
  }

  /** Admits no further waiter. */
  [Symbol.dispose](): void {
    this.#isOpen = false;
    this.#dependency?.[Symbol.dispose]();
    this.#dependency = undefined;
  }

  /** A read that began before the waiter arrived may have missed a write. */
  #joinAfter(reading: Promise<void>, waiter: Waiter): void {
    void reading.then(() => this.#confirm(waiter, () => void this.#settle([waiter])));
  }

  #confirm(waiter: Waiter, otherwise: () => void): void {
    const confirmation = this.#dependency?.confirm();
    if (confirmation === undefined) otherwise();
    else if (typeof confirmation === "number") this.#park(waiter);
    else void confirmation.then((found) => (found === undefined ? otherwise() : this.#park(waiter)));
  }

  async #read(waiter: Waiter): Promise<void> {
    const { signal } = waiter;
    const request = { ...this.call.request, MinQueryIndex: 0 };
    using job = this.#startJob();
    job.startRead({ signal });
    this.#dependency?.[Symbol.dispose]();
    this.#dependency = undefined;
    try {
      const method = this.#methodOf(job);
      const { reply, dependency } = await retainOrCall(this.#rpc, { method, request }, signal);
      this.#dependency = dependency;
      this.#serverCall = job.trace?.call;
      this.#countWaiting ??= dependency?.countWaiting;
      if (!this.#isOpen || dependency === undefined || !this.#isUnchanged(reply)) this[Symbol.dispose]();
      this.#park(waiter);
    } catch (error) {
      waiter.settle(signal.aborted ? undefined : { error });
    } finally {
      this.#reading = undefined;
    }
  }

  #park(waiter: Waiter): void {
    if (!this.#isOpen || waiter.signal.aborted) return void this.#settle([waiter]);
    const leave = (): void => void this.#settle(this.#remove([waiter]));
    waiter.signal.addEventListener("abort", leave);
    this.#waiters.set(waiter, leave);
    waiter.trace?.joinCall(this.#serverCall);
    this.#report();
    if (this.#run === undefined) void this.#serve((this.#run = new AbortController()).signal);
  }

  /** Each RPC lasts until the oldest waiter's deadline, so the server times and jitters all waits. */
  async #serve(signal: AbortSignal): Promise<void> {
    const { call } = this;
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      const [oldest] = this.#waiters.keys();
      assert(oldest !== undefined, "a shared query ends with its last waiter");
      const spentMs = this.#clock.monotonicMs() - oldest.arrivedMs;
      // The servers may have another default wait than this agent.
      const request = isFirst && call.request.MaxQueryTime <= 0 ? call.request : restOf(call, spentMs);
      const outcome = await this.#send(request, signal);
      if (signal.aborted) return;
      const nowMs = this.#clock.monotonicMs();
      const isDue = ({ arrivedMs }: Waiter): boolean => nowMs >= arrivedMs + call.waitMs;
      const hasChanged = "reply" in outcome && !this.#isUnchanged(outcome.reply);
      if (hasChanged) this[Symbol.dispose]();
      // An early reply without a change comes from a restore or a shutdown, which ends all waits.
      const isTimeout = isDue(oldest) && ("reply" in outcome ? !hasChanged : isRpcTimeout(outcome.error));
      const all = [...this.#waiters.keys()];
      void this.#settle(this.#remove(isTimeout ? all.filter(isDue) : all), outcome);
    }
  }

  async #send(request: unknown, signal: AbortSignal): Promise<Outcome> {
    using job = this.#startJob();
    job.startRead({ signal });
    try {
      return { reply: await this.#rpc.call(this.#methodOf(job), request, signal) };
    } catch (error) {
      return { error };
    }
  }

  #remove(waiters: readonly Waiter[]): readonly Waiter[] {
    for (const waiter of waiters) {
      const leave = this.#waiters.get(waiter);
      assert(leave !== undefined, "a waiter leaves once");
      waiter.signal.removeEventListener("abort", leave);
      this.#waiters.delete(waiter);
    }
    this.#report();
    if (this.#waiters.size === 0) {
      this.#run?.abort();
      this.#run = undefined;
    }
    return waiters;
  }

  async #settle(waiters: readonly Waiter[], outcome?: Outcome): Promise<void> {
    using job = this.#startJob();
    for (let at = 0; at < waiters.length; at += stepWaitersMax) {
      await job.checkpoint("queries");
      for (const waiter of waiters.slice(at, at + stepWaitersMax)) waiter.settle(outcome);
    }
  }

  /** The RPC counts as one blocking query itself. */
  #report(): void {
    const count = Math.max(0, this.#waiters.size - 1);
    this.#countWaiting?.(count - this.#reportedCount);
    this.#reportedCount = count;
  }

  #isUnchanged(reply: unknown): boolean {
    return (reply as { readonly Index?: number }).Index === this.call.request.MinQueryIndex;
  }

  /** Is a caller of its own, since the unread replies of one waiter must not hold up the others. */
  #startJob(): Job {
    return this.#clock.slicer.startJob(sharedAddress, this.call.method.job?.principal);
  }

  /** Leaves a namespace's rate to the waiters. If it has one, each sends its own RPC. */
  #methodOf(job: Job): RpcMethod<unknown, unknown> {
    const { method } = this.call;
    return asFollowUp({ ...method, job }, method.namespace !== undefined);
  }
}

/** Returns the request of a caller that has waited for `spentMs`. */
export function restOf({ request, waitMs }: BlockingCall, spentMs: number): BlockingCall["request"] {
  return { ...request, MaxQueryTime: Math.max(1, Math.ceil(waitMs - spentMs)) * millisecondNs };
}
