import { expect, test } from "bun:test";
import type { Row, Step } from "./history.ts";
import { toResult, type KvEntry } from "./requests.ts";

const empty = { Key: "h/a", Value: null, ModifyIndex: 0 };
const get: Step = { verb: "get-or-empty", key: "a" };
const tree: Step = { verb: "get-tree", key: "" };

function parseTxn(...entries: readonly KvEntry[]): readonly Row[] {
  const body = JSON.stringify({ Results: entries.map((KV) => ({ KV })) });
  return toResult({ isTxn: true, steps: [get, tree] }, { kind: "answer", status: 200, body }, "h/").rows;
}

test("a transaction loses only the placeholder of get-or-empty", () => {
  expect(parseTxn(empty)).toEqual([]);
  expect(parseTxn(empty, empty)).toHaveLength(1);
  expect(parseTxn({ ...empty, Value: btoa("v1") })).toHaveLength(1);
});

test("a plain read keeps a row without an index", () => {
  const reply = { kind: "answer", status: 200, body: JSON.stringify([empty]) } as const;
  for (const step of [get, tree])
    expect(toResult({ isTxn: false, steps: [step] }, reply, "h/").rows).toHaveLength(1);
});

test("rejects a missing placeholder, and a key without the prefix", () => {
  expect(() => parseTxn()).toThrow("unexpected results");
  expect(() => parseTxn({ ...empty, Key: "a" })).toThrow("unexpected key");
});
