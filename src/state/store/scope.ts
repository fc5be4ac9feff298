/**
 * A scope is a set of tables with their own indexes and watch topics: one namespace, of the cluster or of a peer.
 *
 * All reads and writes go through a scope, so code that holds one cannot name another scope's row by accident. Tables
 * of the level `cluster`, such as config entries and virtual IPs, look the same from every scope.
 *
 * A recording scope adds everything that is read through it to a `WatchSet`. A read therefore cannot miss a wake-up,
 * unless it claims with `coveredBy` that other topics cover it, or gives `unwatched` a reason.
 */
import { withNamespace } from "../../domain/namespaces.ts";
import { assert } from "../../lib/assert.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { ChangeLog, RowChange, Commit } from "./change-log.ts";
import { type Earlier, readKey } from "./read-cache.ts";
import { commitsIn, namespacesIndex } from "./shared-rows.ts";
import { slot, type Cloneable, type Level, type Slot } from "./slot.ts";
import type { LockDelays, Storage, Attribution } from "./storage.ts";
import { type WatchRegistry, type WatchSet, type WatchTopic, levelOfTopic } from "./watch.ts";
import type { LastIndex } from "./last-index.ts";
import { type ChangeStamp, DirEntry } from "../../wire/kv/structs.ts";
import { qualifiedId, hiddenScopePrefix, scopePrefix } from "../../domain/qualified-name.ts";
import { type SlicedWork, completeWork, isSliced } from "../../lib/async/sliced-work.ts";

/** Consul's index table: the last log index of each table and service, by name. A peer's names have a prefix. */
const lastIndexes = slot("scope", () => new OrderedMap<number>());

interface ScopeName {
  /** Lower-case name of the peer; "" for the cluster's own data. */
  readonly peerName: string;
  /** A valid name in lower case; "" for the default namespace. */
  readonly namespace: string;
  /** See `hidden`. */
  readonly isHidden?: boolean;
}

export class Scope implements ScopeName {
  readonly peerName: string;
  readonly namespace: string;
  readonly isHidden: boolean;
  readonly #storage: Storage;
  /** Prefix of a peer's index names, as in Consul. */
  readonly #peerPrefix: string;
  /** ID of the namespace's local scope, which holds the last indexes of its peers too. */
  readonly #localId: string;
  /** The scope's ID, and the prefix of its topics. */
  readonly #prefix: string;
  readonly #watch: WatchSet | undefined;

  constructor(storage: Storage, { peerName, namespace, isHidden = false }: ScopeName, watch?: WatchSet) {
    this.#storage = storage;
    this.peerName = peerName;
    this.namespace = namespace;
    this.#peerPrefix = peerName === "" ? "" : `peer.${peerName}:`;
    this.isHidden = isHidden;
    this.#localId = isHidden ? hiddenScopePrefix : scopePrefix(namespace);
    this.#prefix = this.#localId + this.#peerPrefix;
    this.#watch = watch;
  }

  /** The cluster's default namespace. Like the other derived scopes, it records where this one does. */
  get cluster(): Scope {
    return this.#prefix === "" ? this : this.#derive("", "");
  }

  /** The default namespace of the same peer, which holds the nodes and their own checks. */
  get partition(): Scope {
    return this.in("");
  }

  /** Returns a namespace of the same peer. An unknown one is empty, and must not be written. */
  in(namespace: string): Scope {
    return namespace === this.namespace && !this.isHidden ? this : this.#derive(this.peerName, namespace);
  }

  /** Returns the same namespace of a peer, ignoring case, or of the cluster for "". An unknown peer's is empty. */
  peer(name: string): Scope {
    return name === this.peerName ? this : this.#derive(name.toLowerCase(), this.namespace);
  }

  /** Returns this namespace as if it had no rows: reads find none, and its writes move no index and wake nobody. */
  hidden(): Scope {
    return new Scope(
      this.#storage,
      { peerName: this.peerName, namespace: this.namespace, isHidden: true },
      this.#watch,
    );
  }

  #derive(peerName: string, namespace: string): Scope {
    return new Scope(this.#storage, { peerName, namespace }, this.#watch);
  }

