import { expect, test } from "bun:test";
import { completeWork, type SlicedWork } from "../lib/async/sliced-work.ts";
import { utf8ByteString } from "../lib/bytes/byte-string.ts";
import { joinBytes } from "../lib/bytes/join-bytes.ts";
import { kvSet } from "../state/kv/kv.ts";
import { StateStore } from "../state/store/store.ts";
import { Table } from "../state/store/table.ts";
import { DirEntry } from "../wire/kv/structs.ts";
import type { Fsm } from "./fsm.ts";
import { stateMachine } from "./state-machine.ts";

const snapshotOf = (fsm: Fsm): Uint8Array => joinBytes([...fsm.snapshot()]);

function machineWith(keyCount: number): Fsm {
  const store = new StateStore();
  for (let at = 0; at < keyCount; at += 1) {
    kvSet(store, at + 1, DirEntry.make({ Key: utf8ByteString(`key/${at}`) }));
  }
  store.commit();
  return stateMachine(store);
}

test("a snapshot is decoded in steps, and changes the state only when it is installed", () => {
  const state = snapshotOf(machineWith(5_000));
  const fsm = machineWith(3);
  const before = snapshotOf(fsm);
  const work = fsm.prepare(state);
  let step = work.next();
  let stepCount = 0;
  for (; step.done !== true; step = work.next()) {
    expect(snapshotOf(fsm)).toEqual(before);
    stepCount += 1;
  }
  expect(stepCount).toBeGreaterThan(100);
  step.value();
  expect(snapshotOf(fsm)).toEqual(state);
});

test("a check receives the decoded state, and may refuse it", () => {
  const state = snapshotOf(machineWith(2));
  function* check(decoded: unknown): SlicedWork<void> {
    yield;
    expect(snapshotOf(stateMachine(decoded as StateStore))).toEqual(state);
    throw new Error("too new");
  }
  expect(() => completeWork(machineWith(0).prepare(state, check))).toThrow("too new");
});

test.each(["ascending", "descending"])("a table restores a bounded number of %s rows per step", (order) => {
  let visits = 0;
  const visit = (row: string): string => {
    visits += 1;
    return row;
  };
  const table = new Table({ name: "rows", level: "scope", key: visit, groups: { bySelf: visit } });
  const rows = Array.from({ length: 5_000 }, (_, at) => String(at).padStart(4, "0"));
  const store = new StateStore();
  const work = table.restore(store, order === "ascending" ? rows : rows.toReversed());
  for (let isDone = false; !isDone; visits = 0) {
    isDone = work.next().done === true;
    expect(visits).toBeLessThan(500);
  }
  expect(table.all(store)).toEqual(rows);
  expect(table.list(store, "bySelf", "4999")).toEqual(["4999"]);
});
