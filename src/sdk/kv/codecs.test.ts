import { expect, test } from "bun:test";
import { editValue, jsonCodec } from "./codecs.ts";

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
  const Value = typeof stored === "string" ? new TextEncoder().encode(stored) : stored;
  const edit = editValue(jsonCodec(parser), { Key: "k", Value });
  return new TextDecoder().decode(edit.encode(change(edit.value as Document)));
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
  ["rotated", (list) => [...list.slice(1), { id: 2e18 }], `${b},{"id":2000000000000000000}`],
  ["cloned and reversed", (list) => structuredClone(list).toReversed(), `${b},${a}`],
  [
    "changed in place",
    (list) => list.map((row) => Object.assign(row, { n: 3 })).slice(1),
    `{"id":${second},"n":3}`,
  ],
])("the elements of an array that is %s keep their digits", (_, change, expected) => {
  expect(updated(`{"list":[${a},${b}]}`, withList(change))).toBe(`{"list":[${expected}]}`);
});

test.each<[string, string, (list: Row[]) => Row[]]>([
  ["several elements change", `${a},${b}`, (list) => list.map((row) => ({ ...row, n: 9 }))],
  ["a copy replaces one element", `${a},${b}`, (list) => list.with(1, { ...list[1], n: 3 })],
  ["the last element is replaced", '{"n":1},{"n":2,"extra":1}', (list) => list.with(1, { n: 3 })],
  ["an equal element is new", '{"n":1,"extra":1},{"n":2}', (list) => [...list.slice(1), { n: 1 }]],
  [
    "a clone lacks one of two equal elements",
    '{"extra":1},{"extra":2}',
    (list) => structuredClone(list).slice(1),
  ],
  ["a clone gains an equal element", '{"extra":1}', (list) => [{}, ...structuredClone(list)]],
  ["a changed element moves", `${a},${b}`, (list) => [...list.slice(1), { ...list[0], n: 9 }]],
  [
    "elements with such a number in a list change",
    `{"list":[${first}]},{"n":1}`,
    (list) => structuredClone(list).map((row) => ({ ...row, n: 3 })),
  ],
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

type Members = Record<string, Row>;
const withMembers =
  (change: (members: Members) => unknown): Change =>
  (value) =>
    change(value as unknown as Members);
const owner = '{"owner":{"n":1,"extra":"a"}}';

test.each<[string, (members: Members) => unknown, string]>([
  ["renamed", (value) => ({ former: value["owner"] }), '{"former":{"n":1,"extra":"a"}}'],
  [
    "succeeded",
    (value) => ({ owner: { n: 1 }, former: value["owner"] }),
    '{"owner":{"n":1},"former":{"n":1,"extra":"a"}}',
  ],
  [
    "changed in place",
    (value) => ({ owner: Object.assign(value["owner"] ?? {}, { n: 2 }) }),
    '{"owner":{"n":2,"extra":"a"}}',
  ],
  ["cloned", (value) => structuredClone(value), owner],
  ["removed", () => ({}), "{}"],
])("the dropped fields follow an object that is %s", (_, change, expected) => {
  expect(updated(owner, withMembers(change), stripping)).toBe(expected);
});

test.each<[string, string, unknown]>([
  ["replaced", owner, { owner: { n: 2 } }],
  ["copied to another name", owner, { former: { n: 1 } }],
  ["part of a replaced one", '{"owner":{"n":1,"login":{"extra":"a"}}}', { owner: { n: 2, login: {} } }],
])("an update is refused if an object with dropped fields is %s", (_, stored, wanted) => {
  expect(() => updated(stored, () => wanted, stripping)).toThrow("change their object in place");
});

test("a changed copy of a nested object keeps its digits", () => {
  const change = withMembers((value) => ({ db: { ...value["db"], n: 2 } }));
  expect(updated(`{"db":${a}}`, change)).toBe(`{"db":{"id":${first},"n":2}}`);
});

test("the survivor of two equal elements keeps its own fields", () => {
  const change = withList((list) => list.slice(1));
  expect(updated('{"list":[{"extra":1},{"extra":2}]}', change, stripping)).toBe('{"list":[{"extra":2}]}');
});

const listParser = (convert: (list: Row[]) => Row[]) => (value: unknown) => {
  const document = stripping(value) as Document;
  return { ...document, list: convert(document.list) };
};
const rows = '{"list":[{"id":1,"n":1,"extra":"a"},{"id":2,"n":2,"extra":"b"}]}';
const negated = listParser((list) =>
  list.map(({ id = 0, n = 0 }) => ({ id: -Math.abs(id), n: -Math.abs(n) })),
);

test.each<[string, (list: Row[]) => Row[], string]>([
  [
    "sorts",
    (list) => list.toSorted((x, y) => (y.id ?? 0) - (x.id ?? 0)),
    '{"id":2,"n":2,"extra":"b"},{"id":1,"n":1,"extra":"a"}',
  ],
  ["filters", (list) => list.filter(({ id }) => id === 2), '{"id":2,"n":2,"extra":"b"}'],
  [
    "converts",
    (list) => list.map((row) => ({ ...row, n: 0 })),
    '{"id":1,"n":0,"extra":"a"},{"id":2,"n":0,"extra":"b"}',
  ],
])("elements keep their own fields if the parser %s them", (_, convert, expected) => {
  expect(updated(rows, setN, listParser(convert))).toBe(`{"list":[${expected}],"n":2}`);
});

test("a list whose elements the parser converts entirely stays as it is, or the update is refused", () => {
  expect(updated(rows, setN, negated)).toBe(`${rows.slice(0, -1)},"n":2}`);
  expect(() =>
    updated(
      rows,
      withList((list) => list.slice(1)),
      negated,
    ),
  ).toThrow("that it also converts");
});

test("a field that the parser deletes does not return", () => {
  const deleting = (value: unknown): unknown => {
    delete (value as Row).id;
    return stripping(value);
  };
  expect(updated('{"id":1,"extra":1}', setN, deleting)).toBe('{"extra":1,"n":2}');
});

test("an entry that the caller deletes from the parser's Map does not return", () => {
  const toMap = (value: unknown): unknown => new Map(Object.entries(value as object));
  expect(updated('{"a":1,"b":2}', () => ({ b: 2 }), toMap)).toBe('{"b":2}');
});
