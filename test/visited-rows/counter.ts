/** Counts visited rows by wrapping the collections beneath the tables, so the product has no counter. */
import { OrderedMap } from "../../src/lib/collections/ordered-map.ts";
import { PeakMap } from "../../src/lib/collections/peak-map.ts";
import { SortedTree } from "../../src/lib/collections/sorted-tree.ts";
import { HistoryLog } from "../../src/state/store/history-log.ts";
import { ReadCache, type CachedRead } from "../../src/state/store/read-cache.ts";
import { WatchSet } from "../../src/state/store/watch.ts";
import { StoredConfigEntry } from "../../src/wire/structs/config/stored-entry.ts";
import { Storage } from "../../src/state/store/storage.ts";
import { Table, type AnyTable, type Change } from "../../src/state/store/table.ts";

/**
 * Counts by the name of a table or the class of a history. `scopes` and `copies` count scopes that were read and
 * frozen.
 */
export type Visits = Record<string, number>;

/** Describes the tables whose visits have grown by more than `slack`. */
export function grownTables(
  before: Visits,
  after: Visits,
  slack: number,
): readonly { readonly table: string; readonly text: string }[] {
  return Object.entries(after)
    .filter(([table, visits]) => visits > (before[table] ?? 0) + slack)
    .map(([table, visits]) => ({ table, text: `${before[table] ?? 0} to ${visits} in ${table}` }));
}

type Method = (...args: unknown[]) => unknown;

/** Create it before the rows are written, since it learns their tables from the writes. */
export class VisitCounter implements Disposable {
  readonly written: Visits = {};
  readonly #tableOf = new WeakMap<object, string>();
  readonly #wrappers = new DisposableStack();
  readonly #scopes = new Set<unknown>();
  #visits: Visits = {};
  #isCounting = false;

  constructor() {
    this.#wrap(Table, "replace", (call, args, table) => {
      const [{ name }, { after, before }] = [(table as AnyTable).spec, args[1] as Change<object>];
      if (typeof after === "object")
        this.#tableOf.set(after, after instanceof StoredConfigEntry ? `${name}/${after.kind}` : name);
      if (before === undefined) this.written[name] = (this.written[name] ?? 0) + 1;
      return call(...args);
    });
    // The map answers a read of its last write without its tree.
    this.#observe(OrderedMap, "get", (row) => this.#visit(row));
    for (const name of ["getPairOrNextHigher", "nextLowerPair"])
      this.#observe(SortedTree, name, (pair) => this.#visit((pair as unknown[] | undefined)?.[1]));
    this.#wrap(SortedTree, "forRange", (call, [low, high, isInclusive, visit]) =>
      call(low, high, isInclusive, (key: string, row: unknown) => {
        this.#visit(row);
        return (visit as Method | undefined)?.(key, row);
      }),
    );
    for (const owner of [SortedTree, PeakMap])
      this.#wrap(owner, "entries", (call, args) => this.#visitEach(call(...args) as Iterable<unknown[]>));
    this.#observe(HistoryLog, "at", (_, log) => this.#add(log.constructor.name, 1));
    this.#observe(HistoryLog, "filter", (_, log) =>
      this.#add(log.constructor.name, (log as unknown[]).length),
    );
    for (const name of ["toArray", "tail"])
      this.#observe(HistoryLog, name, (rows, log) =>
        this.#add(log.constructor.name, (rows as unknown[]).length),
      );
    this.#observe(Storage, "slotsOf", (slots) => this.#scopes.add(slots));
    this.#observe(Storage, "copyFrom", (_, copy) => {
      const { peers, namespaces } = copy as Storage;
      this.#add("copies", 1 + peers.size + namespaces.size);
    });
  }

  /** Like `count`, and computes every cached read of the store anew. */
  async countUncached(run: () => unknown): Promise<Visits> {
    using _bypass = this.#wrap(ReadCache, "read", (_, [, given]) => {
      const read = given as CachedRead<unknown>;
      return read.compute(read.watch ?? new WatchSet(), undefined);
    });
    return await this.count(run);
  }

  async count(run: () => unknown): Promise<Visits> {
    this.#visits = {};
    this.#scopes.clear();
    this.#isCounting = true;
    await run();
    this.#isCounting = false;
    return { ...this.#visits, scopes: this.#scopes.size };
  }

  [Symbol.dispose](): void {
    this.#wrappers.dispose();
  }

  #add(name: string, count: number): void {
    this.#visits[name] = (this.#visits[name] ?? 0) + count;
  }

  /** Last indexes, counts and tombstones are `other`. */
  #visit(row: unknown): void {
    if (row !== undefined) this.#add(this.#tableOf.get(row as object) ?? "other", 1);
  }

  *#visitEach(pairs: Iterable<unknown[]>): Iterable<unknown[]> {
    for (const pair of pairs) {
      this.#visit(pair[1]);
      yield pair;
    }
  }

  #observe(owner: { prototype: object }, name: string, see: (result: unknown, self: object) => void): void {
    this.#wrap(owner, name, (call, args, self) => {
      const result = call(...args);
      see(result, self);
      return result;
    });
  }

  #wrap(
    owner: { prototype: object },
    name: string,
    around: (call: Method, args: unknown[], self: object) => unknown,
  ): Disposable {
    const methods = owner.prototype as Record<string, Method>;
    const original = methods[name];
    if (original === undefined) throw new Error(`the method ${name} no longer exists`);
    const isIdle = (): boolean => !this.#isCounting;
    methods[name] = function wrapped(this: object, ...args) {
      if (isIdle() && owner !== Table) return original.apply(this, args);
      return around(original.bind(this), args, this);
    };
    return this.#wrappers.use({ [Symbol.dispose]: () => void (methods[name] = original) });
  }
}
