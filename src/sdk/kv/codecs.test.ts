import { expect, test } from "bun:test";
import { encodeChange, jsonCodec } from "./codecs.ts";

interface Row {
  id?: number;
  n?: number;
}
interface Document extends Row {
  list: Row[];
}
type Change = (value: Document) => unknown;

const [first, second] = ["1234567890123456789", "1234567890123456788"];

function updated(stored: string | Uint8Array, change: Change, parser?: (value: unknown) => unknown): string {
  const codec = jsonCodec(parser);
  const Value = typeof stored === "string" ? new TextEncoder().encode(stored) : stored;
  const value = change(codec.decode(Value) as Document);
  return new TextDecoder().decode(encodeChange(codec, value, { Key: "k", Value }));
}

const setN: Change = (value) => ({ ...value, n: 2 });
const withList =
  (change: (list: Row[]) => Row[]): Change =>
  ({ list }) => ({ list: change(list) });

/** Drops the field `extra` at every level, as a schema does. */
const stripping = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (name, field: unknown) => (name === "extra" ? undefined : field)));

test.each([first, `-${first}`, "0.12345678901234567890123", "1e400", "1.0", "-0", "1E+2"])(
  "an update keeps the number %s as it is stored",
  (number) => {
    const stored = `{"id":${number},"list":[${number},{"a":${number}}],"n":1}`;
    expect(updated(stored, setN)).toBe(stored.replace('"n":1}', '"n":2}'));
  },
);

test("an update keeps text that looks like numbers or tags, and a field named __proto__", () => {
  const stored = `{"s\\"1":"n1 \\\\","__proto__":{"7":"s\\n"},"id":${first},"n":1}`;
  expect(updated(`\uFEFF ${stored}`, setN)).toBe(stored.replace('"n":1}', '"n":2}'));
});

test.each<[string, Change, string]>([
  ["changes a number", (value) => ({ ...value, id: 5 }), '{"id":5,"n":1}'],
  ["removes it", ({ n }) => ({ n }), '{"n":1}'],
  ["changes its argument", (value) => Object.assign(value, { n: 3 }), `{"id":${first},"n":3}`],
  ["returns another type", () => [1], "[1]"],
])("an update that %s takes effect", (_, change, expected) => {
  expect(updated(`{"id":${first},"n":1}`, change)).toBe(expected);
});

const [a, b] = [`{"id":${first},"n":1}`, `{"id":${second},"n":2}`];

test.each<[string, (list: Row[]) => Row[], string]>([
  ["reversed", (list) => list.toReversed(), `${b},${a}`],
  ["shortened", (list) => list.slice(1), b],
  ["extended", (list) => [{ n: 0 }, ...list], `{"n":0},${a},${b}`],
  ["changed in one place", (list) => list.with(1, { ...list[1], n: 3 }), `${a},{"id":${second},"n":3}`],
])("the elements of an array that is %s keep their digits", (_, change, expected) => {
  expect(updated(`{"list":[${a},${b}]}`, withList(change))).toBe(`{"list":[${expected}]}`);
});

test.each<[string, string, (list: Row[]) => Row[]]>([
  ["several elements change", `${a},${b}`, (list) => list.map((row) => ({ ...row, n: 9 }))],
  ["a changed element moves", `${a},${b}`, (list) => [...list.slice(1), { ...list[0], n: 9 }]],
  ["elements with such a number in a list change", `{"list":[${first}]},{"n":1}`, () => [{ n: 3 }, { n: 4 }]],
  ["one of two that look the same is removed", `${first},${second}`, (list) => list.slice(1)],
  ["elements with unknown fields change", '{"n":1,"extra":1},{"n":2}', () => [{ n: 3 }, { n: 4 }]],
])("an update is refused if %s", (_, list, change) => {
  expect(() => updated(`{"list":[${list}]}`, withList(change), stripping)).toThrow(
    expect.objectContaining({ code: "INVALID_VALUE" }) as Error,
  );
});

test("elements that lose nothing change freely", () => {
  const change = withList((list) => list.slice(1).map(() => ({ n: 0 })));
  expect(updated('{ "list": [{"n":1.50}, {"n":1e3}, {"n":1e3}] }', change)).toBe(
    '{"list":[{"n":0},{"n":0}]}',
  );
});

test("an update keeps the fields that the parser drops", () => {
  const stored = '{"extra":[1],"list":[{"n":1,"extra":true}],"n":1}';
  expect(updated(stored, setN, stripping)).toBe('{"extra":[1],"list":[{"n":1,"extra":true}],"n":2}');
});

test("a field that the parser renames does not return", () => {
  const renaming = (value: unknown): unknown => {
    const { id, old, n } = value as Row & { old?: number };
    return { id, n: old ?? n };
  };
  expect(updated(`{"id":${first},"old":1}`, setN, renaming)).toBe(`{"id":${first},"n":2}`);
});

test("an update refuses a document with invalid UTF-8", () => {
  expect(() => updated(Uint8Array.of(0x22, 0xff, 0x22), (value) => value)).toThrow("invalid value of k");
});
