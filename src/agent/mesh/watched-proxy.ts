/** Maintains the state of one proxy with active streams, and notifies its readers. */
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { ProxyState } from "../../mesh/proxy-state.ts";
import { Dependencies, type ReadSource, type Outcome } from "./dependencies.ts";

/** Coalesces changes into one state. A starting service changes its checks, its node and itself. */
const coalesceMs = 10;
/**
 * Maximum time that a pending source may delay an otherwise usable state. An upstream in an unreachable datacenter must
 * not block all the others.
 */
const pendingTimeoutMs = 10_000;

export interface WatchedProxyDeps {
  readonly clock: Clock;
  /** Called when a state is published without a part that was denied. */
  lacks(reason: string): void;
}

export class WatchedProxy implements Disposable {
  readonly #clock: Clock;
  readonly #make: (read: ReadSource) => ProxyState | undefined;
  readonly #dependencies = new Dependencies(() => this.#changed());
  readonly #readers = new Set<() => void>();
  #coalesceTimer: Disposable | undefined;
  #pendingTimer: Disposable | undefined;
  #hasTimedOut = false;
  #isOver = false;
  #state: ProxyState | undefined;
  /** Source values from which the state was built. */
  #madeOf: ReadonlyMap<string, unknown> | undefined;
  #refusal: unknown;
  readonly #lacks: (reason: string) => void;
  /** Last reported reason for an incomplete state. */
  #gap: string | undefined;

  constructor({ clock, lacks }: WatchedProxyDeps, make: (read: ReadSource) => ProxyState | undefined) {
    this.#clock = clock;
    this.#lacks = lacks;
    this.#make = make;
    this.#evaluate();
  }

  get state(): ProxyState | undefined {
    return this.#state;
  }

  /** The error that prevents a state. */
  get refusal(): unknown {
    return this.#refusal;
  }

  /** Calls `fn` whenever the state or the error changes. */
  watch(fn: () => void): Disposable {
    this.#readers.add(fn);
    return { [Symbol.dispose]: () => void this.#readers.delete(fn) };
  }

  [Symbol.dispose](): void {
    this.#isOver = true;
    this.#coalesceTimer?.[Symbol.dispose]();
    this.#pendingTimer?.[Symbol.dispose]();
    this.#dependencies[Symbol.dispose]();
  }

  #changed(): void {
    // No delay for the first state: each step reveals more sources to fetch.
    const delayMs = this.#state === undefined ? 0 : coalesceMs;
    this.#coalesceTimer ??= this.#clock.after(delayMs, () => {
      void this.#clock.slicer
        .startJob("", "proxies")
        .checkpoint("queries")
        .then(() => {
          this.#coalesceTimer = undefined;
          if (!this.#isOver) this.#evaluate();
        });
    });
  }

  #evaluate(): void {
    const outcome = this.#dependencies.run<ProxyState | undefined>(this.#make);
    if (this.#mustWait(outcome)) return;
    const { value, refusal, seen } = outcome;
    if (value === undefined && refusal === undefined) return;
    this.#reportIncomplete(value === undefined ? undefined : refusal);
    if (value !== undefined && this.#madeOf !== undefined && isSame(seen, this.#madeOf)) return;
    this.#madeOf = value === undefined ? undefined : seen;
    this.#state = value;
    this.#refusal = value === undefined ? refusal : undefined;
    for (const fn of this.#readers) fn();
  }

  #reportIncomplete(refusal: unknown): void {
    const gap = refusal === undefined ? undefined : messageOf(refusal);
    if (gap !== undefined && gap !== this.#gap) this.#lacks(gap);
    this.#gap = gap;
  }

  /** Reports whether to wait for pending sources before publishing. */
  #mustWait({ value, isWaiting, refusal }: Outcome<ProxyState | undefined>): boolean {
    const isNearlyThere = value !== undefined || refusal !== undefined;
    if (!isWaiting || !isNearlyThere) {
      this.#pendingTimer?.[Symbol.dispose]();
      this.#pendingTimer = undefined;
      this.#hasTimedOut = false;
      return isWaiting;
    }
    this.#pendingTimer ??= this.#clock.after(pendingTimeoutMs, () => {
      this.#hasTimedOut = true;
      this.#evaluate();
    });
    return !this.#hasTimedOut;
  }
}

function isSame(one: ReadonlyMap<string, unknown>, other: ReadonlyMap<string, unknown>): boolean {
  return one.size === other.size && [...one].every(([key, value]) => other.get(key) === value);
}
