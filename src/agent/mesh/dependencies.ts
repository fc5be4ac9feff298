/**
 * Automatic dependency tracking for proxy states.
 *
 * A state is a function of server and agent data. Each source that the function reads is watched, and each that it
 * stops reading is released. So there is no hand-written list of watches to get wrong.
 */
import { ProconsulError } from "../../lib/errors.ts";
import { UnknownProxyError } from "../../mesh/unknown-proxy.ts";
import { mayRetry } from "../../wire/rpc/error-text.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import type { CacheSubscription } from "../cache/cache.ts";

/** A watchable value. */
export interface Source<R> {
  /** Identifies the value. Equal keys share one watch. */
  readonly key: string;
  /** Starts watching, and calls `changed` whenever the value may have changed. */
  hold(changed: () => void): CacheSubscription<R>;
}

/** Reads a source and records the dependency. Returns `undefined` before its first value. */
export type ReadSource = <R>(source: Source<R>) => R | undefined;

/** Result of one evaluation. */
export interface Outcome<T> {
  readonly value: T | undefined;
  /** True if a source has no value yet. */
  readonly isWaiting: boolean;
  /** The first permanent error of a source, if any. */
  readonly refusal: unknown;
  /** Values that were read, by key. */
  readonly seen: ReadonlyMap<string, unknown>;
}

/** Reports whether a retry would fail alike, which it need not after unreachable servers. */
function isDefinitive(error: unknown): boolean {
  if (error instanceof UnknownProxyError || error instanceof PermissionDeniedError) return true;
  return error instanceof RpcError && !mayRetry(error, true);
}

export class Dependencies implements Disposable {
  readonly #changed: () => void;
  readonly #held = new Map<string, CacheSubscription<unknown>>();

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  get size(): number {
    return this.#held.size;
  }

  /** Runs `make` and watches the sources that it read. A thrown `ProconsulError` becomes the `refusal`. */
  run<T>(make: (read: ReadSource) => T): Outcome<T> {
    const seen = new Map<string, unknown>();
    let isWaiting = false;
    let refusal: unknown;
    const read: ReadSource = <R>(source: Source<R>): R | undefined => {
      const { reply, error } = this.#hold(source);
      seen.set(source.key, reply);
      if (reply !== undefined) return reply;
      if (isDefinitive(error)) refusal ??= error;
      else isWaiting = true;
      return undefined;
    };
    let value: T | undefined;
    try {
      value = make(read);
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      refusal = error;
    }
    for (const [key, held] of this.#held) {
      if (seen.has(key)) continue;
      this.#held.delete(key);
      held[Symbol.dispose]();
    }
    return { value, isWaiting, refusal, seen };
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
