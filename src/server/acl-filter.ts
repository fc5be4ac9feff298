/** Removes the rows that a caller may not read from a reply, and tracks `ResultsFilteredByACLs` for it. */
import { peerAuthorizer, type Authorizer } from "../acl/authorizer.ts";
import { type MayRead, type RowFilter, filterRows, derivedFilter } from "../acl/visible.ts";
import type { Checks } from "../wire/acl/access.ts";
import type { ReadMeta } from "./blocking.ts";
import type { Caller } from "./context.ts";
import {
  type SlicedWork,
  afterWork,
  asSliced,
  forEachSliced,
  isSliced,
  type MaybeSliced,
} from "../lib/async/sliced-work.ts";
import { SharedWork } from "../lib/async/shared-work.ts";
import { getOrCreate } from "../lib/collections/get-or-create.ts";
import type { Scope } from "../state/store/scope.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { checksPerYield, unselectedKey, type FollowedList } from "./checked-lists.ts";

/** A shorter list is checked and filtered anew for each reader. */
const sharedRowsMin = 64;
/** A subscriber is certain to read the next version, and pays for little else. */
const subscribedRowsMin = 4;
/** Different filters of one list whose results its readers share. */
const sharedFiltersMax = 8;

/** Selects the rows of a list. Only `may` affects `ResultsFilteredByACLs`. */
interface Selection<T> {
  /** Readers of one list share its check if they pass the same function. */
  readonly may: MayRead<T>;
  /** From `CheckedLists.follow`: only the rows that have changed since the token's last read are checked. */
  readonly list?: FollowedList<T> | undefined;
  /** Runs on readable rows only. */
  readonly filter?: RowFilter<T>;
  /**
   * Reads the list without the selectors, such as tags and node metadata, that the store has applied already.
   * `undefined` if the request has none.
   */
  readonly unselected?: (() => MaybeSliced<readonly T[]>) | undefined;
  /** The checks that `may` executes. `unselected` is not read for a caller who passes them for every name. */
  readonly checks?: Checks<never>;
}

/** By authorizer and test: the checks of one list that are in progress, or have hidden nothing. */
type ListChecks = WeakMap<Authorizer, WeakMap<object, SharedWork<readonly unknown[]>>>;

export class AclFilter {
  #caller: Pick<Caller, "authorizer" | "secret" | "onChange">;
  readonly #peer: string;
  readonly #retention: Retention | undefined;
  #hides = false;

  /**
   * Create it with the reply, so that a blocking query uses the current permissions. `peer` names the peer that the
   * rows are imported from.
   */
  constructor(caller: Pick<Caller, "authorizer" | "secret"> & { readonly scope?: Scope }, peer = "") {
    this.#retention = caller.scope?.retention;
    this.#caller = caller;
    this.#peer = peer;
  }

  /**
   * Returns the readable rows that pass the filter; the list itself if nothing is hidden and there is no filter. The
   * permissions are those at the call.
   */
  rows<T>(found: MaybeSliced<readonly T[]>, selection: Selection<T>): MaybeSliced<readonly T[]> {
    const { authorizer: own } = this.#caller;
    if (own.isUnlimited && selection.filter === undefined) return found;
    // Read before the first pause, so that both lists are of one state.
    const others = !own.isUnlimited && this.#reportsFiltering ? this.#readUnselected(selection) : undefined;
    // A watcher's usual change needs no generator.
    if (selection.list !== undefined && (others ?? selection.filter) === undefined && !isSliced(found)) {
      return this.#readable(own, found, selection);
    }
    return this.#select<T>(own, { found, others }, selection);
  }

