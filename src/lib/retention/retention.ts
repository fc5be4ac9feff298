/**
 * One memory budget for everything that an agent retains of its reads: results, their rendered and compressed bytes,
 * responses, DNS answers, the compressed files of a custom UI, and the dependencies of other agents' copies.
 *
 * Each user has a `RetainedMap` of its own and removes its outdated entries. The budget evicts from all maps alike: the
 * least recently used of a few random entries. Unlike strict LRU, that still hits when clients cycle through more
 * entries than fit. Sizes are estimates of what an entry keeps alive.
 */
import { SharedWork, joinWork, shareWork } from "../async/shared-work.ts";
import { assert } from "../assert.ts";
import type { Clock } from "../clock.ts";
import type { MaybeSliced } from "../async/sliced-work.ts";
import type { Reservation } from "./budget.ts";
import { ListBases } from "./list-bases.ts";

export const retainedBytesDefault = 128 * 1024 * 1024;
/** An entry, its key, its watch and their closures. */
const entryBytes = 1024;
/** An element of a list, whose rows belong to the state store. */
const elementBytes = 64;
/** Leaves room for the maps when all reservations are full. */
const reservedShareMax = 7 / 8;
const listBasesShare = 1 / 2;
/** Protected entries are evicted like others while they exceed this share together. */
const protectedShareMax = 1 / 16;
const evictionSampleCount = 3;
const sweepIntervalMs = 10_000;
/** An entry ends at its third sweep without a use, so that an idle agent can release its memory. */
const idleSweepsMax = 2;
/** `adopt` looks for the parts of a value to this depth, and among this many members of an object. */
const adoptedDepthMax = 3;
const adoptedMembersMax = 16;

interface Entry {
  /** Cleared at removal, since a source may outlive its owner. */
  value: unknown;
  readonly remove: () => void;
  readonly isProtected: boolean;
  bytes: number;
  usedAt: number;
  holdCount: number;
  /** Position in `#entries`; -1 once removed. */
  at: number;
}

/** An object that something is derived from. */
interface Source {
  owner: Entry | undefined;
  derived: Map<unknown, unknown> | undefined;
  /** Values that also derive from a second object. */
  paired: WeakMap<object, unknown> | undefined;
}

export interface RetainedMap<K, V> {
  readonly size: number;
  /** Counts as a use. */
  get(key: K): V | undefined;
  /** Counts as a continuous use of the key's present entry, until disposed. The budget can still evict it. */
  hold(key: K): Disposable | undefined;
  /** Replaces the key's entry. `bytes` is what the value holds beyond a typical entry. May evict any other entry. */
  set(key: K, value: V, bytes?: number): void;
  /** Charges `part`, its lists, and all that is derived from them, to the entry that holds `value` under `key`. */
  adopt(key: K, value: V, part: unknown): void;
  /** With `value`, deletes the entry only if it still holds that value. */
  delete(key: K, value?: V): void;
  clear(): void;
}

export class Retention {
  readonly listBases: ListBases;
  readonly #bytesMax: number;
  readonly #entries: Entry[] = [];
  readonly #sources = new WeakMap<object, Source>();
  /** Values of `#useCount` at the last sweeps, oldest first. */
  readonly #sweptAt: number[] = [];
  /** The entries and `#reservedCharge`. */
  #bytes = 0;
  #reservedBytes = 0;
  readonly #protected = { count: 0, bytes: 0 };
  #useCount = 0;
  #seed = 1;

  constructor(bytesMax: number = retainedBytesDefault) {
    this.#bytesMax = bytesMax;
    this.listBases = new ListBases(this.reserve(listBasesShare));
  }

