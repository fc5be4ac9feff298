/** Holds a source's value and its freshness. */
import { computed, signal, type ReadonlySignal } from "@preact/signals-core";
import type { Reading } from "../../client/http/http-client.ts";
import type { Problem } from "../../client/http/problem.ts";
import type { BaseClock } from "../../lib/clock.ts";
import type { Freshness } from "./live.ts";
import type { Subscriptions, TokenRejection } from "./subscriptions.ts";
import { isTokenRejection } from "./token.ts";

/** Cached value from an earlier subscription. */
export interface CachedValue<T> {
  readonly value: T;
  readonly asOfMs: number | undefined;
}

/** Freshness of the value itself, before the connection state is applied. */
interface ValueState extends Omit<Freshness, "isLive"> {
  /** True if the value matches the agent's as long as changes keep arriving. */
  readonly isCurrent: boolean;
}

const unknown: ValueState = {
  isCurrent: false,
  asOfMs: undefined,
  isStale: false,
  isFiltered: false,
  problem: undefined,
  retryAtMs: undefined,
};

export class ValueStore<T> {
  readonly value: ReadonlySignal<T | undefined>;
  readonly freshness: ReadonlySignal<Freshness>;
  readonly #value;
  readonly #state = signal(unknown);
  #rejection: TokenRejection | undefined;
  readonly #clock: BaseClock;
  readonly #subscriptions: Subscriptions;

  constructor(clock: BaseClock, subscriptions: Subscriptions, seen: CachedValue<T> | undefined) {
    this.#clock = clock;
    this.#subscriptions = subscriptions;
    this.#value = signal<T | undefined>(seen?.value);
    this.#state.value = { ...unknown, asOfMs: seen?.asOfMs };
    this.value = this.#value;
    this.freshness = computed(() => this.#freshness());
  }

  /** Stores the result of a read. */
  put({ value, isFiltered = false }: Reading<T>, { isStale }: { readonly isStale: boolean }): void {
    this.withdrawRejection();
    this.#value.value = value;
    this.#state.value = { ...unknown, isCurrent: true, asOfMs: this.#clock.wallMs(), isStale, isFiltered };
  }

  /** Stores the value after changes were applied. */
  change(value: T): void {
    this.#value.value = value;
    this.confirm();
  }

  /** Marks the value as still current. */
  confirm(): void {
    const { isStale, isFiltered } = this.#state.peek();
    this.#state.value = { ...unknown, isCurrent: true, asOfMs: this.#clock.wallMs(), isStale, isFiltered };
  }

  /** Marks the value as no longer updated, but keeps it. */
  markStale(): void {
    const state = this.#state.peek();
    if (state.isCurrent) {
      this.#state.value = { ...state, isCurrent: false, asOfMs: this.freshness.peek().asOfMs };
    }
  }

  clear(): void {
    this.withdrawRejection();
    this.#value.value = undefined;
    this.#state.value = unknown;
  }

  /** Records a failed read. `retryMs` is undefined if the error is not retryable. */
  fail(problem: Problem, retryMs: number | undefined): void {
    this.markStale();
    if (isTokenRejection(problem) && this.#rejection === undefined) {
      const { tokenRejections } = this.#subscriptions;
      this.#rejection = { problem, atMs: this.#clock.wallMs() };
      tokenRejections.value = [...tokenRejections.peek(), this.#rejection];
    }
    const retryAtMs = retryMs === undefined ? undefined : this.#clock.wallMs() + retryMs;
    this.#state.value = { ...this.#state.peek(), problem, retryAtMs };
  }

  /** Stops reporting that the token was rejected. Another source may still do so. */
  withdrawRejection(): void {
    if (this.#rejection === undefined) return;
    const { tokenRejections } = this.#subscriptions;
    tokenRejections.value = tokenRejections.peek().filter((one) => one !== this.#rejection);
    this.#rejection = undefined;
  }

  get hasFailed(): boolean {
    return this.#state.peek().problem !== undefined;
  }

  /** Returns a snapshot for the cache. */
  seen(): CachedValue<T> | undefined {
    const value = this.#value.peek();
    return value === undefined ? undefined : { value, asOfMs: this.freshness.peek().asOfMs };
  }

  #freshness(): Freshness {
    const { isCurrent, asOfMs, isStale, isFiltered, problem, retryAtMs } = this.#state.value;
    const { state, hasLeader, lastContactMs = 0 } = this.#subscriptions.status.value;
    const isUnreachable = state.kind === "failure";
    return {
      isLive: isCurrent && (state.kind === "live" || state.kind === "absent"),
      asOfMs: isCurrent && asOfMs !== undefined ? Math.max(asOfMs, lastContactMs) : asOfMs,
      isStale,
      isFiltered,
      problem: isUnreachable ? state.problem : (problem ?? (hasLeader ? undefined : { kind: "leaderless" })),
      retryAtMs: isUnreachable ? state.retryAtMs : retryAtMs,
    };
  }
}
