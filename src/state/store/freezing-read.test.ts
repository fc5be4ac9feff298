import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { getNode, nodes } from "../catalog/tables.ts";
import { ensureNode } from "../testing/at-once.ts";
import { freezingRead } from "./freezing-read.ts";
import { StateStore } from "./store.ts";
import { WatchSet } from "./watch.ts";

test.each([false, true])(
  "a read sees the state at its start, and depends on the table if it pauses: %s",
  (pauses) => {
    const store = new StateStore();
    const register = (name: string, Address: string): void => {
      ensureNode(store, store.changes.lastIndex + 1, Node.make({ Node: name, Address }));
      store.commit();
    };
    register("a", "old");
    const watch = new WatchSet();
    const outcome = freezingRead(store.recording(watch), [nodes.topic], function* (view) {
      if (pauses) yield;
      return getNode(view(), "a")?.Address;
    });
    let isWoken = false;
    using _ = store.watches.watch(watch, () => (isWoken = true));
    register("b", "other");
    expect<boolean>(isWoken).toBe(pauses);
    register("a", "new");
    expect<unknown>([isWoken, completeWork(outcome)]).toEqual([true, "old"]);
  },
);
