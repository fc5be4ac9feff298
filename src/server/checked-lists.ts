/** Remembers which rows of a long list a token may read, so that the next version needs checks only for its changes. */
import type { Authorizer } from "../acl/authorizer.ts";
import { assert, must } from "../lib/assert.ts";
import { asSliced, isSliced, type MaybeSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { sameBytes } from "../lib/bytes/same-bytes.ts";
import type { KeyOf, ListEdits } from "../lib/collections/list-edits.ts";
import { referenceBytes, sharedEdits, type Base, type ListBases } from "../lib/retention/list-bases.ts";
import type { RetainedMap, Retention } from "../lib/retention/retention.ts";
import type { Scope } from "../state/store/scope.ts";

/** Rows that take well under a millisecond to check. */
export const checksPerYield = 512;
/** Different readable parts of one list that tokens share. */
const sharedViewsMax = 8;

/** Identifies a query across the versions of its list. The same name must imply the same test of a row. */
export interface FollowedList<T> {
  readonly lists: CheckedLists;
  readonly key: string;
  readonly keyOf: KeyOf<T>;
}

/** The readable part of a list that has hidden rows. */
interface View {
  /** 1 for each hidden row. */
  readonly hidden: Uint8Array;
  readonly rows: readonly unknown[];
}

interface Verdict {
  /** A change of permissions makes another object. Weak, since only the token cache is charged for its rules. */
  readonly authorizer: WeakRef<Authorizer>;
  base: Base;
  /** `undefined` if all rows are readable. */
  readonly view: View | undefined;
}

interface Checked extends Pick<Verdict, "view"> {
  readonly authorizer: Authorizer;
  readonly last: Verdict | undefined;
  readonly bytes: number;
}

export interface ListCheck<T> {
  readonly list: Omit<FollowedList<T>, "lists">;
  readonly authorizer: Authorizer;
  readonly isReadable: (row: T) => boolean;
}

/** Returns the key of the list without its selectors. */
export function unselectedKey(key: string): string {
  return `all\0${key}`;
}

export class CheckedLists {
  readonly #retention: Retention;
  readonly #bases: ListBases;
  readonly #verdicts: RetainedMap<string, Verdict>;

  constructor(retention: Retention) {
    this.#retention = retention;
    this.#bases = retention.listBases;
    this.#verdicts = retention.map(({ base }) => this.#bases.release(base));
  }

  /** Keeps the token's last check of a list while its query waits. Returns `undefined` if it needs no checks. */
  follow<T>(
    { authorizer, scope }: { readonly authorizer: Authorizer; readonly scope: Scope },
    name: string,
    keyOf: KeyOf<T>,
  ): (FollowedList<T> & Disposable) | undefined {
    if (authorizer.isUnlimited) return undefined;
    const key = `${authorizer.accessor}\0${scope.namespace}\0${scope.peerName}\0${name}`;
    const verdicts = this.#verdicts;
    const holding = verdicts.size === 0 ? [] : [verdicts.hold(key), verdicts.hold(unselectedKey(key))];
    return {
      lists: this,
      key,
      keyOf,
      [Symbol.dispose]: () => holding.forEach((one) => one?.[Symbol.dispose]()),
    };
  }

  /** Drops a check that no later one will replace. Waiting queries would hold its deleted rows without end. */
  forget(key: string): void {
    if (this.#verdicts.size > 0) this.#verdicts.delete(key);
  }

  /** Tests whether `check` can start from an earlier version. */
  isKnown(key: string, authorizer: Authorizer): boolean {
    const last = this.#verdicts.get(key);
    return last?.authorizer.deref() === authorizer && last.base.rows !== undefined;
  }

  /** Returns the readable rows: `all` itself if none is hidden. */
  check<T>(all: readonly T[], check: ListCheck<T>): MaybeSliced<readonly T[]> {
    return this.#staysReadable(all, check) ? all : this.#checkSliced(all, check);
  }

  /** Moves a verdict without hidden rows to a version that adds a few readable ones, as most changes do. */
  #staysReadable<T>(all: readonly T[], { list, authorizer, isReadable }: ListCheck<T>): boolean {
    const last = this.#verdicts.get(list.key);
    if (last?.authorizer.deref() !== authorizer || last.view !== undefined || last.base.rows === undefined) {
      return false;
    }
    if (last.base.rows === all) return true;
    const edits = sharedEdits(this.#retention, [last.base.rows as readonly T[], all], list.keyOf);
    if (isSliced(edits) || edits.added.length > checksPerYield || !edits.added.every(isReadable)) {
      return false;
    }
    this.#store(list.key, all, { last, authorizer, view: undefined, bytes: 0 });
    return true;
  }

  *#checkSliced<T>(
    all: readonly T[],
    { list, authorizer, isReadable }: ListCheck<T>,
  ): SlicedWork<readonly T[]> {
    const found = this.#verdicts.get(list.key);
    const last = found?.authorizer.deref() === authorizer ? found : undefined;
    const before = last?.base.rows as readonly T[] | undefined;
    if (before === all) return (last?.view?.rows ?? all) as readonly T[];
    assert(
      before === undefined || (last?.view?.hidden ?? before).length === before.length,
      "a verdict has one mark for each row of its base",
    );
    const edits: ListEdits<T> =
      before === undefined
        ? { splices: [{ at: 0, removedCount: 0, addedCount: all.length }], added: all }
        : yield* asSliced(sharedEdits(this.#retention, [before, all], list.keyOf));
    const hidden = yield* hiddenAfter(before && last?.view?.hidden, edits, {
      length: all.length,
      isReadable,
    });
    const { view, bytes } = hidden === undefined ? { view: undefined, bytes: 0 } : this.#viewOf(all, hidden);
    this.#store(list.key, all, { last, authorizer, view, bytes });
    return (view?.rows ?? all) as readonly T[];
  }

  #store(key: string, all: readonly unknown[], { last, authorizer, view, bytes }: Checked): void {
    const base = this.#bases.retain(all, { rowBytes: 0, isFollowed: last !== undefined });
    const isSame = last !== undefined && last.view === view && this.#verdicts.get(key) === last;
    if (base === undefined) this.#verdicts.delete(key);
    else if (isSame) {
      const replaced = last.base;
      last.base = base;
      this.#bases.release(replaced);
    } else {
      this.#verdicts.set(key, { authorizer: new WeakRef(authorizer), base, view }, 2 * key.length + bytes);
    }
  }

  /** Tokens that hide the same rows get the same list, and so share its patch. Its first user pays for it. */
  #viewOf(all: readonly unknown[], hidden: Uint8Array): { readonly view: View; readonly bytes: number } {
    const views = this.#retention.derive(all, "views", (): View[] => []);
    const known = views.find((view) => sameBytes(view.hidden, hidden));
    if (known !== undefined) return { view: known, bytes: 0 };
    const view = { hidden, rows: all.filter((_, at) => hidden[at] === 0) };
    if (views.length < sharedViewsMax) views.push(view);
    return { view, bytes: hidden.length + view.rows.length * referenceBytes };
  }
}

/** Applies the edits to the marks of the hidden rows. `undefined` stands for no hidden row. */
function* hiddenAfter<T>(
  before: Uint8Array | undefined,
  { splices, added }: ListEdits<T>,
  { length, isReadable }: { readonly length: number; readonly isReadable: (row: T) => boolean },
): SlicedWork<Uint8Array | undefined> {
  let hidden = before && new Uint8Array(length);
  let from = 0;
  let to = 0;
  let next = 0;

  for (const { at, removedCount, addedCount } of splices) {
    if (before !== undefined) hidden?.set(before.subarray(from, at), to);
    to += at - from;
    from = at + removedCount;

    for (const end = to + addedCount; to < end; to += 1) {
      if (!isReadable(must(added[next], "the splices count the added rows"))) {
        hidden ??= new Uint8Array(length);
        hidden[to] = 1;
      }
      next += 1;
      if (next % checksPerYield === 0) yield;
    }
  }

  assert(next === added.length, "each added row is checked");
  assert(before === undefined || to + before.length - from === length, "the edits lead to the checked list");
  if (before !== undefined) hidden?.set(before.subarray(from), to);
  return hidden?.includes(1) === true ? hidden : undefined;
}
