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

const withoutOne = converting((part: number[]) => part.filter((one) => one > 1));

test.each<[string, (part: never) => unknown, string]>([
  ["indexes a list", byId, `[${row}]`],
  [
    "indexes a list and adds an equal value",
    (part: Row[]) => ({ on: true, rows: byId(part) }),
    '[{"id":1,"extra":true}]',
  ],
  [
    "copies a list out of an envelope",
    (part: { items: number[] }) => [...part.items],
    '{"items":[1],"extra":"a"}',
  ],
  ["shows only the first element", (part: Row[]) => part[0], '[{"id":1},{"id":2}]'],
  ["unwraps an envelope", (part: { items: unknown }) => part.items, '{"items":[1],"extra":"a"}'],
  ["makes a Map", toMap, `{"k":${row}}`],
])("an update is refused if the parser drops a value while it %s", async (_, convert, part) => {
  expect(
    await rejection(
      updated(
        holding(part),
        setPart(() => 0),
        converting(convert),
      ),
    ),
  ).toThrow("that it restructures");
});

test.each<[string, (old: Row) => unknown]>([
  ["copies", (old) => ({ ...old })],
  ["nests", (old) => ({ inner: old })],
])(
  "an update is refused if the parser %s a section in its argument and drops a field of it",
  async (_, convert) => {
    const parser = (value: unknown): unknown => {
      const document = value as { old?: Row; part?: unknown };
      if (document.old !== undefined) document.part = convert(document.old);
      delete document.old;
      return stripping(document);
    };
    expect(await rejection(updated(`{"n":1,"old":${row}}`, setN, parser))).toThrow("that it restructures");
  },
);

test("a parser may take one field of a section and delete the rest", async () => {
  const parser = (value: unknown): unknown => {
    const document = value as { old?: Row; part?: unknown };
    document.part ??= document.old?.id;
    delete document.old;
    return document;
  };
  expect(await updated(`{"n":1,"old":${row}}`, setN, parser)).toBe(holding("1", 2));
});

test("an object that the parser wraps in a list keeps its dropped fields", async () => {
  const change = setPart((part: Row[]) => [...part, { id: 2 }]);
  expect(await updated(holding(row), change, converting(wrap))).toBe(holding(`[${row},{"id":2}]`));
});

test.each<[string, (part: never) => unknown, [stored: string, wanted: unknown]]>([
  ["computes a number from an object", (part: Row) => part.n! * 1_000, ['{"n":5}', 6_000]],
  ["computes a number that equals a field", (part: Row) => part.n, ['{"n":5,"id":0}', 6]],
  [
    "wraps an object and converts a field",
    (part: Row) => [{ ...part, n: new Date(part.n!) }],
    ['{"id":1,"n":5}', []],
  ],
  [
    "makes names of IDs",
    (part: Row[]) => Object.fromEntries(part.map(({ id, n }) => [id, { n }])),
    ['[{"id":1,"n":5}]', {}],
  ],
  ["indexes whole elements", byId, ['[{"id":1},{"id":2}]', { k3: { id: 3 } }]],
  [
    "makes an object of pairs",
    (part: [string, number][]) => Object.fromEntries(part),
    ['[["a",1],["b",null]]', { b: 2 }],
  ],
  ["omits duplicates", (part: number[]) => [...new Set(part)], ["[1,2,1]", [2]]],
  ["omits empty values", (part: unknown[]) => part.filter(Boolean), ['[1,null,""]', [1, 2]]],
  ["makes a Map of all entries", toMap, ['{"a":1234567890123456789,"b":{"id":2}}', {}]],
  ["makes a Set", (part: number[]) => new Set(part), ["[1,1,2]", [1]]],
])("a value changes freely if the parser %s", async (_, convert, [part, wanted]) => {
  expect(
    await updated(
      holding(part),
      setPart(() => wanted),
      converting(convert),
    ),
  ).toBe(holding(JSON.stringify(wanted)));
});

test("a list that the parser filters stays as it is stored, also after a sort in its argument", async () => {
  expect(await updated(holding("[2,1]"), setN, withoutOne)).toBe(holding("[2,1]", 2));
  const sorting = (value: unknown): unknown =>
    withoutOne(Object.assign(value as Holder, { part: (value as { part: number[] }).part.toReversed() }));
  expect(await updated(holding("[2,1]"), setN, sorting)).toBe(holding("[2,1]", 2));
});

test.each<[string, Change]>([
  ["is extended", setPart((part: number[]) => [...part, 3])],
  ["is changed in place", setPart((part: number[]) => part.fill(3))],
  ["is replaced by an equal one", setPart(() => [2])],
  ["is removed", ({ n }) => ({ n })],
  ["is moved and replaced", (value) => ({ n: 1, part: [], other: (value as unknown as Holder).part })],
])("an update is refused if a list that the parser filters %s", async (_, change) => {
  expect(await rejection(updated(holding("[1,2]"), change, withoutOne))).toThrow("that the parser filters");
});

test("a new element gets no hidden part of the element that it is spread from", async () => {
  const parser = (value: unknown): unknown => ({
    list: (stripping(value) as { list: (Holder & { login: Row })[] }).list.map((one) => ({
      ...one,
      ...(withoutOne(one) as Holder),
    })),
  });
  const stored = `{"n":1,"part":[1,2],"login":${row}}`;
  const change: Change = ({ list }) => ({ list: [...list, { ...list[0], n: 2 }] });
  expect(await updated(`{"list":[${stored}]}`, change, parser)).toBe(
    `{"list":[${stored},{"n":2,"part":[2],"login":{"id":1}}]}`,
  );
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

test.each<[string, (part: never) => unknown, string]>([
  ["Map", toMap, '{"a":1}'],
  ["empty Map", toMap, "{}"],
  ["Set", (part: number[]) => new Set(part), "[]"],
])("an update that returns the parser's %s is refused", async (_, convert, part) => {
  expect(await rejection(updated(holding(part), setN, converting(convert)))).toThrow("has no JSON form");
});

test("toJSON gets its key", async () => {
  const parser = converting(() => ({ toJSON: (key: string) => ({ id: key.length }) }));
  expect(await updated(holding(row), setN, parser)).toBe(holding('{"id":4,"extra":"a"}', 2));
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

test("a filtered list stays in the spread of its element", async () => {
  const parser = (value: unknown): unknown => ({ list: (value as { list: unknown[] }).list.map(withoutOne) });
  const change: Change = ({ list }) => ({ list: list.map((one) => ({ ...one, n: 2 })) });
  expect(await updated(`{"list":[${holding("[1,2]")}]}`, change, parser)).toBe(
    `{"list":[${holding("[1,2]", 2)}]}`,
  );
});

test("a filtered list cannot replace another list", async () => {
  const parser = (value: unknown): unknown => ({ ...(value as Holder), ...(withoutOne(value) as Holder) });
  const change: Change = (value) => ({ n: 1, list: (value as unknown as Holder).part });
  expect(await rejection(updated('{"n":1,"part":[1,2],"list":[]}', change, parser))).toThrow(
    "that the parser filters",
  );
});

test("a list stays as it is stored if the parser prunes one element and filters another", async () => {
  const parser = (value: unknown): unknown => {
    const document = value as { part: number[] };
    document.part = document.part.filter((one) => one !== 3);
    return withoutOne(document);
  };
  expect(await updated(holding("[1,2,3]"), setN, parser)).toBe(holding("[1,2,3]", 2));
});
