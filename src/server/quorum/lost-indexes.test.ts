import { expect, test } from "bun:test";
import { historyIdKey } from "../../domain/well-known-names.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { StateStore } from "../../state/store/store.ts";
import { mayHaveLostIndexes } from "./lost-indexes.ts";

function storeOf(historyId: string): StateStore {
  const store = new StateStore();
  if (historyId !== "") setSystemMetadata(store, 1, { Key: historyIdKey, Value: historyId });
  store.commit();
  return store;
}

test.each([
  { name: "the same cluster", own: "a", saved: "a", lastIndex: 50, isLost: false },
  { name: "the same cluster after restores", own: "a/c", saved: "a/b", lastIndex: 90, isLost: false },
  { name: "a rebuilt cluster", own: "b", saved: "a", lastIndex: 90, isLost: true },
  { name: "a rebuilt cluster after a restore", own: "a/b", saved: "a", lastIndex: 1e12, isLost: true },
  { name: "a log that ends before the backup", own: "a", saved: "a", lastIndex: 49, isLost: true },
  { name: "clusters without IDs", own: "", saved: "", lastIndex: 90, isLost: true },
])("lost indexes in $name: $isLost", ({ own, saved, lastIndex, isLost }) => {
  const state = Buffer.concat([...stateMachine(storeOf(saved)).snapshot()]);
  expect(mayHaveLostIndexes({ store: storeOf(own), lastIndex }, { state, index: 50 })).toBe(isLost);
});
