import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { Contender } from "../../wire/locks/structs.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { contenders } from "../locks/contenders.ts";
import { StateStore } from "../store/store.ts";
import { WatchSet } from "../store/watch.ts";
import { HistoryLimits } from "./history-limits.ts";
import { noStamp, recordingKeys } from "./history.ts";
import { kvAssign, kvDelete, kvDeleteTree } from "./kv.ts";
import { kvDeletionLog } from "./revision-logs.ts";
import { sequenceMarks } from "./sequence-marks.ts";
import { kvHistoryLog, kvs } from "./tables.ts";

function command(store: StateStore, index: number, run: () => void): void {
  recordingKeys(store, { index, stamp: { ...noStamp, Time: index }, keysOf: [store] }, run);
  store.commit();
}

/** Mixes locks, TTLs and queue items. The values are large enough for the deletion to overflow the history. */
function storeWithTree(count: number): StateStore {
  const store = new StateStore();
  const Rules = [
    { Prefix: "t/2" as ByteString, MaxVersions: 0, MaxAge: 0, MaxBytes: 0, ListsChanges: false },
  ];
  kvHistoryLog.write(store).limits = new HistoryLimits({ MaxTotalBytes: 1 << 20, Rules });
  const tree = Array.from(
    { length: count },
    (_, at) => `t/${String(at).padStart(at % 5 === 4 ? 20 : 1, "0")}`,
  );

  command(store, 1, () => {
    for (const [at, key] of ["t", ...tree, "t0"].entries()) {
      const held = { Key: key as ByteString, Session: at % 7 === 1 ? "s" : "" };
      kvAssign(store, 1, DirEntry.make({ ...held, Value: new Uint8Array(3_000), ExpiresAt: at % 3 }));
      if (held.Session !== "") contenders.put(store, 1, Contender.make({ ...held, State: "holding" }));
    }
  });
  return store;
}

function stateOf(store: StateStore): unknown {
  const history = kvHistoryLog.read(store);
  return {
    keys: kvs.all(store).map(({ Key }) => Key),
    bytes: kvs.bytes(store),
    index: kvs.lastIndex(store),
    groups: (["bySession", "byExpiry", "byQueue"] as const).map((name) => kvs.scanIndex(store, name).size),
    others: [contenders.all(store), sequenceMarks.all(store)],
    history: history.toArray().map(({ Key, Index, IsTransient }) => [Key, Index, IsTransient]),
    historyBytes: [history.bytes, history.transientBytes, history.compactAtBytes],
    deletions: kvDeletionLog.read(store).toArray(),
    stream: store.changes.since(1),
  };
}

test.each([0, 1, 64, 65, 700])("a tree of %d keys leaves what the deletion of each key does", (count) => {
  const [store, reference] = [storeWithTree(count), storeWithTree(count)];
  const snapshot = StateStore.copyOf(store);
  const keys = kvs.all(reference, "t/").map(({ Key }) => Key);

  command(store, 2, () => completeWork(kvDeleteTree(store, 2, "t/")));
  command(reference, 2, () => keys.forEach((key) => kvDelete(reference, 2, key)));
  expect(stateOf(store)).toEqual(stateOf(reference));
  expect(stateOf(store)).toMatchObject({ keys: ["t", "t0"], deletions: keys.map((Key) => ({ Key })) });
  expect(kvs.all(snapshot, "t/").map(({ Key }) => Key)).toEqual(keys);
});

test("the history omits commands without a stamp and keys without versions, and the deletion log does not", () => {
  const store = storeWithTree(4);
  command(store, 2, () => completeWork(kvDeleteTree(store, 2, "t/")));
  kvAssign(store, 3, DirEntry.make({ Key: "t1" as ByteString }));
  completeWork(kvDeleteTree(store, 4, "t1"));

  const history = kvHistoryLog.read(store).tail(({ Index }) => Index > 1);
  const deletions = kvDeletionLog.read(store).toArray();
  expect(history.map(({ Key }) => Key).join()).toBe("t/0,t/1,t/3");
  expect(deletions.map(({ Key }) => Key).join()).toBe("t/0,t/1,t/2,t/3,t1");
});

test("a tree deletion removes at most 64 keys in a step, and yields for each key", () => {
  const store = storeWithTree(200);
  const left = Array.from(kvDeleteTree(store, 2, "t/"), () => kvs.all(store, "t/").length);
  expect([left.length, [...new Set(left)]]).toEqual([200, [136, 72, 8, 0]]);
});

test("rows with a gap between them are not deleted together", () => {
  const store = storeWithTree(3);
  const rows = kvs.all(store).filter(({ Key }) => Key !== "t/1");
  expect(() => kvs.deleteAdjacent(store, 2, rows)).toThrow("the deleted rows are adjacent");
});

test("a tree deletion wakes the watches within the tree, and no others", () => {
  const store = storeWithTree(200);
  const woken: string[] = [];
  for (const prefix of ["t/1", "t/98", "t0"]) {
    const reads = new WatchSet();
    kvs.scan(store.recording(reads), prefix);
    store.watches.watch(reads, () => woken.push(prefix));
  }

  command(store, 2, () => completeWork(kvDeleteTree(store, 2, "t/")));
  expect(woken.toSorted()).toEqual(["t/1", "t/98"]);
});
