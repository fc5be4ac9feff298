/**
 * Declared tables. A declaration states the key, the secondary indexes, the level and the snapshot record once.
 *
 *     const sessions = new Table({ name: "sessions", level: "scope", key: ({ ID }) => ID, groups: { byNode } });
 *     sessions.put(scope, index, session);
 *     sessions.list(scope, "byNode", "web-1");
 *
 * `put` and `delete` maintain the secondary indexes, the table's last index, the change log and the watch topics. Each
 * read depends on the narrowest topic that covers it, and each write fires the topics of the row before and after:
 *
 *     NAME                any row                      NAME/KEY            one row
 *     NAME/OWNER NUL      the rows of one owner        NAME.INDEX[/VALUE]  the rows in an index [with one value]
 *
 * Rows are immutable, so readers, caches and snapshots share them: a change stores a new object.
 */
import { forEachSliced, mapSliced, stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { assert } from "../../lib/assert.ts";
import { isAscending, OrderedMap, type ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import type { RowChange } from "./change-log.ts";
import type { Scope } from "./scope.ts";
import { slot, type Level, type Slot } from "./slot.ts";
import { topic, type WatchTopic, topicAt } from "./watch.ts";
import { LastIndex } from "./last-index.ts";
import type { NamespaceUsage } from "../../wire/namespaces/structs.ts";
import { sortedEntries, type IndexEntries } from "./sorted-entries.ts";

/** Separates the parts of a compound key. Folded names never contain it. */
export const keySeparator = "\u0000";

/** A write of one row. `before` is absent for an insert, and `after` for a deletion. */
export interface Change<Row> {
  readonly key: string;
  readonly index: number;
  readonly before: Row | undefined;
  readonly after: Row | undefined;
}

export interface TableSpec<Row, Group extends string, Unique extends string> {
  /** Names the table's topics, and its last index as in Consul. */
  readonly name: string;
  readonly level: Level;
  readonly key: (row: Row) => string;
  /** The key is `OWNER NUL rest`, and `ownedBy` reads the rows of one owner. */
  readonly hasOwners?: true;
  /** Non-unique indexes. A row has any number of values in each, and no value contains a stray NUL. */
  readonly groups?: Readonly<Record<Group, (row: Row) => string | readonly string[] | undefined>>;
  /** Returns true only for a row that is in no index. A write of such a row skips the index functions. */
  readonly isUnindexed?: (row: Row) => boolean;
  /** The group whose rows are counted by value, for `count` and `counts`. An amendment must not move a row in it. */
  readonly counted?: NoInfer<Group>;
  /** Unique indexes. A row that takes a value replaces the row that held it. */
  readonly unique?: Readonly<Record<Unique, (row: Row) => string | undefined>>;
  /** Consul keeps no last index for this table, and snapshots must not have one. */
  readonly hasNoLastIndex?: true;
  /** See `LastIndex.shared`. */
  readonly sharedIndex?: LastIndex;
  /** Readers depend on keys and key prefixes instead of topics. Only for the table that logs `kvs` changes. */
  readonly isWatchedByPrefix?: true;
  /** Readers depend on the whole table or index, which saves each write the topics of its row and values. */
  readonly isWatchedAsWhole?: true;
  /** Size of a row, for `Table.bytes`. An amendment must not change it. */
  readonly bytesOf?: (row: Row) => number;
  /** Converts a write for the change log, from which streams are served. Tables with secrets have none. */
  readonly logged?: (change: Change<Row>) => RowChange;
  /** Updates what derives from the row in other tables, indexes and topics. Runs after the write, also in a restore. */
  readonly onChange?: (scope: Scope, change: Change<Row>) => void;
  /** A restore builds each index at once. The table counts and logs nothing, and `onChange` does not read it. */
  readonly isLoadedInBulk?: true;
  /** Snapshot record of each row. A restore raises the last index to `indexOf` the row. */
  readonly record?: {
    readonly type: number;
    readonly codec: Pick<Codec<Row>, "encode" | "decode">;
    readonly indexOf?: (row: Row) => number;
  };
  /** Counts the rows, the sum of `bytesOf`, or the rows in a group against a namespace's quotas. */
  readonly quota?: Readonly<Partial<Record<QuotaResource, "rows" | "bytes" | NoInfer<Group>>>>;
  /** Marks a table that Consul lacks. */
  readonly added?: TableAddition;
  /** Marks the rows of groups that need a higher feature level than their table. */
  readonly addedGroups?: readonly (AddedRows & { readonly group: NoInfer<Group> })[];
}

/** The amounts that each write is checked against. `countObjects` is too slow for that. */
export type QuotaResource = Exclude<keyof NamespaceUsage, "Objects">;

/** Rows that keep out the servers below the feature level `level`, with these texts. */
export interface AddedRows {
  readonly level: number;
  readonly kind: string;
  readonly clause: string;
  readonly remedy: string;
}

interface TableAddition extends AddedRows {
  /** Name of the record type in `snapshot inspect`. */
  readonly recordName: string;
}

/** A table without its row type, for lists. */
export type AnyTable = Table<unknown, string, string>;

export function anyTable<Row, Group extends string, Unique extends string>(
  table: Table<Row, Group, Unique>,
): AnyTable {
  return table as unknown as AnyTable;
}

interface Secondary<Row> {
  readonly position: number;
  readonly topic: WatchTopic;
  readonly isUnique: boolean;
  readonly isCounted: boolean;
  readonly valuesOf: (row: Row) => string | readonly string[] | undefined;
}

class TableData<Row> {
  bytes = 0;
  /** Rows by value of the `counted` group. No count is 0. */
  counts: OrderedMap<number> | undefined;
  readonly rows: OrderedMap<Row>;
  /** A group maps `VALUE NUL KEY` to the row, and a unique index `VALUE`. */
  readonly secondary: readonly OrderedMap<Row>[];

  constructor(rows: OrderedMap<Row>, secondary: readonly OrderedMap<Row>[]) {
    this.rows = rows;
    this.secondary = secondary;
  }

  clone(): TableData<Row> {
    const copy = new TableData(
      this.rows.clone(),
      this.secondary.map((entries) => entries.clone()),
    );
    copy.bytes = this.bytes;
    copy.counts = this.counts?.clone();
    return copy;
  }

  addToCount(value: string, delta: number): void {
    this.counts ??= new OrderedMap<number>();
    const count = (this.counts.get(value) ?? 0) + delta;
    assert(count >= 0, "a count covers the rows that leave it");
    if (count === 0) this.counts.delete(value);
    else this.counts.set(value, count);
  }
}

export class Table<Row, Group extends string = never, Unique extends string = never> {
  readonly spec: TableSpec<Row, Group, Unique>;
  /** Fires when any row changes. */
  readonly topic: WatchTopic;
  readonly index: LastIndex;
  readonly #secondary: ReadonlyMap<string, Secondary<Row>>;
  readonly #secondaryList: readonly Secondary<Row>[];
  readonly #slot: Slot<TableData<Row>>;

  constructor(spec: TableSpec<Row, Group, Unique>) {
    this.spec = spec;
    this.topic = topicAt(spec.level, spec.name);
    this.index = new LastIndex(spec.name, spec.level, spec.sharedIndex);

    const declared = Object.entries<Secondary<Row>["valuesOf"]>({ ...spec.groups, ...spec.unique });
    this.#secondary = new Map(
      declared.map(([name, valuesOf], position) => [
        name,
        {
          position,
          valuesOf,
          topic: topicAt(spec.level, `${spec.name}.${name}`),
          isUnique: name in (spec.unique ?? {}),
          isCounted: name === spec.counted,
        },
      ]),
    );
    this.#secondaryList = [...this.#secondary.values()];

    this.#slot = slot(
      spec.level,
      () =>
        new TableData(
          new OrderedMap<Row>(),
          declared.map(() => new OrderedMap<Row>()),
        ),
    );
  }

  rowTopic(key: string): WatchTopic {
    return this.#memberTopic(this.topic, key);
  }

  #memberTopic(whole: WatchTopic, member: string | undefined): WatchTopic {
    return this.spec.isWatchedAsWhole === true ? whole : topic(whole, member);
  }

  ownerTopic(owner: string): WatchTopic {
    return topic(this.topic, owner + keySeparator);
  }

  /** Returns the topic of the rows with a value in a secondary index, or without a value of all rows in it. */
  indexTopic(name: Group | Unique, value?: string): WatchTopic {
    return this.#memberTopic(this.#index(name).topic, value);
  }

  /** Returns the log index of the last write. */
  lastIndex(scope: Scope): number {
    return scope.maxIndex(this.index);
  }

  get(scope: Scope, key: string): Row | undefined {
    const owner = scope.owning(this.spec.level);
    if (this.spec.isWatchedByPrefix === true) owner.dependOnKey(key);
    else if (owner.isRecording) owner.dependOn(this.rowTopic(key));
    return owner.readSlot(this.#slot).rows.get(key);
  }

  /** Returns the table's share of a quota. O(1). */
  usage(scope: Scope, resource: QuotaResource): number {
    const measure = this.spec.quota?.[resource];
    if (measure === undefined) return 0;
    if (measure === "bytes") return this.bytes(scope);
    return (measure === "rows" ? this.scan(scope) : this.scanIndex(scope, measure)).size;
  }

  /** Returns the sum of `bytesOf` all rows. O(1). */
  bytes(scope: Scope): number {
    // Records the dependency on all rows.
    this.scan(scope);
    return scope.owning(this.spec.level).readSlot(this.#slot).bytes;
  }

  has(scope: Scope, key: string): boolean {
    return this.get(scope, key) !== undefined;
  }

  /** Returns the rows whose key starts with `prefix`, in key order. */
  all(scope: Scope, prefix = ""): Row[] {
    return this.scan(scope, prefix).valuesWithPrefix(prefix);
  }

  /** Returns the live map of rows by key. The caller reads only keys below `prefix`, and does not write meanwhile. */
  scan(scope: Scope, prefix = ""): ReadonlyOrderedMap<Row> {
    if (this.spec.isWatchedByPrefix !== true) return this.#data(scope, this.topic).rows;
    const owner = scope.owning(this.spec.level);
    owner.dependOnPrefix(prefix);
    return owner.readSlot(this.#slot).rows;
  }

  /** Returns the rows of one owner, in key order. */
  ownedBy(scope: Scope, owner: string): Row[] {
    assert(this.spec.hasOwners === true, "the table's keys begin with an owner");
    return this.#data(scope, this.ownerTopic(owner)).rows.valuesWithPrefix(owner + keySeparator);
  }

  /** Returns the number of rows of one owner. O(log n). */
  countOwned(scope: Scope, owner: string): number {
    assert(this.spec.hasOwners === true, "the table's keys begin with an owner");
    return this.#data(scope, this.ownerTopic(owner)).rows.countWithPrefix(owner + keySeparator);
  }

  /** Returns the rows of a group, in key order. */
  list(scope: Scope, group: Group, value: string): Row[] {
    return this.#entries(scope, group, value).valuesWithPrefix(value + keySeparator);
  }

  /** Like `all`, for a long loop that pauses or writes the table. O(log n). */
  walk(scope: Scope): Iterable<Row> {
    return this.scan(scope).walk("");
  }

  /** Like `ownedBy`, for a long loop that writes the table. O(log n). */
  walkOwned(scope: Scope, owner: string): Iterable<Row> {
    assert(this.spec.hasOwners === true, "the table's keys begin with an owner");
    return this.#data(scope, this.ownerTopic(owner)).rows.walk(owner + keySeparator);
  }

  /** Like `list`, for a long loop that writes the table. O(log n). */
  walkGroup(scope: Scope, group: Group, value: string): Iterable<Row> {
    return this.#entries(scope, group, value).walk(value + keySeparator);
  }

  /** Returns the number of rows in a group. O(log n). */
  groupSize(scope: Scope, group: Group, value: string): number {
    return this.#entries(scope, group, value).countWithPrefix(value + keySeparator);
  }

  /** Yields the rows of a group whose keys follow `after`, as they are at the first step. */
  *listAfter(scope: Scope, [group, value]: readonly [Group, string], after: string): Iterable<Row> {
    const prefix = value + keySeparator;
    for (const [key, row] of this.#entries(scope, group, value)
      .clone()
      .entriesFrom(prefix + after)) {
      if (!key.startsWith(prefix)) return;
      if (key !== prefix + after) yield row;
    }
  }

  /** Returns the number of rows with a value in the `counted` group. O(log n). */
  count(scope: Scope, value: string): number {
    return this.#counts(scope, value).get(value) ?? 0;
  }

  /** Returns the live map of the values in the `counted` group, each with its number of rows. */
  counts(scope: Scope): ReadonlyOrderedMap<number> {
    return this.#counts(scope, undefined);
  }

  /** Returns the first row of a group that `matches`, without reading the rest. */
  first(
    scope: Scope,
    [group, value]: readonly [Group, string],
    matches?: (row: Row) => boolean,
  ): Row | undefined {
    const entries = this.#entries(scope, group, value);
    const prefix = value + keySeparator;
    // The first row usually matches, and takes half the searches of a scan.
    const entry = entries.firstEntryFrom(prefix);
    if (entry?.[0].startsWith(prefix) !== true) return undefined;
    if (matches === undefined || matches(entry[1])) return entry[1];

    let found: Row | undefined;
    entries.scanPrefix(
      prefix,
      `${entry[0]}\0`,
      (row) => (found = matches(row) ? row : undefined) === undefined,
    );
    return found;
  }

  find(scope: Scope, unique: Unique, value: string): Row | undefined {
    return this.#entries(scope, unique, value).get(value);
  }

  /** Returns the live map of a secondary index, ordered by value. */
  scanIndex(scope: Scope, name: Group | Unique): ReadonlyOrderedMap<Row> {
    return this.#entries(scope, name, undefined);
  }

  /** Inserts or replaces a row as given. The index 0 leaves the last indexes as they are. */
  put(scope: Scope, index: number, row: Row): void {
    const key = this.spec.key(row);
    this.replace(scope, { key, index, before: this.get(scope, key), after: row });
  }

  /** Like `put`, for a caller that has just looked up the stored row. */
  replace(scope: Scope, change: Change<Row> & { readonly after: Row }): void {
    const owner = scope.owning(this.spec.level);
    const data = owner.writeSlot(this.#slot);
    if (this.spec.unique !== undefined) this.#displace(owner, change);
    const size = data.rows.size;
    data.rows.set(change.key, change.after);
    assert(data.rows.size > size === (change.before === undefined), "a write names the row that it replaces");
    this.#changed(owner, data, change);
  }

  /**
   * Replaces a row of the table that is watched by prefix, without a last index or an entry in the change log. Retained
   * reads of the row end. Only the readers of a secondary index in which it moves are woken.
   */
  amend(scope: Scope, { before, after }: { readonly before: Row; readonly after: Row }): void {
    assert(this.spec.isWatchedByPrefix === true, "the table is watched by prefix");
    const owner = scope.owning(this.spec.level);
    const data = owner.writeSlot(this.#slot);
    const key = this.spec.key(after);
    data.rows.set(key, after);
    for (const index of this.#secondaryList) {
      const entries = data.secondary[index.position] as OrderedMap<Row>;
      const suffix = index.isUnique ? "" : keySeparator + key;
      const [former, current] = [valuesOf(index, before), valuesOf(index, after)];
      for (const value of former) entries.delete(value + suffix);
      for (const value of current) entries.set(value + suffix, after);
      if (isSameValue(former, current)) continue;
      assert(!index.isCounted, "an amendment changes no count");
      for (const value of [undefined, ...former, ...current]) {
        owner.fire(this.#memberTopic(index.topic, value));
      }
    }
    owner.markAmended(key);
  }

  /** Returns the deleted row. A missing row changes nothing. */
  delete(scope: Scope, index: number, key: string): Row | undefined {
    const before = scope.owning(this.spec.level).readSlot(this.#slot).rows.get(key);
    if (before !== undefined) this.remove(scope, { key, index, before, after: undefined });
    return before;
  }

  /** Like `delete`, for a caller that has just looked up the stored row. */
  remove(scope: Scope, change: Change<Row> & { readonly before: Row; readonly after: undefined }): void {
    const owner = scope.owning(this.spec.level);
    const data = owner.writeSlot(this.#slot);
    assert(data.rows.delete(change.key), "a deletion names a stored row");
    this.#changed(owner, data, change);
  }

  /** Deletes stored rows that are adjacent and in key order. Several times faster than a `delete` of each. */
  deleteAdjacent(scope: Scope, index: number, rows: readonly Row[]): void {
    const owner = scope.owning(this.spec.level);
    const data = owner.writeSlot(this.#slot);
    const changes = rows.map((before) => ({ key: this.spec.key(before), index, before, after: undefined }));
    const count = data.rows.deleteRange(changes[0]?.key ?? "", changes.at(-1)?.key ?? "");
    assert(count > 0 && count === rows.length, "the deleted rows are adjacent");

    for (const change of changes) this.#reindex(owner, data, change);
    this.#written(owner, data, index);
    for (const change of changes) this.#publish(owner, change);
  }

  /** Raises the last index and fires the table's topic without a changed row, where Consul does. */
  touch(scope: Scope, index: number): void {
    const owner = scope.owning(this.spec.level);
    if (this.spec.hasNoLastIndex !== true) owner.raiseIndex(this.index, index);
    if (this.spec.isWatchedByPrefix !== true) owner.fire(this.topic);
  }

  /** Stores the rows of a snapshot. Sorted rows enter an empty table about three times faster than by `put`. */
  *restore(scope: Scope, rows: readonly Row[]): SlicedWork<void> {
    const { key, level, unique, onChange, record } = this.spec;
    const owner = scope.owning(level);
    const data = owner.writeSlot(this.#slot);
    const keys = yield* mapSliced(rows, key);
    if (this.spec.isLoadedInBulk === true && (yield* this.#load(data, keys, rows))) {
      yield* forEachSliced(rows.entries(), ([at, after]) =>
        onChange?.(owner, { key: keys[at] as string, index: 0, before: undefined, after }),
      );
      return this.touch(owner, 0);
    }

    const isPlain = unique === undefined && onChange === undefined;
    if (!isPlain || !(yield* data.rows.load(keys, rows))) {
      return yield* forEachSliced(rows, (row) => this.put(owner, record?.indexOf?.(row) ?? 0, row));
    }
    let index = 0;
    for (const [at, after] of rows.entries()) {
      this.#reindex(owner, data, { key: keys[at] as string, index, before: undefined, after });
      index = Math.max(index, record?.indexOf?.(after) ?? 0);
      if ((at + 1) % stepsPerYield === 0) yield;
    }
    this.touch(owner, index);
  }

  /** Fills an empty table and its indexes. Changes nothing unless the keys ascend and the unique values differ. */
  *#load(data: TableData<Row>, keys: readonly string[], rows: readonly Row[]): SlicedWork<boolean> {
    if (data.rows.size > 0 || !(yield* isAscending(keys))) return false;

    const indexes: IndexEntries<Row>[] = [];
    for (const index of this.#secondaryList) {
      const entries = yield* sortedEntries(
        { keys, rows },
        (row) => valuesOf(index, row),
        index.isUnique ? undefined : keySeparator,
      );
      if (entries === undefined) return false;
      indexes.push(entries);
    }

    yield* data.rows.load(keys, rows);
    for (const [at, entries] of indexes.entries()) {
      const isLoaded = yield* (data.secondary[at] as OrderedMap<Row>).load(entries.keys, entries.rows);
      assert(isLoaded, "the entries of an index are sorted");
    }
    return true;
  }

  #index(name: string): Secondary<Row> {
    const found = this.#secondary.get(name);
    assert(found !== undefined, "the table declares the index");
    return found;
  }

  #data(scope: Scope, dependency: WatchTopic): TableData<Row> {
    const owner = scope.owning(this.spec.level);
    owner.dependOn(dependency);
    return owner.readSlot(this.#slot);
  }

  #entries(scope: Scope, name: string, value: string | undefined): OrderedMap<Row> {
    const index = this.#index(name);
    return this.#data(scope, this.#memberTopic(index.topic, value)).secondary[
      index.position
    ] as OrderedMap<Row>;
  }

  #counts(scope: Scope, value: string | undefined): ReadonlyOrderedMap<number> {
    const { counted } = this.spec;
    assert(counted !== undefined, "the table counts a group");
    return this.#data(scope, this.indexTopic(counted, value)).counts ?? new OrderedMap<number>();
  }

  /** Deletes the other rows that hold one of the row's unique values. */
  #displace(scope: Scope, { index, before, after: row }: Change<Row> & { readonly after: Row }): void {
    for (const secondary of this.#secondaryList) {
      const value = secondary.isUnique ? valuesOf(secondary, row)[0] : undefined;
      if (value === undefined || value === valuesOf(secondary, before)[0]) continue;
      const holder = scope.readSlot(this.#slot).secondary[secondary.position]?.get(value);
      if (holder !== undefined && this.spec.key(holder) !== this.spec.key(row)) {
        this.delete(scope, index, this.spec.key(holder));
      }
    }
  }

  #changed(scope: Scope, data: TableData<Row>, change: Change<Row>): void {
    this.#reindex(scope, data, change);
    this.#written(scope, data, change.index);
    this.#publish(scope, change);
  }

  #written(scope: Scope, data: TableData<Row>, index: number): void {
    assert(data.bytes >= 0, "a table frees only the bytes that it has counted");
    assert(data.bytes === 0 || data.rows.size > 0, "an empty table uses no quota");
    this.touch(scope, index);
  }

  /** Passes the change of a row to its watches, the change log and `onChange`. */
  #publish(scope: Scope, change: Change<Row>): void {
    const { hasOwners, isWatchedByPrefix, logged, onChange } = this.spec;
    const { key } = change;
    if (isWatchedByPrefix !== true) scope.fire(this.rowTopic(key));
    if (hasOwners === true) {
      const end = key.indexOf(keySeparator);
      assert(end >= 0, "the key begins with an owner");
      scope.fire(this.ownerTopic(key.slice(0, end)));
    }
    if (logged !== undefined) scope.logChange(logged(change));
    onChange?.(scope, change);
  }

  #ifIndexed(row: Row | undefined): Row | undefined {
    return row === undefined || this.spec.isUnindexed?.(row) === true ? undefined : row;
  }

  #reindex(scope: Scope, data: TableData<Row>, { key, before, after }: Change<Row>): void {
    const { bytesOf } = this.spec;
    if (bytesOf !== undefined) {
      data.bytes += (after === undefined ? 0 : bytesOf(after)) - (before === undefined ? 0 : bytesOf(before));
    }

    const indexedBefore = this.#ifIndexed(before);
    const indexedAfter = this.#ifIndexed(after);
    if (indexedBefore === undefined && indexedAfter === undefined) return;

    for (const index of this.#secondaryList) {
      const former = valuesOf(index, indexedBefore);
      const current = valuesOf(index, indexedAfter);
      if (former.length + current.length === 0) continue;

      const entries = data.secondary[index.position] as OrderedMap<Row>;
      const suffix = index.isUnique ? "" : keySeparator + key;
      const retained = current.length > 1 ? new Set(current) : undefined;
      for (const value of former) {
        if (retained?.has(value) ?? value === current[0]) continue;
        // Fails if a stored row was modified, or if a value depends on more than the row.
        assert(entries.delete(value + suffix), "a stored row has its index entries");
        if (index.isCounted) data.addToCount(value, -1);
        scope.fire(this.#memberTopic(index.topic, value));
      }

      for (const value of current) {
        entries.set(value + suffix, after as Row);
        if (index.isCounted && !former.includes(value)) data.addToCount(value, 1);
        scope.fire(this.#memberTopic(index.topic, value));
      }
      scope.fire(index.topic);
    }
  }
}

const noValues: readonly string[] = [];

/** Returns a row's distinct values in an index. */
function valuesOf<Row>(index: Secondary<Row>, row: Row | undefined): readonly string[] {
  const values = row === undefined ? undefined : index.valuesOf(row);
  if (values === undefined) return noValues;
  return typeof values === "string" ? [values] : [...new Set(values)];
}
