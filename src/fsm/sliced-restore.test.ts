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
import type { LoadedState, StateCheck } from "../ports/consensus.ts";

const snapshotOf = (fsm: Fsm): Uint8Array => joinBytes([...fsm.snapshot()]);

function machineWith(keyCount: number): Fsm {
  const store = new StateStore();
  for (let at = 0; at < keyCount; at += 1) {
    kvSet(store, at + 1, DirEntry.make({ Key: utf8ByteString(`key/${at}`) }));
  }
  store.commit();
  return stateMachine(store);
}

function* load(fsm: Fsm, chunks: Iterable<Uint8Array>, check?: StateCheck): SlicedWork<LoadedState> {
  const loader = fsm.load();
  for (const chunk of chunks) yield* loader.write(chunk);
  return yield* loader.end(check);
}

/** Overwrites each chunk with the next, as a file's reader does. */
function* throughOneBuffer(state: Uint8Array, size: number): Generator<Uint8Array> {
  const buffer = new Uint8Array(size);
  for (let at = 0; at < state.length; at += size) {
    const chunk = state.subarray(at, at + size);
    buffer.set(chunk);
    yield buffer.subarray(0, chunk.length);
  }
  buffer.fill(0xc1);
}

test.each([
  [1, [0, 1, 40, 20_000, 3]],
  [1_000, [0, 40, 20_000, 3, 70_000, 70_000]],
  [65_536, [9, 5_000_000, 9, 9_000_000, 20_000, 9]],
  [1_000_000, [20_000, 2_000, 20_000, 512_000]],
])("chunks of %d bytes give the same state, for values of %j bytes", (size, valueSizes) => {
  const store = new StateStore();
  for (const [at, length] of valueSizes.entries()) {
    const Value = new Uint8Array(length).fill(at + 1);
    kvSet(store, at + 1, DirEntry.make({ Key: utf8ByteString(`key/${at}`), Value }));
  }
  store.commit();
  const state = snapshotOf(stateMachine(store));

  const loaded = completeWork(load(machineWith(0), throughOneBuffer(state, size)));
  expect(Buffer.concat([...loaded.encode()]).equals(state)).toBe(true);
});

test.each<[string, number[], string]>([
  ["a type without a value", [2], "the input ends"],
  ["a truncated value", [2, 0x81, 0xa3, 0x4b], "the input ends"],
  ["a byte that starts no value", [2, 0xc1, 2, 0x80], "byte c1"],
  ["a value of the wrong type", [2, 1, 2, 0x80], "byte 1 "],
  ["a length of 4 GiB", [4, 0xdb, 255, 255, 255, 255, 0], "the input ends"],
  [
    "an unknown type before corruption",
    [99, 0x80, 2, 0xc1],
    "type 99, and the rest of the snapshot is corrupt",
  ],
])("%s is reported only at the end", (_name, tail, message) => {
  const loader = machineWith(0).load();
  completeWork(loader.write(snapshotOf(machineWith(2))));
  for (const byte of tail) completeWork(loader.write(Uint8Array.of(byte)));

  expect(() => completeWork(loader.end())).toThrow(message);
});

test("a snapshot yields the same bytes again after the state was replaced", () => {
  const fsm = machineWith(3_000);
  const snapshot = fsm.snapshot();
  const first = [...snapshot];

  fsm.restore(snapshotOf(machineWith(1)));
  expect([...snapshot]).toEqual(first);
});

test("a snapshot is decoded in steps, and changes the state only when it is installed", () => {
  const state = snapshotOf(machineWith(5_000));
  const fsm = machineWith(3);
  const before = snapshotOf(fsm);
  const work = load(fsm, [state]);
  let step = work.next();
  let stepCount = 0;
  for (; step.done !== true; step = work.next()) {
    expect(snapshotOf(fsm)).toEqual(before);
    stepCount += 1;
  }
  expect(stepCount).toBeGreaterThan(100);
  step.value.install();
  expect(snapshotOf(fsm)).toEqual(state);
});

test("a check receives the decoded state, and may refuse it", () => {
  const state = snapshotOf(machineWith(2));
  function* check(decoded: unknown): SlicedWork<void> {
    yield;
    expect(snapshotOf(stateMachine(decoded as StateStore))).toEqual(state);
    throw new Error("too new");
  }
  expect(() => completeWork(load(machineWith(0), [state], check))).toThrow("too new");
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