  /** Exceeds the budget only while a single entry does, beside the protected ones. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Returns a new map under this budget. Calls `released` for each value that leaves it, for whatever reason.
   * `isProtected` suits small entries that are costly to lose: a run of large entries would evict them all.
   */
  map<K, V>(released?: (value: V) => void, { isProtected = false } = {}): RetainedMap<K, V> {
    const entries = new Map<K, Entry>();
    const remove = (key: K, value?: V): void => {
      const entry = entries.get(key);
      if (entry === undefined || (value !== undefined && entry.value !== value)) return;
      const removed = entry.value as V;
      entries.delete(key);
      this.#unlink(entry);
      released?.(removed);
    };

    return {
      get size() {
        return entries.size;
      },
      get: (key) => {
        const entry = entries.get(key);
        if (entry !== undefined) entry.usedAt = this.#useCount += 1;
        return entry?.value as V | undefined;
      },

      hold: (key) => {
        const entry = entries.get(key);
        return entry && this.#hold(entry);
      },

      set: (key, value, bytes = 0) => {
        remove(key);
        const usedAt = (this.#useCount += 1);
        const entry = {
          value,
          remove: remove.bind(undefined, key),
          isProtected,
          bytes: 0,
          usedAt,
          holdCount: 0,
          at: this.#entries.length,
        };
        entries.set(key, entry);
        this.#entries.push(entry);
        if (isProtected) this.#protected.count += 1;
        this.#charge(entry, entryBytes + bytes);
      },

      adopt: (key, value, part) => {
        const entry = entries.get(key);
        if (entry !== undefined && entry.value === value) this.#chargeFor(entry, part);
      },

      delete: remove,
      clear: () => {
        for (const key of entries.keys()) remove(key);
      },
    };
  }

  /** Lets a cache use up to `share` of the budget. All such caches together displace at most `reservedShareMax`. */
  reserve(share: number): Reservation {
    const bytesMax = Math.floor(this.#bytesMax * share);
    let reserved = 0;
    return {
      bytesMax,
      resize: (bytes) => {
        assert(bytes >= 0, "a cache releases only what it has charged");
        // Entries that requests await can exceed the share. Charging those would leave the maps a single entry.
        const charged = Math.min(bytes, bytesMax);
        const before = this.#reservedCharge;
        this.#reservedBytes += charged - reserved;
        this.#bytes += this.#reservedCharge - before;
        reserved = charged;
        this.#evict(undefined);
      },
    };
  }

  /**
   * Computes a value once for each immutable `source` and `variant`, which together must determine all that `compute`
   * reads: a patched list outlives its reply. The value lives as long as both, and counts against the entry that has
   * adopted the source, if any.
   */
  derive<T>(source: object, variant: unknown, compute: () => T): T {
    const known = this.#sourceOf(source);
    const derived: Pick<Map<unknown, unknown>, "has" | "get"> & { set(variant: unknown, value: T): unknown } =
      typeof variant === "object" && variant !== null
        ? (known.paired ??= new WeakMap())
        : (known.derived ??= new Map());
    if (derived.has(variant)) return derived.get(variant) as T;
    const value = compute();
    derived.set(variant, value);
    if (known.owner !== undefined) this.#chargeFor(known.owner, value);
    return value;
  }

  /** Like `derive`, for long work. Each reader advances it in its own time, so it stops when the last one has gone. */
  deriveWork<T>(source: object, variant: unknown, compute: () => MaybeSliced<T>): MaybeSliced<T> {
    return joinWork(this.derive(source, variant, () => shareWork(compute())));
  }

  /** Drops idle entries periodically, until disposed. */
  sweepWith(clock: Clock): Disposable {
    const sweep = (): void => {
      const charged = this.#entries.reduce((sum, { bytes }) => sum + bytes, this.#reservedCharge);
      // Estimates may be fractions.
      assert(Math.abs(charged - this.#bytes) < 1, "the budget is the sum of its entries and reservations");
      this.#sweptAt.push(this.#useCount);
      for (const entry of this.#entries) if (entry.holdCount > 0) entry.usedAt = this.#useCount += 1;
      const idleThrough = this.#sweptAt.length > idleSweepsMax ? (this.#sweptAt.shift() ?? 0) : 0;
      for (const entry of this.#entries.filter(({ usedAt }) => usedAt <= idleThrough)) entry.remove();
      timer = clock.after(sweepIntervalMs, sweep);
    };
    let timer = clock.after(sweepIntervalMs, sweep);
    return { [Symbol.dispose]: () => timer[Symbol.dispose]() };
  }

  get #reservedCharge(): number {
    return Math.min(this.#reservedBytes, Math.floor(this.#bytesMax * reservedShareMax));
  }

  #hold(entry: Entry): Disposable {
    entry.holdCount += 1;
    return { [Symbol.dispose]: () => void (entry.holdCount -= 1) };
  }

  #sourceOf(object: object): Source {
    let source = this.#sources.get(object);
    if (source === undefined) {
      this.#sources.set(object, (source = { owner: undefined, derived: undefined, paired: undefined }));
    }
    return source;
  }

  /** A pending result is charged when it is complete. Its readers handle its failure. */
  #chargeFor(owner: Entry, part: unknown): void {
    const charge = (result: unknown): void => {
      if (owner.at >= 0) this.#charge(owner, this.#adopt(owner, result, 0));
    };
    if (part instanceof Promise) part.then(charge, () => undefined);
    else if (part instanceof SharedWork) part.whenComplete(charge);
    else charge(part);
  }

  /** Returns the estimated size of the parts that have no other owner. */
  #adopt(owner: Entry, part: unknown, depth: number): number {
    if (typeof part === "string") return part.length;
    if (typeof part !== "object" || part === null) return 0;
    const source = this.#sourceOf(part);
    if (source.owner !== undefined && source.owner.at >= 0) return 0;
    source.owner = owner;
    if (part instanceof Uint8Array) return part.length;
    if (part instanceof SharedWork) {
      if (part.now !== undefined) return this.#adopt(owner, part.now.value, depth);
      this.#chargeFor(owner, part);
      return 0;
    }
    if (Array.isArray(part)) return part.length * elementBytes;
    if (part instanceof Map || part instanceof Set) return part.size * elementBytes;
    const members = Object.values(part);
    let bytes = members.length * elementBytes;
    if (depth < adoptedDepthMax && members.length <= adoptedMembersMax) {
      for (const member of members) bytes += this.#adopt(owner, member, depth + 1);
    }
    return bytes;
  }

  /** Never evicts `entry` itself, which its readers are about to share. */
  #charge(entry: Entry, bytes: number): void {
    assert(entry.at >= 0, "only a retained entry is charged");
    assert(bytes >= 0, "an entry only grows");
    entry.bytes += bytes;
    if (entry.isProtected) this.#protected.bytes += bytes;
    this.#bytes += bytes;
    this.#evict(entry);
  }

  #evict(spared: Entry | undefined): void {
    while (this.#bytes > this.#bytesMax) {
      const protects = this.#protected.bytes <= this.#bytesMax * protectedShareMax;
      if (this.#entries.length - (protects ? this.#protected.count : 0) <= 1) return;
      let oldest: Entry | undefined;
      for (let count = 0; count < evictionSampleCount; count += 1) {
        // Park and Miller's generator: eviction must repeat in the simulator.
        this.#seed = (this.#seed * 48_271) % 0x7fff_ffff;
        const other = this.#entries[this.#seed % this.#entries.length] as Entry;
        if (protects && other.isProtected) continue;
        if (other !== spared && other.usedAt < (oldest?.usedAt ?? Infinity)) oldest = other;
      }
      oldest?.remove();
    }
  }

  #unlink(entry: Entry): void {
    assert(this.#entries[entry.at] === entry, "an entry leaves the budget once");
    const last = this.#entries.pop() as Entry;
    if (last !== entry) this.#entries[(last.at = entry.at)] = last;
    entry.at = -1;
    entry.value = undefined;
    this.#bytes -= entry.bytes;
    if (!entry.isProtected) return;
    this.#protected.count -= 1;
    this.#protected.bytes -= entry.bytes;
  }
}
