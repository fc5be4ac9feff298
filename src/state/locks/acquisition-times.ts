/** Finds in the key history when a session acquired a key. The entry itself stores no time. */
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { KeyChange } from "../../wire/kv/history.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import type { HistoryLog } from "../store/history-log.ts";
import type { Scope } from "../store/scope.ts";
import { readKeyHistory } from "../kv/history.ts";
import { kvMetadataLog } from "../kv/revision-logs.ts";

/** Serves one read, which must itself depend on the keys. Not for commands: the metadata log is each server's own. */
export class AcquisitionTimes {
  readonly #logs: readonly HistoryLog<KeyChange>[];
  /** By index and key, so that the locks of one transaction share its scan. */
  readonly #changes = new Map<number, ReadonlyMap<string, readonly KeyChange[]>>();

  constructor(scope: Scope) {
    this.#logs = [
      readKeyHistory(scope),
      kvMetadataLog.read(scope.unwatched("the key changes in the same write")),
    ];
  }

  /** Follows a held key's writes back. Returns 0 at a gap, which may hide a release. */
  find({ Key, Session, ModifyIndex }: DirEntry): number {
    for (let index = ModifyIndex; ;) {
      const changes = getOrCreate(this.#changes, index, () => this.#changesAt(index)).get(Key) ?? [];
      if (changes.length === 0) return 0;
      const acquisition = changes.find(({ Before }) => Before?.Session !== Session);
      if (acquisition !== undefined) return acquisition.Stamp.Time;
      const earlier = Math.min(...changes.map(({ Before }) => Before?.ModifyIndex ?? 0));
      if (earlier >= index) return 0;
      index = earlier;
    }
  }

  #changesAt(index: number): ReadonlyMap<string, readonly KeyChange[]> {
    const byKey = new Map<string, KeyChange[]>();
    for (const log of this.#logs) {
      for (let at = firstFrom(log, index); at < log.length && log.at(at).Index === index; at += 1) {
        getOrCreate(byKey, log.at(at).Key, () => []).push(log.at(at));
      }
    }
    return byKey;
  }
}

/** Returns the position of the first change at `index` or later. */
function firstFrom(log: HistoryLog<KeyChange>, index: number): number {
  return firstIndexWhere(log.length, (at) => log.at(at).Index >= index);
}
