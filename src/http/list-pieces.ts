/**
 * Renders long lists of immutable rows in pieces, and reuses each piece whose rows are unchanged.
 *
 * A piece is found by its first row, so an insertion or a deletion renders only the piece that it falls into.
 */
import type { RetainedMap, Retention } from "../lib/retention/retention.ts";

const utf8 = new TextEncoder();

export interface PieceLimits {
  readonly rowsMax: number;
  /** Shorter pieces are not retained, so that changes cannot fragment a list. */
  readonly rowsMin: number;
  /** Only this much of a list is retained, or its end would evict its beginning. */
  readonly listBytesMax: number;
}

const defaultLimits: PieceLimits = { rowsMax: 1_024, rowsMin: 256, listBytesMax: 32 * 1024 * 1024 };

type Json<T> = (row: T) => string;

interface Piece {
  readonly json: Json<never>;
  readonly rows: readonly object[];
  /** The JSON of each row, after a comma. */
  readonly bytes: Uint8Array;
}

export class ListPieces {
  readonly #byFirstRow: RetainedMap<object, Piece>;
  readonly #limits: PieceLimits;

  constructor(retention: Retention, limits: PieceLimits = defaultLimits) {
    this.#byFirstRow = retention.map();
    this.#limits = limits;
  }

  /** Yields the JSON array of `rows`. Pieces are shared among calls with the same `json`. */
  async *render<T extends object>(rows: readonly T[], json: Json<T>): AsyncGenerator<Uint8Array | string> {
    const { rowsMin, listBytesMax } = this.#limits;
    let sentBytes = 0;
    yield "[";
    for (let at = 0; at < rows.length;) {
      let piece = this.#retainedAt(rows, json, at);
      if (piece === undefined) {
        piece = this.#renderPiece(rows, json, at);
        const { length } = piece.bytes;
        // The piece may outlive its rows, which take about as much as their JSON.
        if (sentBytes + length <= listBytesMax && piece.rows.length >= rowsMin)
          this.#byFirstRow.set(rows[at] as T, piece, 2 * length);
      }
      yield at === 0 ? piece.bytes.subarray(1) : piece.bytes;
      sentBytes += piece.bytes.length;
      at += piece.rows.length;
    }
    yield "]";
  }

  /** Renders the rows from `start` up to the next reusable piece. */
  #renderPiece<T extends object>(rows: readonly T[], json: Json<T>, start: number): Piece {
    const endMax = Math.min(rows.length, start + this.#limits.rowsMax);
    let text = "";
    let end = start;
    do {
      text += `,${json(rows[end] as T)}`;
      end += 1;
    } while (end < endMax && this.#retainedAt(rows, json, end) === undefined);
    return { json, rows: rows.slice(start, end), bytes: utf8.encode(text) };
  }

  #retainedAt<T extends object>(rows: readonly T[], json: Json<T>, at: number): Piece | undefined {
    const piece = this.#byFirstRow.get(rows[at] as T);
    return piece?.json === json && piece.rows.every((row, offset) => row === rows[at + offset])
      ? piece
      : undefined;
  }
}
