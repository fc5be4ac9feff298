/**
 * The committed history: every position that a server has applied, with the digest of the state there.
 *
 * A restore or a recovery *forces* a snapshot on one server, beyond the end of its log. That snapshot joins the history
 * once any server applies the entry after it, and leaves a gap of indexes. Until then it may still be discarded.
 */
import type { Entry, LogEnd } from "../../src/raft/core/entry.ts";
import { Violation } from "./violation.ts";

/** A log position, and the state machine's content there. */
export interface Version extends LogEnd {
  readonly digest: number;
}

/** The simulated state machine: a running hash of all applied entries. */
export function digestOf(before: number, entry: Entry): number {
  let hash = before ^ entry.type;
  hash = Math.imul(hash ^ entry.term, 0x01000193);
  for (const byte of entry.data) hash = Math.imul(hash ^ byte, 0x01000193);
  return (hash ^ (hash >>> 13)) >>> 0;
}

/** Methods throw `Violation`. */
export class History {
  readonly #versions = new Map<number, Version>();
  readonly #forced: Version[] = [];
  #end: Version | undefined;
  /** Index of the latest forced snapshot that has joined the history, or 0. */
  forcedIndex = 0;

  get end(): LogEnd | undefined {
    return this.#end;
  }
  get size(): number {
    return this.#versions.size;
  }

  versions(): Iterable<Version> {
    return this.#versions.values();
  }

  has(index: number, digest: number): boolean {
    return index === 0 || this.#versions.get(index)?.digest === digest;
  }

  force(snapshot: Version): void {
    this.#forced.push(snapshot);
  }

  findForced(index: number, digest: number): Version | undefined {
    return this.#forced.find((one) => one.index === index && one.digest === digest);
  }

  /** Records an entry that a server applies to the state `before`. Returns true if it is the first to do so. */
  apply(entry: Entry, before: number): boolean {
    const { index, term } = entry;
    if (!this.has(index - 1, before)) {
      const forced = this.findForced(index - 1, before);
      if (forced === undefined) throw new Violation(`order: entry ${index} was applied to an unknown state`);
      this.#add(forced);
      this.forcedIndex = forced.index;
    }

    const digest = digestOf(before, entry);
    if (this.has(index, digest)) return false;
    this.#add({ index, term, digest });
    return true;
  }

  /** A follower may apply entries late, just before a gap. Their terms show that no snapshot replaced a later write. */
  #add(version: Version): void {
    const { index, term } = version;
    const end = this.#end ?? { index: 0, term: 0 };
    const others = index > end.index ? [end] : [...this.#versions.values()];
    const conflict = others.find(
      (one) => one.index === index || (one.index < index ? one.term > term : one.term < term),
    );
    if (conflict !== undefined) {
      throw new Violation(
        `state machine safety: ${index} of term ${term} was applied beside ${conflict.index} of term ${conflict.term}`,
      );
    }

    this.#versions.set(index, version);
    if (index > end.index) this.#end = version;
  }
}
