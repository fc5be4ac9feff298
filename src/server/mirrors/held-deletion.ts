/** Tracks the keys that a stopped mirror would delete, while its source changes. Pure, and holds no values. */
import type { DeletionReason } from "../../domain/mirrors.ts";
import { must } from "../../lib/assert.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { MirrorCommand, type StoredMirror } from "../../wire/mirrors/structs.ts";
import { countKeys, type LocalKeys, type Step } from "./core.ts";
import { deletionId, shownKeysMax } from "./guard.ts";

/** Calls of `note` and `plan` must not overlap. */
export class HeldDeletion {
  /** Local keys that the source lacks; `undefined` before its first state. */
  #missing: Set<ByteString> | undefined;
  #hidesKeys = false;
  #position = "";

  /** The position of the last step. */
  get position(): string {
    return this.#position;
  }

  /** True if the source has every local key. */
  get isEmpty(): boolean {
    return this.#missing?.size === 0;
  }

  /** O(step). */
  *note({ changes, isComparison, hidesKeys, position }: Step, local: LocalKeys): SlicedWork<void> {
    if (isComparison) {
      this.#missing = new Set();
      this.#hidesKeys = hidesKeys;
    }
    const missing = this.#missing;
    if (missing === undefined) return;
    yield* forEachSliced(changes, ([key, entry]) => {
      if (entry === null && local.get(key) !== undefined) missing.add(key);
      else missing.delete(key);
    });
    this.#position = position;
  }

  /**
   * Returns a `hold` with the present deletion, or without one if nothing would be deleted (MR19). Returns `undefined`
   * if the stored one is current. O(missing keys).
   */
  *plan(stored: StoredMirror, live: LocalKeys): SlicedWork<MirrorCommand | undefined> {
    if (this.#missing === undefined) return undefined;
    const { Name, ModifyIndex, Progress } = stored;
    const held = must(stored.Deletion, "only a stopped mirror holds a deletion (MR19)");
    const local = live.clone();
    const keys: ByteString[] = [];
    // A local key may have expired.
    yield* forEachSliced(this.#missing, (key) => {
      if (local.get(key) !== undefined) keys.push(key);
    });
    const command = MirrorCommand.make({ Op: "hold", Name, ModifyIndex, Progress });
    if (keys.length === 0) return command;
    const ID = yield* deletionId(keys.sort());
    const Count = keys.length;
    const Total = countKeys(stored, local);
    if (ID === held.ID && Total === held.Total) return undefined;
    const Reason = this.#reasonOf(stored, Count === Total);
    return { ...command, Deletion: { ...held, ID, Reason, Count, Total, Keys: keys.slice(0, shownKeysMax) } };
  }

  #reasonOf({ Progress }: StoredMirror, isWhole: boolean): DeletionReason {
    if (Progress.SyncedAt === 0) return "local";
    if (this.#hidesKeys) return "unreadable";
    return isWhole ? "empty" : "large";
  }
}
