/**
 * A scope is a set of tables with their own indexes and watch topics: the cluster's, or the catalog of one peer.
 *
 * All reads and writes go through a scope, so code that holds one cannot name another scope's row by accident. Tables
 * of the level `cluster`, such as ACLs and virtual IPs, look the same from every scope.
 *
 * A recording scope adds everything that is read through it to a `WatchSet`. A read therefore cannot miss a wake-up,
 * unless it claims with `coveredBy` that other topics cover it.
 */
import { assert } from "../../lib/assert.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { ChangeLog, RowChange } from "./change-log.ts";
import { slot, type Cloneable, type Level, type Slot } from "./slot.ts";
import type { LockDelays, Storage } from "./storage.ts";
import { anyChangeTopic, type WatchRegistry, type WatchSet, type WatchTopic } from "./watch.ts";

/** Consul's index table: the last log index of each table and service, by name. A peer's names have a prefix. */
const lastIndexes = slot("cluster", () => new OrderedMap<number>());

export class Scope {
  /** Lower-case name of the peer; "" for the cluster's own scope. */
  readonly peerName: string;
  readonly #storage: Storage;
  /** Prefix of index names, as in Consul, and of topics. */
  readonly #prefix: string;
  readonly #watch: WatchSet | undefined;

  constructor(storage: Storage, peerName = "", watch?: WatchSet) {
    this.#storage = storage;
    this.peerName = peerName;
    this.#prefix = peerName === "" ? "" : `peer.${peerName}:`;
    this.#watch = watch;
  }

  /** The cluster's own scope. Like the other derived scopes, it records where this one does. */
  get cluster(): Scope {
    return this.peer("");
  }

  /** Returns a peer's scope, ignoring case, or the cluster's for "". An unknown peer's scope is empty. */
  peer(name: string): Scope {
    return name === this.peerName ? this : new Scope(this.#storage, name.toLowerCase(), this.#watch);
  }

  /** Returns the scopes of the peers that have data, sorted by name. */
  peers(): readonly Scope[] {
    return [...this.#storage.peers.keys()].sort().map((name) => this.peer(name));
  }

  /** Returns the scope that owns data of this level. */
  owning(level: Level): Scope {
    return level === "cluster" ? this.cluster : this;
  }

  /** Returns this scope, with all reads recorded in `watch`. */
  recording(watch: WatchSet): Scope {
    return new Scope(this.#storage, this.peerName, watch);
  }

  /**
   * Records the topics, and returns this scope without recording. The caller asserts that one of them fires whenever a
   * read through the result would change. This keeps the dependencies of a large join small. Without topics, it asserts
   * that such a change need not wake the reader.
   */
  coveredBy(...topics: readonly WatchTopic[]): Scope {
    if (this.#watch === undefined) return this;
    for (const topic of topics) this.dependOn(topic);
    return new Scope(this.#storage, this.peerName);
  }

  get isRecording(): boolean {
    return this.#watch !== undefined;
  }

  dependOn(topic: WatchTopic): void {
    this.#watch?.topic(topic === anyChangeTopic ? topic : this.#prefix + topic);
  }

  /** Records a dependency on a key of the KV store, present or not. */
  dependOnKey(key: string): void {
    this.#watch?.kvKey(this.#prefix + key);
  }

  dependOnPrefix(prefix: string): void {
    this.#watch?.kvPrefix(this.#prefix + prefix);
  }

  /**
   * Returns the retained result of a read, or computes it. `key` must cover all arguments of `read`. The read's
   * dependencies are recorded on a hit too.
   */
  cached<T>(key: string, read: (scope: Scope) => T): T {
    // Unknown peer names are unbounded in number, so they must not evict entries.
    if (this.peerName !== "" && !this.#storage.peers.has(this.peerName)) return read(this);
    const scoped = this.peerName === "" ? key : `\0${JSON.stringify(this.peerName)}${key}`;
    return this.#storage.cache.read(scoped, this.#watch, (watch) => read(this.recording(watch)));
  }

  get retention(): Retention {
    return this.#storage.retention;
  }

  get watches(): WatchRegistry {
    return this.#storage.watches;
  }

  /** Recent row changes of the cluster's own scope. */
  get changes(): ChangeLog {
    return this.#storage.changes;
  }

  get lockDelays(): LockDelays {
    return this.#storage.lockDelays;
  }

  /** Returns the highest of the named last indexes; 0 if none was written. An index wakes no blocking query. */
  maxIndex(...names: readonly string[]): number {
    const indexes = this.#storage.read("", lastIndexes);
    let max = 0;
    for (const name of names) {
      this.#watch?.index(this.#prefix + name);
      max = Math.max(max, indexes.get(this.#prefix + name) ?? 0);
    }
    return max;
  }

  /** Lists the last indexes of all scopes by name. */
  indexEntries(): Iterable<readonly [string, number]> {
    return this.#storage.read("", lastIndexes).entries();
  }

  setIndex(name: string, index: number): void {
    this.#storage.write("", lastIndexes).set(this.#prefix + name, index);
    this.#storage.pending?.indexes.push(this.#prefix + name);
    if (index > this.#storage.index) this.#storage.index = index;
  }

  /** Never lowers an index, since a snapshot restores rows in key order. */
  raiseIndex(name: string, index: number): void {
    // The first write of a command needs no lookup.
    const isHigher =
      index > this.#storage.index ||
      index > (this.#storage.read("", lastIndexes).get(this.#prefix + name) ?? 0);
    if (isHigher) this.setIndex(name, index);
  }

  deleteIndex(name: string): void {
    this.#storage.write("", lastIndexes).delete(this.#prefix + name);
    this.#storage.pending?.indexes.push(this.#prefix + name);
  }

  /** Returns a slot's data without recording. Only `Table` and `Cell` call it, on the owning scope. */
  readSlot<Data extends Cloneable>(of: Slot<Data>): Data {
    return this.#storage.read(this.peerName, of);
  }

  /** Like `readSlot`, for a mutation. */
  writeSlot<Data extends Cloneable>(of: Slot<Data>): Data {
    assert(this.#watch === undefined, "a read does not write");
    return this.#storage.write(this.peerName, of);
  }

  /** Fires a topic at the commit. */
  fire(topic: WatchTopic): void {
    this.#storage.pending?.topics.add(this.#prefix === "" ? topic : this.#prefix + topic);
  }

  /** Outdates the retained reads of a KV key at the commit, and wakes no reader. Only `Table` calls it. */
  markAmended(key: string): void {
    const { pending } = this.#storage;
    if (pending !== undefined) (pending.amendedKeys ??= new Set()).add(this.#prefix + key);
  }

  /** Adds a change to the change log at the commit. A KV change also wakes the readers of its key and prefixes. */
  logChange(change: RowChange): void {
    if (this.peerName === "") this.#storage.pending?.add(change);
  }

  /** Only `StateStore.copyOf` calls it. */
  copyTo(storage: Storage): void {
    storage.copyFrom(this.#storage);
  }

  /** Frees an empty peer scope. A rollback does not undo it. */
  discard(): void {
    this.#storage.peers.delete(this.peerName);
  }
}
