/** Removes the rows that a caller may not read from a reply, and tracks `ResultsFilteredByACLs` for it. */
import { peerAuthorizer, type Authorizer } from "../acl/authorizer.ts";
import { visibleRows, type MayRead, type RowFilter } from "../acl/visible.ts";
import type { Clock } from "../lib/clock.ts";
import type { ReadMeta } from "./blocking.ts";
import type { Caller } from "./context.ts";
import { collectSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { mapChunks } from "../lib/async/time-slicer.ts";

/** The ways in which a request narrows a list. None of them may affect `ResultsFilteredByACLs`. */
export interface Narrowing<T> {
  /** Runs on readable rows only. */
  readonly filter?: RowFilter<T>;
  /**
   * Reads the list without the selectors, such as tags and node metadata, that the store has applied already.
   * `undefined` if the request has none.
   */
  readonly unselected?: (() => readonly T[] | Promise<readonly T[]>) | undefined;
}

export class AclFilter {
  #caller: Pick<Caller, "authorizer" | "secret">;
  readonly #peer: string;
  #hides = false;

  /**
   * Create it with the reply, so that a blocking query uses the current permissions. `peer` names the peer that the
   * rows are imported from.
   */
  constructor(caller: Pick<Caller, "authorizer" | "secret">, peer = "") {
    this.#caller = caller;
    this.#peer = peer;
  }

  /** Returns the readable rows that pass the filter; the list itself if nothing is hidden and there is no filter. */
  rows<T>(all: readonly T[], may: MayRead<T>, { filter }: Pick<Narrowing<T>, "filter"> = {}): readonly T[] {
    const authorizer = peerAuthorizer(this.#caller.authorizer, this.#peer);
    const { rows, hides } = visibleRows(authorizer, all, { may, filter });
    this.#hides ||= hides;
    return rows;
  }

  /** Tests one row of a list that the caller walks itself. */
  keeps(may: (authorizer: Authorizer) => boolean): boolean {
    const isReadable = may(peerAuthorizer(this.#caller.authorizer, this.#peer));
    this.#hides ||= !isReadable;
    return isReadable;
  }

  /** Like `rows`, and lets other requests run while it checks a long list. The permissions are those at its start. */
  async slicedRows<T>(
    server: { readonly clock: Clock },
    found: readonly T[] | Promise<readonly T[]>,
    { may, filter, unselected }: Narrowing<T> & { readonly may: MayRead<T> },
  ): Promise<readonly T[]> {
    const authorizer = peerAuthorizer(this.#caller.authorizer, this.#peer);
    if (authorizer.isUnlimited && filter === undefined) return found;
    // Read before the first pause, so that both lists are of one state.
    const others = !authorizer.isUnlimited && this.#reportsFiltering ? unselected?.() : undefined;
    const all = found instanceof Promise ? await found : found;
    const parts = await mapChunks(server.clock, all, (slice) =>
      visibleRows(authorizer, slice, { may, filter }),
    );
    const hides = parts.some((part) => part.hides);
    this.#hides ||= hides;
    if (others !== undefined)
      this.#hides ||= (
        await mapChunks(server.clock, await others, (slice) => slice.every((row) => may(authorizer, row)))
      ).includes(false);
    return hides || filter !== undefined
      ? ([] as readonly T[]).concat(...parts.map(({ rows }) => rows))
      : all;
  }

  /** Keeps the present permissions for all further checks, so that a reply made in slices has one set of them. */
  pinPermissions(): void {
    const { authorizer, secret } = this.#caller;
    this.#caller = { authorizer, ...(secret !== undefined && { secret }) };
  }

  /** Returns the row, or `undefined` if it may not be read. */
  row<T>(row: T, may: MayRead<T>): T | undefined {
    return this.rows([row], may)[0];
  }

  /** Like `rows`, for the values of a map. */
  map<T>(
    rows: Readonly<Record<string, T>>,
    may: (authorizer: Authorizer, name: string, row: T) => boolean,
    filter?: RowFilter<T>,
  ): Readonly<Record<string, T>> {
    if (this.#caller.authorizer.isUnlimited && filter === undefined) return rows;
    const all = Object.entries(rows);
    const visible = this.rows(all, (authorizer, [name, row]) => may(authorizer, name, row), {
      filter: filter && (([, row]) => filter(row)),
    });
    return visible === all ? rows : Object.fromEntries(visible);
  }

  /** Like `map`, and lets other requests run while it checks a large map. */
  async slicedMap<T>(
    server: { readonly clock: Clock },
    rows: Readonly<Record<string, T>>,
    { may, filter }: { readonly may: MayRead<readonly [string, T]>; readonly filter?: RowFilter<T> },
  ): Promise<Readonly<Record<string, T>>> {
    if (this.#caller.authorizer.isUnlimited && filter === undefined) return rows;
    const entryOf = (name: string): readonly [string, T] => [name, rows[name] as T];
    const all = Object.keys(rows);
    const visible = await this.slicedRows(server, all, {
      may: (authorizer, name) => may(authorizer, entryOf(name)),
      filter: filter && ((name) => filter(rows[name] as T)),
    });
    if (visible === all) return rows;
    const shown = Object.create(null) as Record<string, T>;
    await mapChunks(server.clock, visible, (names) => {
      for (const name of names) shown[name] = rows[name] as T;
    });
    return shown;
  }

  /** Like `rows`, as a part of sliced work. Pin the permissions first. */
  *readableRows<T>(all: readonly T[], may: MayRead<T>): SlicedWork<readonly T[]> {
    if (this.#caller.authorizer.isUnlimited) return all;
    const authorizer = peerAuthorizer(this.#caller.authorizer, this.#peer);
    const readable = yield* collectSliced(all, (row) => (may(authorizer, row) ? row : undefined));
    if (readable.length === all.length) return all;
    this.#hides = true;
    return readable;
  }

  /** Records that the endpoint has skipped an unreadable row itself. */
  recordHidden(): void {
    this.#hides = true;
  }

  /** Sets `ResultsFilteredByACLs` if something was hidden. */
  markFiltered(meta: ReadMeta): ReadMeta {
    return this.#hides && this.#reportsFiltering ? { ...meta, ResultsFilteredByACLs: true } : meta;
  }

  /** Anonymous callers do not learn that results were filtered. */
  get #reportsFiltering(): boolean {
    return this.#caller.secret !== "";
  }
}
