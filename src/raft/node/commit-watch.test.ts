import { expect, test } from "bun:test";
import { logIndex, term } from "../../domain/log-index.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { entryType, type Entry, type LogEnd } from "../core/entry.ts";
import { CommitWatchingStore } from "./commit-watch.ts";
import type { LogStore } from "./log-store.ts";
import { MemoryLogStore } from "./memory-log-store.ts";

/** Writes one entry, in place of those from its index on. */
function put(store: LogStore, index: number, inTerm: number): Promise<void> {
  const entry = { index, term: inTerm, type: entryType.command, data: new Uint8Array() } as Entry;
  const truncateFrom = index <= store.lastIndex ? entry.index : undefined;
  return store.commit({
    changes: [{ hardState: undefined, restartAfter: undefined, truncateFrom, entries: [entry] }],
  });
}

/** Opens a log of three entries of term 1, with a marker at index 2. */
async function open({ markerTerm = 1, canSave = true } = {}) {
  const [inner, clock] = [new MemoryLogStore(), new ManualClock()];
  for (const index of [1, 2, 3]) await put(inner, index, 1);
  const status = {
    commitIndex: 0,
    term: 2,
    servers: ["a", "b"].map((id) => ({ id, address: id, voter: true })),
  };
  const recorded: LogEnd[] = [];
  const saved: number[] = [];
  const store = new CommitWatchingStore({
    store: inner,
    clock,
    marker: {
      atStart: { index: logIndex(2), term: term(markerTerm) },
      update: (end) => void recorded.push(end),
      close: async () => undefined,
    },
    status: () => status,
    save: async (from) => {
      if (!canSave) throw new Error("no space");
      saved.push(from, inner.lastIndex);
    },
  });
  return { store, clock, status, recorded, saved };
}

test.each([
  {
    name: "committed entries are saved before they are overwritten",
    from: 2,
    markerTerm: 1,
    expected: [2, 3],
  },
  { name: "uncommitted entries are only overwritten", from: 3, markerTerm: 1, expected: [] },
  { name: "the marker of a replaced log is ignored", from: 2, markerTerm: 7, expected: [] },
])("$name", async ({ from, markerTerm, expected }) => {
  const { store, saved } = await open({ markerTerm });
  await put(store, from, 2);
  expect<unknown>([saved, store.termAt(logIndex(from))]).toEqual([expected, 2]);
});

test("entries that cannot be saved stay in the log", async () => {
  const { store } = await open({ canSave: false });
  expect(await rejection(put(store, 2, 2))).toThrow("no space");
  expect(store.lastIndex).toBe(logIndex(3));
});

test("the marker follows a late commit, and names only entries of the current term", async () => {
  const { store, clock, status, recorded } = await open();
  await put(store, 4, 2);
  for (const commitIndex of [3, 4]) {
    status.commitIndex = commitIndex;
    await clock.pass(1000);
  }
  expect<unknown>(recorded).toMatchObject([{ index: 4, term: 2 }]);
});
