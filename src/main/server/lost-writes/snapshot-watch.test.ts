import { expect, test } from "bun:test";
import { logIndex, term } from "../../../domain/log-index.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { MemorySnapshotStore } from "../../../raft/node/memory-snapshot-store.ts";
import { setSystemMetadata } from "../../../state/cluster/system-metadata.ts";
import { StateStore } from "../../../state/store/store.ts";
import { withSnapshotWatch } from "./snapshot-watch.ts";

test.each([
  { name: "a term that began after the committed entry", Value: "h,2:5,3:51", index: 90, expected: [] },
  {
    name: "a term that began at the committed entry",
    Value: "h,2:5,3:50,4:70",
    index: 90,
    expected: [50, "h"],
  },
  { name: "unknown terms", Value: "", index: 90, expected: [] },
  { name: "an end before the committed entry", Value: "", index: 40, expected: [40, undefined] },
])("a snapshot with $name saves $expected", async ({ Value, index, expected }) => {
  const store = new StateStore();
  setSystemMetadata(store, 1, { Key: "proconsul-term-starts", Value });
  const saved: unknown[] = [];
  const snapshots = withSnapshotWatch(new MemorySnapshotStore(new ManualClock()), {
    committedAtRisk: () => ({ index: logIndex(50), term: term(2) }),
    replacedChecksums: async () => [],
    saveWrites: () => Promise.reject(new Error("the first difference is unknown")),
    save: async (from, historyId) => {
      expect(await snapshots.newest()).toBeUndefined();
      saved.push(from, historyId);
    },
  });
  const metadata = {
    index: logIndex(index),
    term: term(4),
    configuration: { servers: [] },
    configurationIndex: logIndex(1),
  };
  await snapshots.write(metadata, stateMachine(store).snapshot());
  expect<unknown>([saved, (await snapshots.newest())?.index]).toEqual([expected, index]);
});

test.each([
  { Sum: 7, expected: [] },
  { Sum: 8, expected: [47] },
])(
  "a snapshot of the same term whose checksum is $Sum instead of 7 saves $expected",
  async ({ Sum, expected }) => {
    const saved: number[] = [];
    const checkpoint = { Term: 2, First: 47, Index: 50 };
    const snapshots = withSnapshotWatch(new MemorySnapshotStore(new ManualClock()), {
      committedAtRisk: () => undefined,
      replacedChecksums: async () => [{ ...checkpoint, Sum: 7 }],
      save: async (from) => void saved.push(from),
      saveWrites: async (from) => void saved.push(from),
    });
    const metadata = {
      index: logIndex(90),
      term: term(2),
      configuration: { servers: [] },
      configurationIndex: logIndex(1),
      checksums: [{ ...checkpoint, Sum }],
    };
    await snapshots.write(metadata, stateMachine(new StateStore()).snapshot());
    expect<unknown>([saved, (await snapshots.newest())?.index]).toEqual([expected, 90]);
  },
);
