/** The data of all scopes, and the bookkeeping of the command that is being applied. */
import type { Retention } from "../../lib/retention/retention.ts";
import { PendingChanges, type ChangeLog } from "./change-log.ts";
import { ReadCache } from "./read-cache.ts";
import { cloneSlots, type Cloneable, type Slot, type Slots } from "./slot.ts";
import { WatchRegistry } from "./watch.ts";

/** Lock delays: keys that cannot be locked for a while after an invalidation. Per server, never replicated. */
export interface LockDelays {
  /** Called when a session that held `key` was invalidated with this delay. */
  start(key: string, delayNs: number): void;
}

/** A slot's data as it was at the savepoint. */
interface Saved {
  readonly slots: Slots;
  readonly slot: Slot<Cloneable>;
  readonly data: Cloneable;
}

export class Storage {
  readonly watches = new WatchRegistry();
  readonly retention: Retention;
  readonly cache: ReadCache;
  readonly changes: ChangeLog;
  readonly lockDelays: LockDelays;
  /** The cluster's own scope, and all data of the level `cluster`. */
  cluster: Slots = new Map();
  /** By lower-case peer name. */
  peers = new Map<string, Slots>();
  /** Highest index of any table. */
  index = 0;
  /** Absent while a snapshot is restored, which has no readers to wake. */
  pending: PendingChanges | undefined = new PendingChanges();
  /** Maps the data written since the savepoint to its earlier state; `undefined` without a savepoint. */
  #saved: Map<Cloneable, Saved> | undefined;

  constructor(lockDelays: LockDelays, changes: ChangeLog, retention: Retention) {
    this.retention = retention;
    this.cache = new ReadCache(this.watches, retention);
    this.lockDelays = lockDelays;
    this.changes = changes;
  }

  /** `peer` is "" for the cluster's own scope. */
  read<Data extends Cloneable>(peer: string, slot: Slot<Data>): Data {
    const slots = peer === "" ? this.cluster : this.peers.get(peer);
    return (slots?.get(slot) as Data | undefined) ?? slot.empty;
  }

  /** Saves the data at its first write after a savepoint, so a savepoint costs nothing for data that stays. */
  write<Data extends Cloneable>(peer: string, slot: Slot<Data>): Data {
    let slots = peer === "" ? this.cluster : this.peers.get(peer);
    if (slots === undefined) this.peers.set(peer, (slots = new Map()));
    let data = slots.get(slot) as Data | undefined;
    if (data === undefined) slots.set(slot, (data = slot.create()));
    if (this.#saved?.has(data) === false) this.#saved.set(data, { slots, slot, data: data.clone() });
    return data;
  }

  openSavepoint(): void {
    this.#saved = new Map();
  }

  closeSavepoint(): void {
    this.#saved = undefined;
  }

  /** Restores the data of the savepoint, and drops the command's pending changes. */
  rollback(): void {
    for (const { slots, slot, data } of this.#saved?.values() ?? []) slots.set(slot, data);
    this.pending = new PendingChanges();
  }

  /** Takes a copy of the data of `other`. O(scopes × tables). */
  copyFrom(other: Storage): void {
    this.cluster = cloneSlots(other.cluster);
    this.peers = new Map(Array.from(other.peers, ([peer, slots]) => [peer, cloneSlots(slots)]));
    this.index = other.index;
    this.pending = new PendingChanges();
  }
}
