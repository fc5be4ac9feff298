/** Keeps each key of one namespace for as long as its refused renewal would have, and a grace period. */
import type { Clock } from "../../lib/clock.ts";
import { kvs } from "../../state/kv/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { graceMs } from "./expiry-extensions.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { Renewal } from "../../domain/kv-verbs.ts";

export class RefusedRenewals {
  readonly #clock: Clock;
  readonly #store: Scope;
  /** `untilMs` is monotonic, so a step of the cluster time leaves it alone. */
  readonly #byKey = new Map<string, { readonly ModifyIndex: number; readonly untilMs: number }>();
  #prunedSize = 0;

  constructor(clock: Clock, store: Scope) {
    this.#clock = clock;
    this.#store = store;
  }

  /** Returns false if the write would have failed anyway, like that of a contender for a dead holder's key. */
  record(entry: DirEntry, renewal: Renewal): boolean {
    const { Key, ModifyIndex, Session, ExpiresAt } = entry;
    const isHeldByOther = Session !== "" && (renewal.Session ?? Session) !== Session;
    if (ExpiresAt === 0 || isHeldByOther || (renewal.ModifyIndex ?? ModifyIndex) !== ModifyIndex) {
      return false;
    }
    const untilMs = this.#clock.monotonicMs() + renewal.ttlNs / millisecondNs + graceMs;
    this.#byKey.set(Key, { ModifyIndex, untilMs });
    if (this.#byKey.size > 2 * this.#prunedSize) this.#prune();
    return true;
  }

  protects({ Key, ModifyIndex }: DirEntry): boolean {
    const refusal = this.#byKey.get(Key);
    return refusal?.ModifyIndex === ModifyIndex && this.#clock.monotonicMs() < refusal.untilMs;
  }

  clear(): void {
    this.#byKey.clear();
    this.#prunedSize = 0;
  }

  #prune(): void {
    for (const key of this.#byKey.keys()) {
      const entry = kvs.get(this.#store, key);
      if (entry === undefined || !this.protects(entry)) this.#byKey.delete(key);
    }
    this.#prunedSize = this.#byKey.size;
  }
}
