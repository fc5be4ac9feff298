/** Renders each shared result once, under the agent's retention budget. */
import type { MaybeSliced } from "../lib/async/sliced-work.ts";
import type { RetainedMap, Retention } from "../lib/retention/retention.ts";
import { ListPieces } from "./list-pieces.ts";
import type { Slicer } from "../lib/scheduling/slicer.ts";

/** Content encoding. */
export interface Compressor {
  /** `accepts` is the `Accept-Encoding` header. */
  isAccepted(accepts: string | undefined): boolean;
  shouldCompress(body: string | Uint8Array, accepts: string | undefined): boolean;
  compress(body: string | Uint8Array): Uint8Array;
  /** Retains nothing. Returns `undefined` for a body that is too small to gain, or too large for the event loop. */
  compressAtOnce(body: Uint8Array): Uint8Array | undefined;
  /** See `PiecedList`. */
  readonly deflate: (bytes: Uint8Array) => Uint8Array;
}

export interface RenderingsDeps {
  /** Without it, the listener compresses each response. */
  readonly gzip?: Compressor | undefined;
}

export class Renderings {
  readonly retention: Retention;
  readonly pieces: ListPieces;
  readonly gzip: Compressor | undefined;
  readonly #memos: RetainedMap<string, WeakMap<object, unknown>>;
  #lastList: readonly object[] = [];

  constructor(retention: Retention, { gzip }: RenderingsDeps = {}) {
    this.retention = retention;
    this.pieces = new ListPieces(retention);
    this.gzip = gzip;
    this.#memos = retention.map();
  }

  /** Returns the partial results that the last computation under `key` left. `bytes` estimates their size. */
  memoOf<T>(key: string, bytes: number): WeakMap<object, T> {
    const memo = this.#memos.get(key) ?? new WeakMap();
    this.#memos.set(key, memo, key.length + bytes);
    return memo as WeakMap<object, T>;
  }

  /**
   * Returns one list for consecutive responses with the same row. A rendering of the stored row itself would live as
   * long as the row, outside the budget.
   */
  listOf(row: object): readonly object[] {
    if (this.#lastList[0] !== row) this.#lastList = [row];
    return this.#lastList;
  }
}

/** Runs long work once for each `shared` value and `variant`. */
export function renderOnce<T>(
  { renderings, slicer }: { readonly renderings: Renderings; readonly slicer: Slicer },
  [shared, variant]: readonly [shared: object, variant: unknown],
  work: () => MaybeSliced<T>,
): T | Promise<T> {
  return slicer.run(renderings.retention.deriveWork(shared, variant, work), "renderings");
}
