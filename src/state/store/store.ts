/**
 * The replicated state store: the cluster's scope, with the life cycle of commands and snapshots.
 *
 * Commands are applied one at a time: mutations, then `commit()`. Watches fire only then, so no reader sees half a
 * command. A mutation takes a scope and the command's log index, sets `ModifyIndex` on each row that it changes, and
 * either changes nothing when it refuses, or runs within `atomically`.
 *
 * A mutation with a long loop is `SlicedWork`. Its command may pause at a `yield`, and readers see the last commit:
 *
 *     beginLong ─▶ mutations ⇄ pause, reads, resume ─▶ settle ─▶ commit
 */
import { Retention } from "../../lib/retention/retention.ts";
import { ChangeLog, PendingChanges } from "./change-log.ts";
import { Scope } from "./scope.ts";
import { Storage, type LockDelays } from "./storage.ts";
import { HiddenWrites } from "./hidden-writes.ts";
import { KeyLookup } from "./change-lookup.ts";
import { type MaybeSliced, type SlicedWork, completeWork, isSliced } from "../../lib/async/sliced-work.ts";
import { assert } from "../../lib/assert.ts";

/** A namespace of an existing store. */
interface Shared {
  readonly storage: Storage;
  readonly namespace: string;
}

/** Above this many changes, a commit looks up each watch instead of each change. */
const largeChangesMin = 2048;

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
  atomically<T>(command: () => SlicedWork<T>, isFailure: (result: T) => boolean): SlicedWork<T>;
  atomically<T>(command: () => T, isFailure: (result: T) => boolean): T;
  atomically<T>(command: () => MaybeSliced<T>, isFailure: (result: T) => boolean): MaybeSliced<T> {
    const storage = this.#storage;
    const end = (isKept: boolean): void => {
      if (!isKept) storage.rollback();
      storage.closeSavepoint();
    };
    storage.openSavepoint();
    let outcome: MaybeSliced<T>;
    try {
      outcome = command();
    } catch (error) {
      end(false);
      throw error;
    }
    if (isSliced(outcome)) return untilEnd(outcome, isFailure, end);
    end(!isFailure(outcome));
    return outcome;
  }

  /** Begins a command that may pause. Each slot that it writes costs a clone, and a copied path in each tree. */
  beginLong(): void {
    assert(this.#storage.hidden === undefined, "commands are applied one at a time");
    this.#storage.hidden = new HiddenWrites(this.#storage.index);
  }

  /** Shows readers the last commit, until `resume`. */
  pause(): void {
    this.#exchange(false);
  }

  resume(): void {
    this.#exchange(true);
  }

  #exchange(isPaused: boolean): void {
    const storage = this.#storage;
    assert(storage.hidden?.isPaused === isPaused, "a long command pauses and resumes in turn");
    storage.index = storage.hidden.exchange(storage.index);
  }

  /** Does the part of a commit that grows with the command. `commit` does what is left of it. */
  settle(): MaybeSliced<void> {
    const { pending } = this.#storage;
    if (pending === undefined || pending.lookup !== undefined) return;
    return pending.deferred !== undefined || isLarge(pending) ? settleChanges(pending) : undefined;
  }

  /** Ends a command and fires the affected watches. */
  commit(): void {
    completeWork(this.settle());
    const storage = this.#storage;
    const { pending = new PendingChanges() } = storage;
    assert(storage.hidden?.isPaused !== true, "a paused command does not commit");
    storage.endCommand();
    if (pending.effects !== undefined) for (const effect of pending.effects) effect();
    storage.changes.appendPending(storage.index, pending);
    if (pending.amendedKeys !== undefined) {
      storage.changes.amendments += 1;
      if (pending.lookup === undefined) storage.watches.fireFirst(pending.amendedKeys);
    }
    if (pending.removedScope !== undefined) storage.watches.fireScope(pending.removedScope);
    if (pending.lookup === undefined) storage.watches.fire(pending.topics, pending.keys, pending.indexes);
    else storage.watches.fireLarge(pending.lookup);
    storage.cache.trim();
  }

  /**
   * Returns an empty store for a snapshot restore to fill. `replace` swaps in its state and fires every watch. Nothing
   * changes until then.
   */
  prepare(): { readonly fresh: StateStore; readonly replace: () => void } {
    const fresh = new StateStore();
    fresh.#storage.pending = undefined;

    const replace = (): void => {
      this.#storage.copyFrom(fresh.#storage);
      this.changes.restart(this.#storage.index);
      this.watches.fireAll();
    };
    return { fresh, replace };
  }
}

/** Calls `end` however the work ends, also if it is abandoned. */
function* untilEnd<T>(
  work: SlicedWork<T>,
  isFailure: (result: T) => boolean,
  end: (isKept: boolean) => void,
): SlicedWork<T> {
  let isKept = false;
  try {
    const result = yield* work;
    isKept = !isFailure(result);
    return result;
  } finally {
    end(isKept);
  }
}

function isLarge({ topics, indexes, keys, amendedKeys }: PendingChanges): boolean {
  return topics.size + indexes.length + keys.size + (amendedKeys?.size ?? 0) >= largeChangesMin;
}

function* settleChanges(pending: PendingChanges): SlicedWork<void> {
  for (const work of pending.deferred ?? []) {
    yield* work;
    yield;
  }
  pending.deferred = undefined;
  pending.deferredKeys = undefined;
  if (!isLarge(pending)) return;
  const indexes = new Set<string>();
  for (const name of pending.indexes) {
    indexes.add(name);
    yield;
  }
  pending.lookup = {
    topics: pending.topics,
    indexes,
    keys: yield* KeyLookup.of(pending.keys.keys()),
    amendedKeys: yield* KeyLookup.of(pending.amendedKeys ?? []),
  };
}
