/**
 * The two logs that complete the key history for reads at an earlier index.
 *
 * The history has gaps that it does not record, and omits changes of a lock or a TTL. These logs are each server's own:
 * no snapshot holds them, and no command's outcome depends on them. See docs/internals/state-machine.md.
 */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { KeyChange } from "../../wire/kv/history.ts";
import { Cell } from "../store/cell.ts";
import { HistoryLog } from "../store/history-log.ts";
import { changeBytes } from "./history-log.ts";

/** Memory of a deletion, without its key. */
const deletionOverheadBytes = 64;

/** Drops its oldest entries when it is full. */
abstract class RecentLog<Entry extends { readonly Index: number }> extends HistoryLog<Entry> {
  /** Set before each append, from the limits of the history. */
  capacityBytes = 0;
  /** Index of the newest dropped entry. */
  droppedThrough = 0;

  protected get bytesMax(): number {
    return this.capacityBytes;
  }

  protected copyTo<Copy extends RecentLog<Entry>>(copy: Copy): Copy {
    this.shareWith(copy);
    copy.capacityBytes = this.capacityBytes;
    copy.droppedThrough = this.droppedThrough;
    return copy;
  }

  retained(entries: readonly Entry[], bytesMax = Infinity): Entry[] {
    let start = entries.length;
    for (let bytesLeft = bytesMax; start > 0; start -= 1) {
      bytesLeft -= this.bytesOf(entries[start - 1] as Entry);
      if (bytesLeft < 0) break;
    }
    this.droppedThrough = entries[start - 1]?.Index ?? this.droppedThrough;
    return entries.slice(start);
  }
}

/** The key existed from `CreateIndex` until before `Index`. */
export interface Deletion {
  readonly Key: ByteString;
  readonly CreateIndex: number;
  readonly Index: number;
}

class DeletionLog extends RecentLog<Deletion> {
  /** Last KV index of the snapshot that the state began with; 0 without one. */
  loadedIndex = 0;
  /** Index of the first command after that snapshot. Earlier indexes may belong to a state that a restore replaced. */
  resumedIndex = 0;

  clone(): DeletionLog {
    const copy = this.copyTo(new DeletionLog());
    copy.loadedIndex = this.loadedIndex;
    copy.resumedIndex = this.resumedIndex;
    return copy;
  }

  protected bytesOf({ Key }: Deletion): number {
    return deletionOverheadBytes + Key.length;
  }
}

class MetadataLog extends RecentLog<KeyChange> {
  clone(): MetadataLog {
    return this.copyTo(new MetadataLog());
  }

  protected bytesOf(change: KeyChange): number {
    return changeBytes(change);
  }
}

/** Every deletion, without the value, whatever the rules of the history. */
export const kvDeletionLog = new Cell("kv-deletions", "scope", () => new DeletionLog());
/** Changes that leave value and flags as they are. */
export const kvMetadataLog = new Cell("kv-metadata-changes", "scope", () => new MetadataLog());
