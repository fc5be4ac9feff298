/** The data of all scopes, and the bookkeeping of the command that is being applied. */
import { Retention } from "../../lib/retention/retention.ts";
import { ChangeLog, PendingChanges } from "./change-log.ts";
import { ReadCache } from "./read-cache.ts";
import { cloneSlots, type Cloneable, type Slot, type Slots } from "./slot.ts";
import { WatchRegistry } from "./watch.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import { hasScopePrefix } from "../../domain/qualified-name.ts";
import { HiddenWrites } from "./hidden-writes.ts";
import { assert } from "../../lib/assert.ts";

/** Lock delays: keys that cannot be locked for a while after an invalidation. Each server times them. */
export interface LockDelays {
  /** Called at the end of a command in which a session that held `key` ended. `sinceMs` is an earlier wall time. */
  start(key: string, delayNs: number, sinceMs?: number): void;
  /** Ends the delays of a deleted namespace. */
  forget?(namespace: string): void;
}

/** The time and author of the changes that are being applied. */
export interface Attribution {
  /** `null` records nothing, as in the log of an older leader. */
  readonly stamp: ChangeStamp | null;
  /** The namespaces whose key history gets the stamp too. A catalog or config entry command has none. */
  readonly keysOf?: readonly { readonly namespace: string }[];
  /** The key history lists no change without its value, since a Raft peer may not. */
  readonly skipsListed?: boolean;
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
  /** The default namespace of each peer, by scope ID. */
  peers = new Map<string, Slots>();
  /** The other namespaces, of the cluster and of peers, by scope ID. */
  namespaces = new Map<string, Slots>();
  /** Highest index of any table. */
  index = 0;
  /** Absent while a snapshot is restored, which has no readers to wake. */
  pending: PendingChanges | undefined = new PendingChanges();
  attribution: Attribution = { stamp: null };
  /** Maps the data written since the savepoint to its earlier state; `undefined` without a savepoint. */
  #saved: Map<Cloneable, Saved> | undefined;
  #savepointDepth = 0;
  #isFrozen = false;
  #frozenCopy: Storage | undefined;
  /** Present during a command that may pause. */
  hidden: HiddenWrites | undefined;

  constructor(lockDelays: LockDelays, changes: ChangeLog, retention: Retention) {
    this.retention = retention;
    this.cache = new ReadCache(this.watches, changes, retention);
    this.lockDelays = lockDelays;
    this.changes = changes;
  }

  /** Returns the data of a scope. The cluster's own has the ID "". */
  slotsOf(id: string): Slots | undefined {
    return id === "" ? this.cluster : this.#scopesLike(id).get(id);
  }

  #scopesLike(id: string): Map<string, Slots> {
    return hasScopePrefix(id) ? this.namespaces : this.peers;
  }

  discard(id: string): void {
    const scopes = this.#scopesLike(id);
    const slots = scopes.get(id);
    if (slots !== undefined) this.hidden?.addScopeChange({ scopes, id, slots, isCreated: false });
    scopes.delete(id);
  }

  read<Data extends Cloneable>(id: string, slot: Slot<Data>): Data {
    return (this.slotsOf(id)?.get(slot) as Data | undefined) ?? slot.empty;
  }

  /** Saves the data at its first write after a savepoint, so a savepoint costs nothing for data that stays. */
  write<Data extends Cloneable>(id: string, slot: Slot<Data>): Data {
    assert(!this.#isFrozen, "a frozen scope is only read");
    this.#frozenCopy = undefined;
    const slots = this.slotsOf(id) ?? this.#createScope(id);
    let data = slots.get(slot) as Data | undefined;
    if (data === undefined) slots.set(slot, (data = slot.create()));
    if (this.hidden !== undefined) {
      assert(!this.hidden.isPaused, "nothing writes while a command is paused");
      this.hidden.keep(slots, slot, data);
    }
    if (this.#saved?.has(data) === false) this.#saved.set(data, { slots, slot, data: data.clone() });
    return data;
  }

  #createScope(id: string): Slots {
    const created = { scopes: this.#scopesLike(id), id, slots: new Map(), isCreated: true };
    created.scopes.set(id, created.slots);
    this.hidden?.addScopeChange(created);
    return created.slots;
  }

  /** A nested savepoint is the outer one, since both begin with the command. */
  openSavepoint(): void {
    this.#savepointDepth += 1;
    this.#saved ??= new Map();
  }

  closeSavepoint(): void {
    this.#savepointDepth -= 1;
    if (this.#savepointDepth === 0) this.#saved = undefined;
  }

  /** Restores the data of the savepoint, and drops the command's pending changes. */
  rollback(): void {
    for (const { slots, slot, data } of this.#saved?.values() ?? []) slots.set(slot, data);
    this.pending = new PendingChanges();
  }

  /**
   * Returns a copy of the data that nothing writes. Readers share it until the data changes. With `ids`, it may lack
   * all other scopes but the cluster's.
   */
  frozen(ids?: readonly string[]): Storage {
    if (this.#isFrozen) return this;
    if (this.#frozenCopy !== undefined) return this.#frozenCopy;
    const copy = new Storage(this.lockDelays, new ChangeLog(), new Retention());
    copy.copyFrom(this, ids);
    copy.#isFrozen = true;
    if (copy.peers.size + copy.namespaces.size === this.peers.size + this.namespaces.size) {
      this.#frozenCopy = copy;
    }
    return copy;
  }

  /** Ends the writes of a command. */
  endCommand(): void {
    this.hidden = undefined;
    this.pending = new PendingChanges();
    this.#frozenCopy = undefined;
  }

  /** Takes a copy of the data of `other`. O(scopes × tables). */
  copyFrom(other: Storage, ids?: readonly string[]): void {
    const cloneScopes = (scopes: Map<string, Slots>): Map<string, Slots> =>
      new Map(
        Array.from(new Set(ids?.filter((id) => scopes.has(id)) ?? scopes.keys()), (id) => [
          id,
          cloneSlots(scopes.get(id) as Slots),
        ]),
      );
    this.cluster = cloneSlots(other.cluster);
    this.peers = cloneScopes(other.peers);
    this.namespaces = cloneScopes(other.namespaces);
    this.cache.clear();
    this.index = other.index;
    this.endCommand();
  }
}
