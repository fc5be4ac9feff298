/** Snapshot records of each table's last index, so that blocking queries continue correctly after a restore. */
import { lowerName } from "../domain/lower-name.ts";
import { IndexEntry } from "../wire/structs/operator.ts";
import { commandType, restoreRecord, snapshotRecord, type SnapshotPart } from "./command.ts";
import { globalEntryChange } from "../state/mesh/global-entries.ts";
import { configEntries } from "../state/mesh/config-entries.ts";
import { LastIndex } from "../state/store/last-index.ts";

/** Consul reads the indexes of its own catalog under this prefix. */
const localPrefix = "peer.~:";
const catalogIndex = /^(?:nodes$|services$|checks$|service[._])/u;

/** Consul names and keeps table indexes differently. */
const kind = { table: "index", type: commandType.index, codec: IndexEntry, isOptional: true } as const;

export const indexPart: SnapshotPart = {
  *records(view) {
    for (const [Key, Value] of view.indexEntries()) {
      yield snapshotRecord(kind, { Key, Value });
      if (catalogIndex.test(Key)) yield snapshotRecord(kind, { Key: localPrefix + Key, Value });
    }
  },
  restore: [
    restoreRecord({
      type: commandType.index,
      codec: IndexEntry,
      put: (store, { Key, Value }) => {
        const isLocal = Key.startsWith(localPrefix);
        const name = lowerName(isLocal ? Key.slice(localPrefix.length) : Key);
        if (name === configEntries.spec.name) globalEntryChange.write(store).index = Value;
        // The record is in the scope that owns it, and may name an index that only Consul knows.
        const stored = new LastIndex(name, "scope");
        // Several records may map to one catalog index. Per-node indexes are dropped: they would be stale when written
        // back, and Consul derives them from the rows.
        if (catalogIndex.test(name)) store.raiseIndex(stored, Value);
        else if (!isLocal) store.setIndex(stored, Value);
      },
    }),
  ],
};