  /** Returns the scopes of the peers that have data, sorted by name. */
  peers(): readonly Scope[] {
    const names = Array.from(this.#storage.peers.keys(), (id) => id.slice("peer.".length, -1));
    return names.sort().map((name) => this.peer(name));
  }

  /** True for the default namespace, whose indexes are those of Consul, and may count other namespaces' changes. */
  get isDefault(): boolean {
    return this.#localId === "";
  }

  /** True if there is a namespace besides the default one. Records nothing. */
  get hasNamespaces(): boolean {
    return this.#storage.namespaces.size > 0;
  }

  /** Returns the scope that owns data of this level. */
  owning(level: Level): Scope {
    return level === "scope" ? this : level === "cluster" ? this.cluster : this.partition;
  }

  /** Returns the row with this scope's `Namespace`, whatever it named. */
  own<Row extends { readonly Namespace?: string }>(row: Row): Row {
    return withNamespace(row, this.namespace);
  }

  /** Returns this scope, with all reads recorded in `watch`. */
  recording(watch: WatchSet): Scope {
    return new Scope(this.#storage, this, watch);
  }

  /**
   * Records the topics, and returns this scope without recording. The caller asserts that one of them fires whenever a
   * read through the result would change. This keeps the dependencies of a large join small.
   */
  coveredBy(...topics: readonly [WatchTopic, ...WatchTopic[]]): Scope {
    if (this.#watch === undefined) return this;
    for (const topic of topics) this.dependOn(topic);
    return new Scope(this.#storage, this);
  }

  /**
   * Returns this scope as it is now, for a read that pauses. Later commits do not affect it, and it records nothing, so
   * call it on the result of `coveredBy` or `unwatched`. O(scopes × tables), and the next write of each table copies a
   * path of its trees, so a read of a few rows does without.
   *
   * With `others`, the copy has only this namespace, the default one and those named, all of the same peer.
   */
  frozen(others?: readonly string[]): Scope {
    assert(this.#watch === undefined, "a read that pauses declares its dependencies first");
    const scopes = others && [this, this.partition, ...others.map((name) => this.in(name))];
    return new Scope(this.#storage.frozen(scopes?.flatMap((one) => [one.#localId, one.#prefix])), this);
  }

  /** Returns this scope without recording. The reason says why a change need not wake the reader. */
  unwatched(_reason: string): Scope {
    return this.#watch === undefined ? this : new Scope(this.#storage, this);
  }

  get isRecording(): boolean {
    return this.#watch !== undefined;
  }

  dependOn(topic: WatchTopic): void {
    this.#watch?.topic(this.#qualify(topic));
  }

  #qualify(topic: WatchTopic): string {
    if (this.#prefix === "") return topic;
    const level = levelOfTopic(topic);
    return level === "cluster" ? topic : (level === "scope" ? this.#prefix : this.#peerPrefix) + topic;
  }

  /** Records a dependency on a key of the KV store, present or not. */
  dependOnKey(key: string): void {
    this.#watch?.kvKey(this.#prefix + key);
  }

  dependOnPrefix(prefix: string): void {
    this.#watch?.kvPrefix(this.#prefix + prefix);
  }

  /**
   * Returns the retained result of a read, or computes it. `method` names the read, which takes all that varies from
   * `args`. The read's dependencies are recorded on a hit too.
   */
  cached<const Args, T>(method: string, args: Args, read: (scope: Scope, args: Args) => T): T {
    return this.#retain(readKey(method, args), (scope) => read(scope, args), { isIncremental: false });
  }

  /** Like `cached`, and passes `read` its outdated result if the change log covers this scope. */
  incremental<const Args, T>(
    method: string,
    args: Args,
    read: (scope: Scope, args: Args, earlier?: Earlier<T>) => T,
  ): T {
    const isIncremental = this.peerName === "";
    return this.#retain<T>(readKey(method, args), (scope, earlier) => read(scope, args, earlier), {
      isIncremental,
    });
  }

  #retain<T>(
    key: string,
    read: (scope: Scope, earlier?: Earlier<T>) => T,
    { isIncremental }: { readonly isIncremental: boolean },
  ): T {
    // Unknown peers and namespaces are unbounded in number, so they must not evict entries.
    if (this.#storage.slotsOf(this.#prefix) === undefined) return read(this);
    const scoped = this.#prefix === "" ? key : `\0${JSON.stringify(this.#prefix)}${key}`;
    return this.#storage.cache.read<T>(scoped, {
      watch: this.#watch,
      isIncremental,
      compute: (watch, earlier) => read(this.recording(watch), earlier),
    });
  }

  get retention(): Retention {
    return this.#storage.retention;
  }

  get watches(): WatchRegistry {
    return this.#storage.watches;
  }

  /** Recent row changes of all namespaces, without those of peers. Read the rows with `commitsSince`. */
  get changes(): ChangeLog {
    return this.#storage.changes;
  }

  /** Like `ChangeLog.since`, with only the changes that this namespace sees. */
  commitsSince(index: number): readonly Commit[] | undefined {
    const commits = this.changes.since(index);
    return commits && commitsIn(this.namespace, commits);
  }

  get lockDelays(): LockDelays {
    const { lockDelays } = this.#storage;
    if (this.namespace === "") return lockDelays;
    return { start: (key, ...delay) => lockDelays.start(qualifiedId(this.namespace, key), ...delay) };
  }

  /** Returns the highest of the last indexes; 0 if none was written. `WatchExtent` decides if they are watched. */
  maxIndex(...indexes: readonly LastIndex[]): number {
    let max = 0;
    for (const one of indexes) max = Math.max(max, this.owning(one.level).#readIndex(one));
    return max;
  }

  #readIndex({ name, shared }: LastIndex): number {
    this.#watch?.index(this.#prefix + name);
    const own = this.#storedIndex(name);
    if (this.isDefault) return own;
    // Keeps the index from going back when a namespace is removed.
    const floor = this.#storage.namespaces.has(this.#localId) ? 0 : this.maxIndex(namespacesIndex);
    return Math.max(own, floor, shared === undefined ? 0 : this.maxIndex(shared));
  }

  #storedIndex(name: string): number {
    return this.#storage.read(this.#localId, lastIndexes).get(this.#peerPrefix + name) ?? 0;
  }

  /** Lists the last indexes of the namespace, with those of its peers, by name. */
  indexEntries(): Iterable<readonly [string, number]> {
    return this.#storage.read(this.#localId, lastIndexes).entries();
  }

  setIndex({ name, level }: LastIndex, index: number): void {
    const owner = this.owning(level);
    this.#storage.write(owner.#localId, lastIndexes).set(owner.#peerPrefix + name, index);
    this.#storage.pending?.indexes.push(owner.#prefix + name);
    if (index > this.#storage.index) this.#storage.index = index;
  }

  /** Never lowers an index, since a snapshot restores rows in key order. */
  raiseIndex(last: LastIndex, index: number): void {
    // The first write of a command needs no lookup.
    if (index > this.#storage.index || index > this.owning(last.level).#storedIndex(last.name)) {
      this.setIndex(last, index);
    }
  }

  deleteIndex({ name, level }: LastIndex): void {
    const owner = this.owning(level);
    this.#storage.write(owner.#localId, lastIndexes).delete(owner.#peerPrefix + name);
    this.#storage.pending?.indexes.push(owner.#prefix + name);
  }

  /** Returns a slot's data without recording. Only `Table` and `Cell` call it, on the owning scope. */
  readSlot<Data extends Cloneable>(of: Slot<Data>): Data {
    return this.#storage.read(this.#prefix, of);
  }

  /** Like `readSlot`, for a mutation. */
  writeSlot<Data extends Cloneable>(of: Slot<Data>): Data {
    assert(this.#watch === undefined, "a read does not write");
    return this.#storage.write(this.#prefix, of);
  }

  /** Attributes the changes of `run`, and of the work that it returns. An inner call overrides an outer one. */
  withStamp<T>(attribution: Attribution, run: () => T): T {
    const outer = this.#storage.attribution;
    this.#storage.attribution = attribution;
    try {
      const outcome = run();
      return isSliced(outcome) ? (this.#stamped(attribution, outcome) as T) : outcome;
    } finally {
      this.#storage.attribution = outer;
    }
  }

  *#stamped<T>(attribution: Attribution, work: SlicedWork<T>): SlicedWork<T> {
    const outer = this.#storage.attribution;
    this.#storage.attribution = attribution;
    try {
      return yield* work;
    } finally {
      this.#storage.attribution = outer;
    }
  }

  /** Runs work at the end of the command, unless that is rolled back. During a restore it runs at once. */
  defer(work: SlicedWork<void>): void {
    const { pending } = this.#storage;
    if (pending === undefined) completeWork(work);
    else (pending.deferred ??= []).push(work);
  }

  /** Like `defer`, but a command runs only the first work that has this key in this scope. */
  deferOnce(key: string, work: SlicedWork<void>): void {
    const { pending } = this.#storage;
    if (pending !== undefined) {
      const keys = (pending.deferredKeys ??= new Set());
      if (keys.has(this.#prefix + key)) return;
      keys.add(this.#prefix + key);
    }
    this.defer(work);
  }

  /** Removes the values of the matching KV entries from the change log. Readers see that at the commit. */
  *eraseChanges(matches: (entry: DirEntry) => boolean): SlicedWork<void> {
    const { pending, changes } = this.#storage;
    if (pending !== undefined) yield* changes.erase(pending, matches);
  }

  /** Calls `effect` at the commit, before any watch fires. For a change that readers would see outside the tables. */
  onCommit(effect: () => void): void {
    const { pending } = this.#storage;
    if (pending !== undefined) (pending.effects ??= []).push(effect);
  }

  get stamp(): ChangeStamp | null {
    return this.#storage.attribution.stamp;
  }

  /** Like `stamp`, if it applies to the keys of this scope. */
  get keyStamp(): ChangeStamp | null {
    const { stamp, keysOf } = this.#storage.attribution;
    return this.peerName === "" && keysOf?.some(({ namespace }) => namespace === this.namespace)
      ? stamp
      : null;
  }

  /** See `Attribution.skipsListed`. */
  get skipsListed(): boolean {
    return this.#storage.attribution.skipsListed === true;
  }

  /** Fires a topic at the commit. */
  fire(topic: WatchTopic): void {
    this.#storage.pending?.addTopic(this.#qualify(topic));
  }

  /** Like `fire`, with a costly test that spares readers a wake-up. Without a reader, it skips the test. */
  fireIf(topic: WatchTopic, hasChanged: () => boolean): void {
    if (!this.watches.hasTopic(this.#qualify(topic)) || hasChanged()) this.fire(topic);
  }

  /** Outdates the retained reads of a KV key at the commit, and wakes no reader. Only `Table` calls it. */
  markAmended(key: string): void {
    const { pending } = this.#storage;
    if (pending !== undefined) (pending.amendedKeys ??= new Set()).add(this.#prefix + key);
  }

  /** Adds a change to the change log at the commit. A KV change also wakes the readers of its key and prefixes. */
  logChange(change: RowChange): void {
    const { peerName, namespace } = this;
    if (peerName === "") {
      this.#storage.pending?.add(namespace === "" ? change : { ...change, namespace }, this.#prefix);
    }
  }

  /** Only `StateStore.copyOf` calls it. */
  copyTo(storage: Storage): void {
    storage.copyFrom(this.#storage);
  }

  /** Frees an empty peer scope. A rollback does not undo it. */
  discard(): void {
    this.#storage.discard(this.#prefix);
  }

  /** Drops all data of this namespace, and wakes its readers at the commit. A rollback does not undo it. */
  discardNamespace(): void {
    assert(this.namespace !== "", "the default namespace stays");
    const { namespaces, pending, lockDelays } = this.#storage;
    for (const id of namespaces.keys()) if (id.startsWith(this.#localId)) this.#storage.discard(id);
    this.onCommit(() => lockDelays.forget?.(this.namespace));
    if (pending !== undefined) pending.removedScope = this.#localId;
  }
}
