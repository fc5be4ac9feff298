import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { stripping, updated, type Change, type Row } from "./testing/updates.ts";

interface Holder {
  n: number;
  part: never;
}

const converting =
  (convert: (part: never) => unknown) =>
  (value: unknown): unknown => ({ n: (value as Holder).n, part: convert((value as Holder).part) });
const setN: Change = (value) => ({ ...value, n: 2 });
const setPart =
  (change: (part: never) => unknown): Change =>
  (value) => ({ ...value, part: change((value as unknown as Holder).part) });
const holding = (part: string, n = 1): string => `{"n":${n},"part":${part}}`;

const row = '{"id":1,"extra":"a"}';
const wrap = (part: Row): unknown => [stripping(part)].flat();
const byId = (part: Row[]): unknown =>
  Object.fromEntries(Object.values(part).map((one) => [`k${one.id}`, stripping(one)]));
const toMap = (part: object): unknown => new Map(Object.entries(stripping(part) as object));

test.each<[string, (part: never) => unknown, [stored: string, change: (part: never) => unknown]]>([
  ["wraps an object in a list", wrap, [row, (part: Row[]) => [...part, { id: 2 }]]],
  ["shows one field of an object", (part: Row) => part.id, [row, () => 2]],
  ["shows null for an object", () => null, [row, () => ({ id: 2 })]],
  ["indexes a list", byId, [`[${row}]`, (part: object) => ({ ...part, k2: { id: 2 } })]],
  ["shows one field of each element", (part: Row[]) => part.map(({ id }) => id), [`[${row}]`, () => [1, 2]]],
  ["filters a list", (part: Row[]) => part.filter(({ id }) => id === 2), ['[{"id":1},{"id":2}]', () => []]],
  ["filters numbers", (part: number[]) => part.filter((one) => one > 1), ["[1,2]", () => undefined]],
])(
  "a value stays as it is stored, and cannot change, if the parser %s",
  async (_, convert, [part, change]) => {
    const parser = converting(convert);
    expect(await updated(holding(part), setN, parser)).toBe(holding(part, 2));
    expect(await rejection(updated(holding(part), setPart(change), parser))).toThrow("converts or filters");
  },
);

test.each<[string, (part: never) => unknown, [stored: string, wanted: unknown]]>([
  ["wraps a whole object", wrap, ['{"id":1,"n":1}', [{ id: 1 }, { id: 2 }]]],
  ["indexes whole elements", byId, ['[{"id":1},{"id":2}]', { k3: { id: 3 } }]],
  ["replaces an empty list", (part: unknown[] | number) => (part === 2 ? 2 : null), ["[]", 2]],
  ["omits duplicates", (part: number[]) => [...new Set(part)], ["[1,2,1]", [2]]],
  ["omits blanks", (part: unknown[]) => part.filter(Boolean), ['[1,null,""]', [1, 2]]],
  ["makes a Map of all entries", toMap, ['{"a":1,"b":2}', { b: 2 }]],
])("a value changes freely if the parser %s", async (_, convert, [part, wanted]) => {
  expect(
    await updated(
      holding(part),
      setPart(() => wanted),
      converting(convert),
    ),
  ).toBe(holding(JSON.stringify(wanted)));
});

test.each<[string, (value: { part: number[] }) => void]>([
  ["splices", (value) => void value.part.splice(0, 1)],
  ["replaces", (value) => void (value.part = value.part.slice(1))],
])("an element is deleted if the parser %s its argument's list", async (_, prune) => {
  const parser = (value: unknown): unknown => {
    prune(value as { part: number[] });
    return stripping(value);
  };
  expect(await updated(holding("[1,2]"), setN, parser)).toBe(holding("[2]", 2));
});

test("a filtered list is deleted with its parent", async () => {
  const parser = converting((part?: { list: number[] }) => part && { list: part.list.slice(1) });
  expect(await updated(holding('{"list":[1,2]}'), ({ n }) => ({ n }), parser)).toBe('{"n":1}');
});

test("a document that the parser converts to a scalar cannot change", async () => {
  expect(
    await rejection(
      updated(
        row,
        () => 2,
        (value) => (value as Row).id,
      ),
    ),
  ).toThrow("converts or filters");
});

test.each<[string, (part: never) => unknown, string]>([
  ["Map", toMap, '{"a":1}'],
  ["Set", (part: number[]) => new Set(part), "[1]"],
])("an update that returns the parser's %s is refused", async (_, convert, part) => {
  expect(await rejection(updated(holding(part), setN, converting(convert)))).toThrow("has no JSON form");
});

test("an object cannot replace a Map whose values lack fields", async () => {
  const change = setPart((part: Map<string, Row>) => Object.fromEntries(part));
  expect(await rejection(updated(holding(`{"a":${row}}`), change, converting(toMap)))).toThrow(
    "converts or filters",
  );
});

test("a section that the parser renames in its argument keeps its dropped fields", async () => {
  const parser = (value: unknown): unknown => {
    const document = value as { old?: Row | undefined; part?: Row | undefined };
    document.part ??= document.old;
    delete document.old;
    return stripping(document);
  };
  expect(await updated(`{"n":1,"old":${row}}`, setN, parser)).toBe(holding(row, 2));
});

test("a section that the parser copies in its argument gives the copy no dropped field", async () => {
  const parser = (value: unknown): unknown =>
    stripping(Object.assign(value as Holder, { copy: (value as Holder).part }));
  expect(await updated(holding(row), setN, parser)).toBe(`{"n":2,"part":${row},"copy":{"id":1}}`);
});

test("the entries of a Map with toJSON keep their dropped fields", async () => {
  const listing = (part: object): unknown => {
    const map = toMap(part) as Map<string, Row>;
    return Object.assign(map, { toJSON: () => Object.fromEntries(map) });
  };
  const change = setPart((part: Map<string, Row>) => part.set("b", { id: 2 }));
  expect(await updated(holding(`{"a":${row}}`), change, converting(listing))).toBe(
    holding(`{"a":${row},"b":{"id":2}}`),
  );
});
