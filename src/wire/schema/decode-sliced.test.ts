import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { DecodeError } from "../../lib/errors.ts";
import { MsgpackReader } from "../msgpack/reader.ts";
import { encodeMsgpack } from "./codec.ts";
import { list } from "./collections.ts";
import { decodeSliced } from "./decode-sliced.ts";
import { int, str } from "./scalars.ts";
import { struct } from "./struct.ts";

const Row = struct("Row", { Name: str, Numbers: list(int) });
const Sheet = struct("Sheet", { Rows: list(Row), Title: str });
const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const sheet = (rowCount: number, numberCount: number) => ({
  Rows: numbers(rowCount).map((at) => ({ Name: `row ${at}`, Numbers: numbers(numberCount) })),
  Title: "last",
});

test.each([
  { what: "short lists", value: sheet(3, 3), stepsMin: 0 },
  { what: "a long list", value: sheet(3_200, 1), stepsMin: 100 },
  { what: "long lists in a long one", value: sheet(320, 300), stepsMin: 10 },
  { what: "many long lists in a short one", value: sheet(9, 320), stepsMin: 40 },
  { what: "short lists that add up", value: sheet(100, 100), stepsMin: 100 },
])("a value with $what is decoded whole", ({ value, stepsMin }) => {
  const bytes = encodeMsgpack(Sheet, value);
  const reader = new MsgpackReader(bytes);
  expect(completeWork(decodeSliced(Sheet, reader))).toEqual(value);
  expect(reader.atEnd).toBe(true);
  expect([...decodeSliced(Sheet, new MsgpackReader(bytes))].length).toBeGreaterThanOrEqual(stepsMin);
});

test("a cut within or after a long list is refused", () => {
  const bytes = encodeMsgpack(Sheet, sheet(500, 1));
  for (const end of [bytes.length >> 1, bytes.length - 1]) {
    expect(() => completeWork(decodeSliced(Sheet, new MsgpackReader(bytes.subarray(0, end))))).toThrow(
      DecodeError,
    );
  }
});

test("unknown fields in a long list are recorded", () => {
  const reader = new MsgpackReader(encodeMsgpack(list(Row), sheet(500, 1).Rows));
  completeWork(decodeSliced(list(struct("Row", { Name: str })), reader));
  expect(reader.unknownFields).toEqual(new Set(["Numbers"]));
});
