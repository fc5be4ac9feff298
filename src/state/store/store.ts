/**
 * The replicated state store: the cluster's scope, with the life cycle of commands and snapshots.
 *
 * Commands are applied one at a time: mutations, then `commit()`. Watches fire only then, so no reader sees half a
 * command. A mutation takes a scope and the command's log index, sets `ModifyIndex` on each row that it changes, and
 * either changes nothing when it refuses, or runs within `atomically`.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { ChangeLog, PendingChanges } from "./change-log.ts";
import { Scope } from "./scope.ts";
import { Storage, type LockDelays } from "./storage.ts";

/** A namespace of an existing store. */
interface Shared {
  readonly storage: Storage;
  readonly namespace: string;
}

export class StateStore extends Scope {
  readonly #storage: Storage;

  constructor(
    source: LockDelays | Shared = { start: () => undefined },
    changes = new ChangeLog(),
    retention = new Retention(),
  ) {
    const isShared = "storage" in source;
    const storage = isShared ? source.storage : new Storage(source, changes, retention);
    super(storage, { peerName: "", namespace: isShared ? source.namespace : "" });
    this.#storage = storage;
  }

  /** Returns the same store as a command or snapshot record of a namespace sees it. */
  storeOf(namespace: string): StateStore {
    return new StateStore({ storage: this.#storage, namespace }, this.changes, this.retention);
  }

  /** Returns an independent copy of a scope's store, without watches or change log. O(scopes × tables). */
  static copyOf(scope: Scope): StateStore {
    const copy = new StateStore();
    scope.copyTo(copy.#storage);
    return copy;
  }

  /**
   * Runs a whole command, and undoes it if it throws or if `isFailure` accepts its result. The cost depends only on the
   * tables that the command writes.
   */
  atomically<T>(command: () => T, isFailure: (result: T) => boolean): T {
    this.#storage.openSavepoint();
    try {
      const result = command();
      if (isFailure(result)) this.#storage.rollback();
      return result;
    } catch (error) {
      this.#storage.rollback();
      throw error;
    } finally {
      this.#storage.closeSavepoint();
    }
  }

  /** Ends a command and fires the affected watches. */
  commit(): void {
    const storage = this.#storage;
    const { pending = new PendingChanges() } = storage;
    storage.pending = new PendingChanges();
    storage.changes.append(storage.index, pending.list());
    if (pending.amendedKeys !== undefined) {
      storage.changes.amendments += 1;
      storage.watches.fireFirst(pending.amendedKeys);
    }
    if (pending.removedScope !== undefined) storage.watches.fireScope(pending.removedScope);
    storage.watches.fire(pending.topics, pending.keys, pending.indexes);
    storage.cache.trim();
  }

  /**
   * Builds a replacement state on the side, for a snapshot restore. The returned function swaps it in and fires every
   * watch. Nothing changes until then, or if `build` throws.
   */
  *prepare(build: (fresh: StateStore) => SlicedWork<void>): SlicedWork<() => void> {
    const fresh = new StateStore();
    fresh.#storage.pending = undefined;
    yield* build(fresh);
    return () => {
      this.#storage.copyFrom(fresh.#storage);
      this.changes.restart(this.#storage.index);
      this.watches.fireAll();
    };
  }
}
