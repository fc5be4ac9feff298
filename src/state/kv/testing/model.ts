/** A simple, slow model of the KV store, used as a test oracle. */
import type { KvOp } from "../../../wire/kv/structs.ts";

/** One operation on the model's few keys. */
export interface ModelOp {
  readonly verb: KvOp;
  readonly key: string;
  readonly value: string;
  readonly session: string;
  /** CAS operations use the key's current index if true, and a wrong one otherwise. */
  readonly usesCurrentIndex: boolean;
}

export interface ModelEntry {
  readonly value: string;
  readonly session: string;
  readonly lock: number;
  readonly created: number;
  readonly modified: number;
}

export class KvModel {
  entries = new Map<string, ModelEntry>();
  /** Deleted keys and prefixes → index. */
  stones = new Map<string, number>();
  /** Index of the last deletion of all keys. */
  clearedAt = 0;
  maxIndex = 0;
  /** Keys changed since the set was last cleared. */
  touched = new Set<string>();
  readonly #sessions: ReadonlySet<string>;

  constructor(sessions: Iterable<string>) {
    this.#sessions = new Set(sessions);
  }

  copy(): KvModel {
    const copy = new KvModel(this.#sessions);
    copy.entries = new Map(this.entries);
    copy.clearedAt = this.clearedAt;
    copy.stones = new Map(this.stones);
    copy.maxIndex = this.maxIndex;
    copy.touched = new Set(this.touched);
    return copy;
  }

  /** The index that a check-and-set operation carries. */
  casIndex({ key, usesCurrentIndex }: ModelOp): number {
    const modified = this.entries.get(key)?.modified ?? 0;
    return usesCurrentIndex ? modified : modified + 1_000_000;
  }

  /** Returns true if the operation succeeds. */
  apply(op: ModelOp, index: number): boolean {
    const old = this.entries.get(op.key);
    switch (op.verb) {
      case "set":
        this.#put(op, index, { session: old?.session ?? "", lock: 0 });
        return true;
      case "cas":
        if (!op.usesCurrentIndex) return false;
        this.#put(op, index, { session: old?.session ?? "", lock: 0 });
        return true;

      case "delete":
        this.#delete([op.key], op.key, index);
        return true;
      case "delete-cas":
        if (old !== undefined && !op.usesCurrentIndex) return false;
        this.#delete([op.key], op.key, index);
        return true;
      case "delete-tree":
        this.#delete([...this.entries.keys()], op.key, index);
        return true;

      case "lock": {
        const free = old === undefined || old.session === "" || old.session === op.session;
        if (!this.#sessions.has(op.session) || !free) return false;
        const lock = (old?.lock ?? 0) + (old?.session === op.session ? 0 : 1);
        this.#put(op, index, { session: op.session, lock });
        return true;
      }
      case "unlock":
        if (op.session === "" || old?.session !== op.session) return false;
        this.#put(op, index, { session: "", lock: old.lock });
        return true;
    }
  }

  listIndex(prefix: string): number {
    const under = [
      ...[...this.entries].filter(([key]) => key.startsWith(prefix)).map(([, entry]) => entry.modified),
      ...[...this.stones].filter(([key]) => key.startsWith(prefix)).map(([, index]) => index),
    ];
    if (prefix === "" || under.length === 0) return this.maxIndex;
    const isEmpty = ![...this.entries.keys()].some((key) => key.startsWith(prefix));
    const above = [...this.stones].filter(([key]) => isEmpty && prefix.startsWith(key));
    return Math.max(this.clearedAt, ...under, ...above.map(([, index]) => index));
  }

  #put(
    { key, value }: ModelOp,
    index: number,
    { session, lock }: Pick<ModelEntry, "session" | "lock">,
  ): void {
    const old = this.entries.get(key);
    if (old !== undefined && old.value === value && old.session === session && old.lock === lock) return;
    this.entries.set(key, { value, session, lock, created: old?.created ?? index, modified: index });
    this.#changed(key, index);
  }

  #delete(candidates: readonly string[], prefix: string, index: number): void {
    const deleted = candidates.filter((key) => key.startsWith(prefix) && this.entries.has(key));
    for (const key of deleted) {
      this.entries.delete(key);
      this.#changed(key, index);
    }
    if (deleted.length > 0 && prefix !== "") this.stones.set(prefix, index);
    else if (deleted.length > 0) this.clearedAt = index;
  }

  #changed(key: string, index: number): void {
    this.touched.add(key);
    this.maxIndex = index;
  }
}
