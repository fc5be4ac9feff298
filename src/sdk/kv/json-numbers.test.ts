import { expect, test } from "bun:test";
import { refusal, stripping, update } from "./testing/updates.ts";

interface Row {
  id: number;
  n: number;
}

/** Both round to the same number. */
const [first, second] = ["1234567890123456789", "1234567890123456790"];
const setN = (value: object): object => ({ ...value, n: 2 });

test.each([
  first,
  `-${first}`,
  "9007199254740993",
  "0.12345678901234567890123",
  "1e400",
  "1000000000000000000000",
])("the number %s keeps its digits, with and without a parser", async (number) => {
  const stored = `{"id":${number},"list":[${number},{"extra":${number}}],"n":1}`;
  for (const parser of [undefined, (value: unknown) => value]) {
    expect((await update(stored, setN, parser)).text).toBe(stored.replace('"n":1', '"n":2'));
  }
  expect((await update(` ${number}`, (value) => [value])).text).toBe(`[${number}]`);
});

test.each<[string, (row: Row) => unknown, string]>([
  ["copies", ({ id }) => ({ ids: [id, id] }), `{"ids":[${first},${first}]}`],
  ["clones", (row) => structuredClone(row), `{"id":${first},"n":1}`],
  ["replaces", (row) => ({ ...row, id: 5 }), '{"id":5,"n":1}'],
  ["removes", ({ n }) => ({ n }), '{"n":1}'],
  ["adds 1 to", ({ id }) => ({ id: id + 1 }), `{"id":${first}}`],
  ["uses rawJSON to replace", () => ({ id: JSON.rawJSON(second) }), `{"id":${second}}`],
])("a change that %s a large number", async (_, change, expected) => {
  expect((await update(`{"id":${first},"n":1}`, change)).text).toBe(expected);
});

test("dropped fields keep their digits", async () => {
  const stored = `{"db":{"extra":${first}},"n":1,"extra":${second}}`;
  expect((await update(stored, setN, stripping)).text).toBe(stored.replace('"n":1', '"n":2'));
});

test.each([undefined, stripping])("integers that round alike arrive as BigInts", async (parser) => {
  const removeFirst = (ids: unknown[]): unknown[] => {
    expect(ids).toEqual([BigInt(first), BigInt(second), 2e18, 7]);
    return ids.filter((id) => id !== ids[0]);
  };
  const { text } = await update(`[${first},${second},2000000000000000000,7]`, removeFirst, parser);
  expect(text).toBe(`[${second},2000000000000000000,7]`);
});

test.each<[string, string, (value: { list: unknown[] }) => unknown]>([
  ["two decimals", "0.10000000000000000001,0.10000000000000000002", setN],
  ["a decimal and a small integer", "1.00000000000000000001", () => ({ list: [1] })],
  ["a tiny decimal and zero", "1e-400", setN],
  ["two integers, once converted,", `${first},${second}`, ({ list }) => ({ list: list.map(Number) })],
])("%s that round alike are refused", async (_, list, change) => {
  expect(await refusal(update(`{"list":[${list}]}`, change))).toBe(
    "cannot update k: several values round to the number at $.list[]: update the key as text",
  );
});

test("decimals that round alike can be removed", async () => {
  expect((await update("[0.10000000000000000001,0.10000000000000000002]", () => [])).text).toBe("[]");
});

test("the notation of numbers and strings is not kept", async () => {
  const { text } = await update(
    `[1.0,1,1E+2,1.50000000000000000,1.5,":${first}","a","\\u0061"]`,
    (value) => value,
  );
  expect(text).toBe(`[1,1,100,1.5,1.5,":${first}","a","a"]`);
});
