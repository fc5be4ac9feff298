/**
 * Renders long lists of immutable rows in pieces, and reuses each piece whose rows are unchanged.
 *
 * A piece is found by its first row, so an insertion or a deletion renders only the piece that it falls into. A piece
 * lives no longer than that row.
 */

const utf8 = new TextEncoder();

export interface PieceLimits {
  readonly rowsMax: number;
  /** Shorter pieces are not kept, so that changes cannot fragment a list. */
  readonly rowsMin: number;
  /** The cache starts anew after it has taken this many bytes. One list may fill half of it. */
  readonly bytesMax: number;
}

const defaultLimits: PieceLimits = { rowsMax: 1_024, rowsMin: 256, bytesMax: 64 * 1024 * 1024 };

interface Piece<T> {
  readonly rows: readonly T[];
  /** The JSON of each row, after a comma. */
  readonly bytes: Uint8Array;
}

interface Cache<T extends object> {
  byFirstRow: WeakMap<T, Piece<T>>;
  bytes: number;
}

export class ListPieces<T extends object> {
  readonly #json: (row: T) => string;
  readonly #limits: PieceLimits;
  /** Weak, so that a full garbage collection releases the pieces while no list is being sent. */
  #cached: WeakRef<Cache<T>> | undefined;

  constructor(json: (row: T) => string, limits: PieceLimits = defaultLimits) {
    this.#json = json;
    this.#limits = limits;
  }

  /** Yields the JSON array of `rows`. */
  async *render(rows: readonly T[]): AsyncGenerator<Uint8Array | string> {
    const { rowsMin, bytesMax } = this.#limits;
    const cached = this.#cache();
    let sentBytes = 0;
    yield "[";
    for (let at = 0; at < rows.length;) {
      let piece = cachedPieceAt(cached, rows, at);
      if (piece === undefined) {
        piece = this.#renderPiece(cached, rows, at);
        const { length } = piece.bytes;
        const fits = sentBytes + length <= bytesMax / 2 && cached.bytes < bytesMax;
        if (fits && piece.rows.length >= rowsMin) {
          cached.byFirstRow.set(rows[at] as T, piece);
          cached.bytes += length;
        }
      }
      yield at === 0 ? piece.bytes.subarray(1) : piece.bytes;
      sentBytes += piece.bytes.length;
      at += piece.rows.length;
    }
    yield "]";
  }

  #cache(): Cache<T> {
    const known = this.#cached?.deref();
    if (known !== undefined && known.bytes < this.#limits.bytesMax) return known;
    const made = { byFirstRow: new WeakMap<T, Piece<T>>(), bytes: 0 };
    // Empties a full cache in place, because lists that are still being sent hold it.
    if (known !== undefined) return Object.assign(known, made);
    this.#cached = new WeakRef(made);
    return made;
  }

  /** Renders the rows from `start` up to the next reusable piece. */
  #renderPiece(cached: Cache<T>, rows: readonly T[], start: number): Piece<T> {
    const endMax = Math.min(rows.length, start + this.#limits.rowsMax);
    let text = "";
    let end = start;
    do {
      text += `,${this.#json(rows[end] as T)}`;
      end += 1;
    } while (end < endMax && cachedPieceAt(cached, rows, end) === undefined);
    return { rows: rows.slice(start, end), bytes: utf8.encode(text) };
  }
}

function cachedPieceAt<T extends object>(
  cached: Cache<T>,
  rows: readonly T[],
  at: number,
): Piece<T> | undefined {
  const piece = cached.byFirstRow.get(rows[at] as T);
  return piece?.rows.every((row, offset) => row === rows[at + offset]) === true ? piece : undefined;
}
