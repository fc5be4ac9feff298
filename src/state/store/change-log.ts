/**
 * Bounded log of recent row changes, for streaming subscribers.
 *
 * Each command that changes rows is stored as one commit with its log index. Old commits are evicted by count and by
 * size. A subscriber at index `i` gets either all later commits or, if some were evicted, none.
 *
 *        floor                                    lastIndex
 *     ─────┤ retained commits, in index order ├──────┤
 *     evicted                                      future
 *
 * Invariants: indexes never decrease, and nothing between `floor` and `lastIndex` is missing. A snapshot restore resets
 * the log and increments `epoch`, since its row changes are unknown.
 */
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";
import { assert } from "../../lib/assert.ts";
import type { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { StoredConfigEntry } from "../../wire/structs/config/stored-entry.ts";
import type { Session } from "../../wire/sessions/structs.ts";
import type { ChangeLookup } from "./change-lookup.ts";
import { KeyChanges } from "./key-changes.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";

/** Row types of the logged tables. */
export interface ChangedRows {
  readonly kvs: DirEntry;
  readonly sessions: Session;
  readonly nodes: Node;
  readonly services: NodeService;
  readonly checks: HealthCheck;
  readonly configEntries: StoredConfigEntry;
  /** Only marks the commit: subscribers read its events from the logs of the timeline. */
  readonly activity: { readonly Kind: string };
}
type ChangedTable = keyof ChangedRows;

/**
 * A row before and after a commit; `undefined` if absent. A KV change has a `before` only if the key was locked, and
 * then without the value.
 */
export type RowChange = {
  readonly [T in ChangedTable]: {
    readonly table: T;
    /** The row's key in its table. */
    readonly key: string;
    readonly before: ChangedRows[T] | undefined;
    readonly after: ChangedRows[T] | undefined;
    /** `after` is a KV entry whose value was removed by `erase`. */
    readonly isErased?: true;
    /** Absent or "" in the default namespace. */
    readonly namespace?: string;
  };
}[ChangedTable];

/** The row changes of one command. */
export interface Commit {
  readonly index: number;
  readonly changes: readonly RowChange[];
}

/** Holds its sizes, so that evicting it need not read its rows, which have left the processor's cache by then. */
interface RetainedCommit extends Commit {
  readonly count: number;
  readonly bytes: number;
}

export interface ChangeLogLimits {
  /** Maximum number of retained row changes. */
  readonly changesMax: number;
  /** Maximum bytes of retained rows, which the state itself may no longer reference. */
  readonly bytesMax: number;
}

export const defaultChangeLogLimits: ChangeLogLimits = { changesMax: 16_384, bytesMax: 16 * 1024 * 1024 };

/** The array is compacted when this many commits have been evicted. */
const evictedMax = 1024;
const slotBytes = 8;
const noTopics: ReadonlySet<string> = new Set();

/** The topics and rows that the current command has changed. A row's first `before` and last `after` count. */
export class PendingChanges {
  /** A plain write of a key fires no topic, and needs no set. */
  #topics: Set<string> | undefined;
  /** Names of the last indexes that have moved. */
  readonly indexes: string[] = [];
  readonly keys = new KeyChanges<RowChange>();
  #rows: Map<string, RowChange> | undefined;
  /** Keys whose entry was amended; see `Table.amend`. */
  amendedKeys: Set<string> | undefined;

  /** ID of the namespace's scope that the command has removed. */
  removedScope: string | undefined;
  /** See `Scope.defer` and `Scope.onCommit`. */
  deferred: SlicedWork<void>[] | undefined;
  deferredKeys: Set<string> | undefined;
  effects: (() => void)[] | undefined;
  /** The retained commits without the values that the command has erased. */
  erasure: { readonly commits: (RetainedCommit | undefined)[]; count: number; through: number } | undefined;
  /** Set before the commit of a large command. */
  lookup: ChangeLookup | undefined;

  /** Upper bound of the length of `list`. */
  get rowCount(): number {
    return this.keys.size + (this.#rows?.size ?? 0);
  }

  get topics(): ReadonlySet<string> {
    return this.#topics ?? noTopics;
  }

  addTopic(topic: string): void {
    (this.#topics ??= new Set()).add(topic);
  }

  add(change: RowChange, scopeId = ""): void {
    if (change.table === "kvs") return this.keys.add(scopeId + change.key, change);
    const changes = (this.#rows ??= new Map<string, RowChange>());
    const id = `${scopeId}${change.table} ${change.key}`;
    const first = changes.get(id);
    changes.set(id, first === undefined ? change : ({ ...change, before: first.before } as RowChange));
  }

  list(): RowChange[] {
    const changes = this.keys.list();
    this.#rows?.forEach((change) => change.after !== change.before && changes.push(change));
    return changes;
  }
}

export class ChangeLog {
  /** Number of commands so far that amended an entry, which adds no commit. */
  amendments = 0;
  /** Number of commands so far that erased earlier values, even if no retained commit had one. */
  purges = 0;
  readonly #limits: ChangeLogLimits;
  /** The slots of evicted commits are empty. */
  #commits: (RetainedCommit | undefined)[] = [];
  /** Number of evicted commits at the head of the array. */
  #evicted = 0;
  #changes = 0;
  #bytes = 0;
  #floor = 0;
  #lastIndex = 0;
  #epoch = 0;
  #undone = { after: 0, through: 0 };
  #replacedThrough = 0;
  #erasedThrough = 0;
  #erasures = 0;
  /** True from a restore until the next commit. */
  #isFresh = false;

  constructor(limits: ChangeLogLimits = defaultChangeLogLimits) {
    this.#limits = limits;
  }

  /** Index of the last commit, or of the state that the log began with. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** Number of restores so far. */
  get epoch(): number {
    return this.#epoch;
  }

  /** Index of the last commit with an erased value. */
  get erasedThrough(): number {
    return this.#erasedThrough;
  }

  /** Number of values erased so far. */
  get erasures(): number {
    return this.#erasures;
  }

  /** Prepares to remove the values of the matching KV entries from the retained commits, at the command's commit. */
  *erase(pending: PendingChanges, matches: (entry: DirEntry) => boolean): SlicedWork<void> {
    const draft = (pending.erasure ??= { commits: this.#commits.slice(), count: 0, through: 0 });
    for (let at = this.#evicted; at < draft.commits.length; at += 1) {
      const commit = draft.commits[at] as RetainedCommit;
      let changes: RowChange[] | undefined;
      for (const [position, change] of commit.changes.entries()) {
        yield;
        if (change.table !== "kvs" || change.after === undefined || change.isErased === true) continue;
        if (!matches(change.after)) continue;
        changes ??= commit.changes.slice();
        changes[position] = { ...change, after: { ...change.after, Value: null, Flags: 0n }, isErased: true };
        draft.count += 1;
      }
      if (changes === undefined) continue;
      draft.commits[at] = { ...commit, changes };
      draft.through = Math.max(draft.through, commit.index);
    }
  }

  /** Reports whether all commits after `index` are retained. */
  covers(index: number): boolean {
    return index >= this.#floor;
  }

  /** Returns the commits after `index`, oldest first, or `undefined` if some were evicted. O(log n + results). */
  since(index: number): readonly Commit[] | undefined {
    if (!this.covers(index)) return undefined;
    const isLater = (at: number): boolean =>
      at >= this.#evicted && (this.#commits[at] as Commit).index > index;
    return this.#commits.slice(firstIndexWhere(this.#commits.length, isLater)) as Commit[];
  }

  /** Returns the row changes after `index`, or `undefined` if some were evicted or there are more than `countMax`. */
  rowsSince(index: number, countMax: number): readonly RowChange[] | undefined {
    if (!this.covers(index)) return undefined;
    let start = this.#commits.length;
    for (let count = 0; start > this.#evicted; start -= 1) {
      const commit = this.#commits[start - 1] as RetainedCommit;
      if (commit.index <= index) break;
      if ((count += commit.count) > countMax) return undefined;
    }
    return (this.#commits.slice(start) as Commit[]).flatMap(({ changes }) => changes);
  }

  /** Tests whether the last restore of an older state has discarded the write at `index`. */
  isUndone(index: number): boolean {
    return index > this.#undone.after && index <= this.#undone.through;
  }

  /** Tests whether `index` may come from a state that any restore has replaced. */
  predatesRestore(index: number): boolean {
    return index <= this.#replacedThrough;
  }

  /** Resets the log after a restore to a state whose last change was at `index`. */
  restart(index: number): void {
    if (index < this.#lastIndex) this.#undone = { after: index, through: this.#lastIndex };
    this.#replacedThrough = Math.max(this.#replacedThrough, this.#lastIndex);
    this.#commits = [];
    this.#evicted = 0;
    this.#changes = 0;
    this.#bytes = 0;
    this.#floor = index;
    this.#erasedThrough = 0;
    this.#lastIndex = index;
    this.#epoch += 1;
    this.#isFresh = true;
  }

  /** Applies the erasures of one command, and appends its changes. Too many to retain are not even listed. */
  appendPending(index: number, pending: PendingChanges): void {
    const { erasure, rowCount: count } = pending;
    if (erasure !== undefined) {
      this.#commits = erasure.commits;
      this.purges += 1;
      this.#erasures += erasure.count;
      this.#erasedThrough = Math.max(this.#erasedThrough, erasure.through);
    }
    if (count <= this.#limits.changesMax) return this.append(index, pending.list());
    this.#push({ index, changes: [], count, bytes: 0 });
  }

  /** Appends the changes of one command, if there are any. */
  append(index: number, changes: readonly RowChange[]): void {
    if (changes.length > 0) this.#push({ index, changes, count: changes.length, bytes: bytesOf(changes) });
  }

  #push(commit: RetainedCommit): void {
    const { index } = commit;
    assert(index >= this.#lastIndex, "commits come in the order of their indexes");
    // A restored state's index may be far below the log's. Subscribers must not resume from a pre-restore index.
    if (this.#isFresh) this.#floor = Math.max(this.#floor, index - 1);
    this.#isFresh = false;
    this.#lastIndex = index;
    this.#commits.push(commit);
    this.#changes += commit.count;
    this.#bytes += commit.bytes;
    this.#trim();
  }

  #trim(): void {
    const { changesMax, bytesMax } = this.#limits;
    while (this.#changes > changesMax || this.#bytes > bytesMax) {
      const oldest = this.#commits[this.#evicted];
      if (oldest === undefined) break;
      this.#commits[this.#evicted] = undefined;
      this.#evicted += 1;
      this.#changes -= oldest.count;
      this.#bytes -= oldest.bytes;
      this.#floor = oldest.index;
    }
    if (this.#evicted < evictedMax) return;
    this.#commits = this.#commits.slice(this.#evicted);
    this.#evicted = 0;
  }
}

/** Counts the larger version of each row: the other one is usually shared with a neighboring commit or the state. */
function bytesOf(changes: readonly RowChange[]): number {
  let bytes = 0;
  for (const { table, key, before, after } of changes) {
    bytes += key.length;
    bytes += table === "kvs" ? (after?.Value?.length ?? 0) : Math.max(sizeOf(before), sizeOf(after));
  }
  return bytes;
}

/** Estimates the memory of a row from its strings, bytes and members. */
function sizeOf(value: unknown): number {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length;
  if (typeof value !== "object" || value === null) return 0;
  let bytes = 0;
  if (Array.isArray(value)) for (const item of value) bytes += slotBytes + sizeOf(item);
  else for (const name in value) bytes += name.length + sizeOf((value as Record<string, unknown>)[name]);
  return bytes;
}
