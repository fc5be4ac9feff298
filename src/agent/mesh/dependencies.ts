/**
 * Automatic dependency tracking for proxy states.
 *
 * A state is a function of server and agent data. Each source that the function reads is watched, and each that it
 * stops reading is released. So there is no hand-written list of watches to get wrong.
 */
import { stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { UnknownProxyError } from "../../mesh/unknown-proxy.ts";
import { isThrottled, isTransient, mayRetry } from "../../wire/rpc/error-text.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import type { CacheSubscription } from "../cache/cache.ts";

/** A watchable value. */
export interface Source<R> {
  /** Identifies the value. Equal keys share one watch. */
  readonly key: string;
  /** Identifies the value across tokens, if the proxy keeps it when another token may not read it. */
  readonly name?: string;
  /** The datacenter that is asked, if the request names one. */
  readonly datacenter?: string | undefined;
  /** Starts watching, and calls `changed` whenever the value may have changed. */
  hold(changed: () => void): CacheSubscription<R>;
}

/** A source's status and last value. `error` says why it is not current. */
export type Input<R> =
  | {
      readonly status: "known";
      readonly value: R;
      readonly error: unknown;
      readonly isFiltered: boolean;
      readonly hasFailed: boolean;
    }
  | { readonly status: "unknown"; readonly value?: undefined; readonly error: unknown }
  /** A retry would fail alike. The value is from before the refusal. */
  | { readonly status: "refused"; readonly value: R | undefined; readonly error: unknown };

/** Reads a source and records the dependency. */
export type ReadInput = <R>(source: Source<R>) => Input<R>;

/** An outage counts against a known value after this time. A watch that has recovered shows it within half of it. */
const outageMs = 60_000;

export const mayPass = (error: unknown): boolean =>
  isTransient(error) || isThrottled(error) || mayRetry(error, true);

function toInput<R>({
  reply: value,
  error,
  ageMs = Infinity,
  isFiltered = false,
}: CacheSubscription<R>): Input<R> {
  if (error instanceof PermissionDeniedError || error instanceof UnknownProxyError) {
    return { status: "refused", value, error };
  }
  if (value !== undefined) {
    return {
      status: "known",
      value,
      error: ageMs > outageMs ? error : undefined,
      isFiltered,
      hasFailed: error !== undefined,
    };
  }
  return mayPass(error) ? { status: "unknown", error } : { status: "refused", value, error };
}

export class Dependencies implements Disposable {
  readonly #changed: () => void;
  readonly #held = new Map<string, CacheSubscription<unknown>>();

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  /**
   * Runs `make` and watches the sources that it read. Returns their inputs by key. A source keeps its input for the
   * whole run, also if it changes during a pause. Runs must not overlap.
   */
  *run<T>(make: (read: ReadInput) => SlicedWork<T>): SlicedWork<{
    readonly result: T;
    readonly inputs: ReadonlyMap<string, Input<unknown>>;
  }> {
    const inputs = new Map<string, Input<unknown>>();
    const result = yield* make(
      <R>(source: Source<R>) =>
        getOrCreate(inputs, source.key, () => toInput(this.#hold(source))) as Input<R>,
    );
    let releasedCount = 0;
    for (const [key, held] of this.#held) {
      if (inputs.has(key)) continue;
      this.#held.delete(key);
      held[Symbol.dispose]();
      if ((releasedCount += 1) % stepsPerYield === 0) yield;
    }
    return { result, inputs };
  }

  [Symbol.dispose](): void {
    for (const held of this.#held.values()) held[Symbol.dispose]();
    this.#held.clear();
  }

  #hold<R>(source: Source<R>): CacheSubscription<R> {
    const known = this.#held.get(source.key) as CacheSubscription<R> | undefined;
    if (known !== undefined) return known;
    const held = source.hold(this.#changed);
    this.#held.set(source.key, held);
    return held;
  }
}
