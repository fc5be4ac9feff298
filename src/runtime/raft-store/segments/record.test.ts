import { expect, test } from "bun:test";
import type { EntryCodec } from "../../../raft/node/log-store.ts";
import { decodeRecord } from "./record.ts";

test.each([
  { name: "repair", kind: 6, length: 49 },
  { name: "cluster ID", kind: 7, length: 41 },
])("a record with a $name but no term is malformed", ({ kind, length }) => {
  const record = new Uint8Array(length);
  record[32] = kind;
  const head = { sequence: 1, length, operations: 1, sum: 0 };
  expect(() => decodeRecord(record, head, {} as EntryCodec)).toThrow("without a term");
});
