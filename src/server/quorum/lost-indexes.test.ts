import { expect, test } from "bun:test";
import { overflowWarning, type RestoreOptions } from "../../domain/index-raise.ts";
import { historyIdKey, skippedIndexesKey } from "../../domain/well-known-names.ts";
import { isSkippedIndex } from "../../state/cluster/skipped-indexes.ts";
import { getSystemMetadata, setSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { StateStore } from "../../state/store/store.ts";
import { planIndex } from "./lost-indexes.ts";
import { recoveryMarkerKey } from "./recovery-marker.ts";

type Metadata = Readonly<Record<string, string>>;

function storeOf(metadata: Metadata): StateStore {
  const store = new StateStore();
  for (const [Key, Value] of Object.entries(metadata)) setSystemMetadata(store, 1, { Key, Value });
  store.commit();
  return store;
}

interface Restore extends RestoreOptions {
  readonly own: Metadata;
  readonly saved: Metadata;
  readonly lastIndex?: number;
}

/** Plans the restore of a snapshot with the index 50. */
function plan({ own, saved, lastIndex = 90, ...options }: Restore) {
  const restored = storeOf(saved);
  return { ...planIndex({ store: storeOf(own), lastIndex }, { restored, index: 50 }, options), restored };
}

const history = (id: string): Metadata => ({ [historyIdKey]: id });
const [a, b] = [history("a"), history("b")];
const rebuilt = { ...history("a/b"), [skippedIndexesKey]: "10,40,b" };
const recovered = { ...a, [recoveryMarkerKey]: "{}" };

test.each<Restore & { readonly name: string; readonly to?: number }>([
  { name: "the same cluster", own: a, saved: a, lastIndex: 50 },
  { name: "the same cluster after restores", own: history("a/c"), saved: history("a/b") },
  { name: "the same cluster with a high index", own: a, saved: a, lastIndex: 1e12 },
  { name: "a snapshot from Consul", own: a, saved: {}, lastIndex: 5 },
  { name: "a rebuilt cluster's own snapshot", own: rebuilt, saved: rebuilt },
  { name: "a recovered cluster's own snapshot", own: recovered, saved: recovered },
  { name: "an amount of 0", own: b, saved: a, raiseIndexBy: 0 },
  { name: "a rebuilt cluster", own: b, saved: a, lastIndex: 5, to: 100_000_050 },
  { name: "a rebuilt cluster with a longer log", own: b, saved: a, to: 100_000_090 },
  { name: "a cluster without an ID", own: {}, saved: a, to: 100_000_090 },
  { name: "a copy of the snapshot's cluster", own: rebuilt, saved: a, to: 100_000_090 },
  { name: "the original of a copy", own: a, saved: rebuilt, to: 100_000_090 },
  { name: "a snapshot from before a recovery", own: recovered, saved: a, to: 100_000_090 },
  { name: "a log that ends before the snapshot", own: a, saved: a, lastIndex: 49, to: 100_000_050 },
  { name: "a request", own: a, saved: {}, raisesIndex: true, to: 100_000_090 },
  { name: "an amount", own: a, saved: a, raiseIndexBy: 7, to: 97 },
])("plans the index for $name", ({ name: _name, to, ...restore }) => {
  const { index, raise } = plan(restore);
  expect([index, raise?.to]).toEqual([to ?? 50, to]);
});

test("a raise marks the skipped indexes, and replaces an earlier mark", () => {
  const planned = plan({ own: b, saved: { ...rebuilt, z: "kept" }, raiseIndexBy: 10 });
  const store = planned.restored;
  expect([20, 50, 51, 100, 101].filter((index) => isSkippedIndex(store, index))).toEqual([51, 100]);
  expect([historyIdKey, "z"].map((key) => getSystemMetadata(store, key))).toEqual(["a/b", "kept"]);
});

test("two clusters that are rebuilt from one snapshot do not pass for each other", () => {
  const rebuild = (fresh: Metadata): Metadata => {
    const mark = getSystemMetadata(plan({ own: fresh, saved: a }).restored, skippedIndexesKey);
    return { ...a, [skippedIndexesKey]: mark ?? "" };
  };
  expect(plan({ own: rebuild(b), saved: rebuild(history("c")) }).raise).toBeDefined();
});

test("refuses an amount that would exhaust the sequence keys", () => {
  expect(() => plan({ own: a, saved: a, lastIndex: 1e12, raiseIndexBy: 9e12 })).toThrow("exceeds");
});

test.each([
  [5, 2 ** 31 - 2, false],
  [5, 2 ** 31 - 1, true],
  [2 ** 31, 2 ** 32, false],
])("a raise from %d to %d crosses 2^31: %p", (from, to, crosses) => {
  expect(overflowWarning({ from, to }) !== undefined).toBe(crosses);
});
