/** Renders each shared result once, under the agent's retention budget. */
import {
  type MaybeSliced,
  type SlicedWork,
  afterWork,
  completeWork,
  isSliced,
  startWork,
} from "../lib/async/sliced-work.ts";
import { SlicedResult } from "../lib/async/sliced-result.ts";
import { slicerOf } from "../lib/async/time-slicer.ts";
import type { Clock } from "../lib/clock.ts";
import type { RetainedMap, Retention } from "../lib/retention/retention.ts";
import { ListPieces } from "./list-pieces.ts";

const utf8 = new TextEncoder();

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
  /** Without it, long work does not yield to other requests. */
  readonly clock?: Clock | undefined;
  /** Without it, the listener compresses each response. */
  readonly gzip?: Compressor | undefined;
}

export class Renderings {
  readonly retention: Retention;
  readonly pieces: ListPieces;
  readonly gzip: Compressor | undefined;
  readonly #clock: Clock | undefined;
  readonly #memos: RetainedMap<string, WeakMap<object, unknown>>;
  #lastList: readonly object[] = [];

  constructor(retention: Retention, { clock, gzip }: RenderingsDeps = {}) {
    const slicer = clock && slicerOf(clock);
    this.retention = retention;
    this.pieces = new ListPieces(retention, () => slicer?.next("renderings"));
    this.gzip = gzip;
    this.#clock = clock;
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

  /** Returns the bytes of `render()`, once for each `shared` value and `variant`. */
  bytesOf(
    shared: object,
    variant: string,
    render: () => SlicedWork<string>,
  ): Uint8Array | Promise<Uint8Array> {
    return this.retention.derive(shared, variant, () =>
      this.finish(afterWork(startWork(render()), (text: string) => utf8.encode(text))),
    );
  }

  /** Runs long work in slices, once for each `shared` value and `variant`. */
  resultOf<T>(shared: object, variant: unknown, work: () => SlicedWork<T>): Promise<T> {
    return this.retention.derive(shared, variant, () => this.runSliced(work()));
  }

  /** Returns a result that is available, or runs its work in slices. */
  finish<T>(outcome: MaybeSliced<T>): T | Promise<T> {
    return isSliced(outcome) ? this.runSliced(outcome) : outcome;
  }

  runSliced<T>(work: SlicedWork<T>): Promise<T> {
    return this.#clock === undefined
      ? Promise.resolve(completeWork(work))
      : new SlicedResult(this.#clock, work).done();
  }
}