  #readUnselected<T>({ unselected, checks, list }: Selection<T>): MaybeSliced<readonly T[]> | undefined {
    if (unselected === undefined || checks === undefined || !this.mayReadAll(checks)) return unselected?.();
    list?.lists.forget(unselectedKey(list.key));
    return undefined;
  }

  *#select<T>(
    authorizer: Authorizer,
    {
      found,
      others,
    }: { readonly found: MaybeSliced<readonly T[]>; readonly others: MaybeSliced<readonly T[]> | undefined },
    { may, filter, list }: Selection<T>,
  ): SlicedWork<readonly T[]> {
    const all = isSliced<readonly T[]>(found) ? yield* found : found;
    const readable = authorizer.isUnlimited
      ? all
      : yield* asSliced(this.#readable(authorizer, all, { may, list }));
    if (others !== undefined && !this.#hides) {
      yield* this.#select<T>(
        authorizer,
        { found: others, others: undefined },
        { may, list: list && { ...list, key: unselectedKey(list.key) } },
      );
    } else if (others !== undefined) list?.lists.forget(unselectedKey(list.key));
    return filter === undefined ? readable : yield* this.#sharedFilter(readable, filter);
  }

  #readable<T>(
    authorizer: Authorizer,
    all: readonly T[],
    selection: Selection<T>,
  ): MaybeSliced<readonly T[]> {
    return afterWork(this.#sharedCheck(authorizer, all, selection), (readable: readonly T[]) => {
      this.#hides ||= readable !== all;
      return readable;
    });
  }

  /** Forgets a failure, which may come from a budget of CPU time. */
  *#sharedFilter<T>(rows: readonly T[], filter: NonNullable<RowFilter<T>>): SlicedWork<readonly T[]> {
    const { text } = filter;
    if (text === undefined || rows.length < sharedRowsMin || this.#retention === undefined) {
      return yield* filterRows(rows, filter);
    }
    const results = this.#retention.derive(
      rows,
      "filters",
      () => new Map<string, SharedWork<readonly T[]>>(),
    );
    const work = results.get(text) ?? new SharedWork(filterRows(rows, filter));
    if (results.size < sharedFiltersMax) results.set(text, work);
    try {
      return yield* work.remaining();
    } catch (error) {
      results.delete(text);
      throw error;
    }
  }

  #sharedCheck<T>(
    authorizer: Authorizer,
    all: readonly T[],
    { may, list }: Selection<T>,
  ): MaybeSliced<readonly T[]> {
    const scoped = peerAuthorizer(authorizer, this.#peer);
    const rowsMin = this.#caller.onChange === undefined ? sharedRowsMin : subscribedRowsMin;
    if (all.length < rowsMin || this.#retention === undefined) {
      list?.lists.forget(list.key);
      return check(scoped, all, may);
    }

    const checking =
      list === undefined
        ? check(scoped, all, may)
        : list.lists.check(all, { list, authorizer, isReadable: (row) => may(scoped, row) });
    if (
      !isSliced<readonly T[]>(checking) ||
      all.length <= checksPerYield ||
      list?.lists.isKnown(list.key, authorizer) === true
    ) {
      return checking;
    }

    // `CheckedLists` knows only finished checks of followed lists.
    const byAuthorizer = this.#retention.derive(all, "ACL checks", (): ListChecks => new WeakMap());
    const byTest = getOrCreate(byAuthorizer, scoped, () => new WeakMap());
    const shared = getOrCreate(byTest, may, () => {
      const work = new SharedWork<readonly unknown[]>(checking);
      // A copy is outside the retention budget, so only its readers may hold it.
      work.whenComplete((readable) => void ((readable !== all || list !== undefined) && byTest.delete(may)));
      return work;
    });
    return shared.remaining() as SlicedWork<readonly T[]>;
  }

  /** Like `rows`, for a map. `may` gets the names, and `filter` the values. */
  *map<T>(
    rows: Readonly<Record<string, T>>,
    { may, list, filter }: Pick<Selection<string>, "may" | "list"> & { readonly filter?: RowFilter<T> },
  ): SlicedWork<Readonly<Record<string, T>>> {
    if (this.#caller.authorizer.isUnlimited && filter === undefined) return rows;
    const retention = list && this.#retention;
    const all = retention?.derive(rows, "names", () => Object.keys(rows)) ?? Object.keys(rows);
    const byName = filter && derivedFilter(filter, (name: string) => filter(rows[name] as T));
    const visible = yield* asSliced(this.rows(all, { may, list, filter: byName }));
    if (visible === all) return rows;
    const pick = () => picked(rows, visible);
    return yield* asSliced(retention?.deriveWork(visible, "picked", pick) ?? pick());
  }

  /** Tests one row of a list that the caller walks itself. */
  keeps<T>(row: T, may: MayRead<T>): boolean {
    const authorizer = peerAuthorizer(this.#caller.authorizer, this.#peer);
    const isReadable = authorizer.isUnlimited || may(authorizer, row);
    this.#hides ||= !isReadable;
    return isReadable;
  }

  /** Tests whether the caller passes the checks for every name. A token that is being recorded needs each check. */
  mayReadAll(checks: Checks<never>): boolean {
    const { authorizer } = this.#caller;
    const scoped = peerAuthorizer(authorizer, this.#peer);
    return (
      authorizer.probe === undefined &&
      checks.every(({ permission, extent }) => extent === undefined && scoped.mayAll(permission, ""))
    );
  }

  /** Keeps the present permissions for all further checks, so that a reply made in slices has one set of them. */
  pinPermissions(): void {
    const { authorizer, secret } = this.#caller;
    this.#caller = { authorizer, ...(secret !== undefined && { secret }) };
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

function* picked<T>(
  rows: Readonly<Record<string, T>>,
  names: readonly string[],
): SlicedWork<Readonly<Record<string, T>>> {
  const shown = Object.create(null) as Record<string, T>;
  yield* forEachSliced(names, (name) => {
    shown[name] = rows[name] as T;
  });
  return shown;
}

/** Returns the readable rows. Copies the list only if one is hidden. */
function* check<T>(authorizer: Authorizer, all: readonly T[], may: MayRead<T>): SlicedWork<readonly T[]> {
  let readable: T[] | undefined;
  for (let at = 0; at < all.length; at += 1) {
    if (at > 0 && at % checksPerYield === 0) yield;
    const row = all[at] as T;
    if (may(authorizer, row)) readable?.push(row);
    else readable ??= all.slice(0, at);
  }
  return readable ?? all;
}
