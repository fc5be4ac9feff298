/**
 * Sums the last minute's load by caller and operation, in fixed memory and without a timer.
 *
 * This is Space-Saving (Metwally et al., 2005) with batched evictions: a full table drops its lighter half. New rows
 * inherit the heaviest dropped weight as a credit. The credit ages like load, and only decides evictions.
 */
import { getOrCreate } from "../collections/get-or-create.ts";

export const rowsMax = 2_048;
const bucketCount = 6;
const column = { requests: 0, errors: 1, bytes: 2, threadMs: 3, credit: 4 } as const;
const width = 5;
const noCells: readonly number[] = Array.from({ length: bucketCount * width }, () => 0);

export interface Usage {
  readonly requests: number;
  readonly errors: number;
  readonly bytes: number;
  readonly threadMs: number;
}

export interface Row {
  readonly accessor: string;
  readonly address: string;
  readonly operation: string;
  readonly cells: Float64Array;
  watches: number;
  isEvicted: boolean;
}

export type CallerTotals = Usage & Omit<Row, "cells" | "isEvicted">;

/** Address and operation of the row that sums all evicted ones. */
export const otherCallers = "(other)";

/** Estimates milliseconds of thread time, including the I/O that no request measures. */
export function weightOf({ threadMs, requests, bytes }: Omit<Usage, "errors">, watches: number): number {
  return threadMs + requests / 50 + bytes / 200_000 + watches / 10;
}

export class CallerTable {
  #rows: Row[] = [];
  /** By operation, accessor and address, so that a lookup builds no key. */
  readonly #index = new Map<string, Map<string, Map<string, Row>>>();
  #inherited = [...noCells];
  readonly #other = this.#newRow("", otherCallers, otherCallers);
  #last: Row | undefined;
  /** First cell of the current bucket. */
  #at = 0;

  /** The next call may evict the row. After that, it is valid only for `watch`. */
  rowOf(accessor: string, address: string, operation: string): Row {
    const last = this.#last;
    if (last?.operation === operation && last.address === address && last.accessor === accessor) return last;
    let row = this.#index.get(operation)?.get(accessor)?.get(address);
    if (row === undefined) {
      if (this.#rows.length >= rowsMax) this.#evictHalf();
      this.#insert((row = this.#newRow(accessor, address, operation)));
    }
    return (this.#last = row);
  }

  add({ cells }: Row, usage: Usage): void {
    increase(cells, this.#at + column.requests, usage.requests);
    increase(cells, this.#at + column.errors, usage.errors);
    increase(cells, this.#at + column.bytes, usage.bytes);
    increase(cells, this.#at + column.threadMs, usage.threadMs);
  }

  /** Moves one open watch between rows, either of which may be absent. Returns `to`. */
  watch(from: Row | undefined, to: Row | undefined): Row | undefined {
    if (from !== undefined) (from.isEvicted ? this.#other : from).watches -= 1;
    if (to !== undefined) to.watches += 1;
    return to;
  }

  /** Forgets the oldest `count` buckets. */
  rotate(count: number): void {
    const all = [this.#inherited, this.#other.cells, ...this.#rows.map(({ cells }) => cells)];
    for (let left = Math.min(count, bucketCount); left > 0; left -= 1) {
      this.#at = (this.#at + width) % noCells.length;
      for (const cells of all) cells.fill(0, this.#at, this.#at + width);
    }
  }

  /** Lists the rows that have any load. */
  totals(): readonly CallerTotals[] {
    return [...this.#rows, this.#other]
      .map(({ accessor, address, operation, watches, cells }) => {
        const { requests, errors, bytes, threadMs } = usageOf(cells);
        return { accessor, address, operation, watches, requests, errors, bytes, threadMs };
      })
      .filter((row) => weightOf(row, row.watches) > 0);
  }

  #newRow(accessor: string, address: string, operation: string): Row {
    return {
      accessor,
      address,
      operation,
      cells: Float64Array.from(this.#inherited),
      watches: 0,
      isEvicted: false,
    };
  }

  #insert(row: Row): void {
    const byAccessor = getOrCreate(this.#index, row.operation, () => new Map<string, Map<string, Row>>());
    getOrCreate(byAccessor, row.accessor, () => new Map<string, Row>()).set(row.address, row);
    this.#rows.push(row);
  }

  #evictHalf(): void {
    const ranked = this.#rows
      .map((row) => ({ row, rank: rankOf(row.cells, row.watches) }))
      .toSorted((a, b) => b.rank - a.rank);
    const evicted = ranked.splice(rowsMax / 2);
    const heaviest = evicted[0]?.row.cells ?? noCells;
    this.#inherited = noCells.map((_, at) =>
      at % width === column.credit ? rankOf(heaviest.slice(at - column.credit, at + 1), 0) : 0,
    );
    for (const { row } of evicted) {
      row.isEvicted = true;
      this.#other.watches += row.watches;
      row.cells.forEach((value, at) => increase(this.#other.cells, at, value));
    }
    this.#rows = [];
    this.#index.clear();
    for (const { row } of ranked) this.#insert(row);
  }
}

function increase(cells: Float64Array, at: number, by: number): void {
  cells[at] = (cells[at] ?? 0) + by;
}

function sumOf(cells: ArrayLike<number>, first: number): number {
  let sum = 0;
  for (let at = first; at < cells.length; at += width) sum += cells[at] ?? 0;
  return sum;
}

function usageOf(cells: ArrayLike<number>): Usage {
  return {
    requests: sumOf(cells, column.requests),
    errors: sumOf(cells, column.errors),
    bytes: sumOf(cells, column.bytes),
    threadMs: sumOf(cells, column.threadMs),
  };
}

function rankOf(cells: ArrayLike<number>, watches: number): number {
  return weightOf(usageOf(cells), watches) + sumOf(cells, column.credit);
}
