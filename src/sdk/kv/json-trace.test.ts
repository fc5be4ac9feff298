import { expect, mock, test } from "bun:test";
import { isDeepStrictEqual } from "node:util";
import { rejection } from "../../lib/testing/rejection.ts";
import { jsonCodec } from "./codecs.ts";
import { changeValue } from "./stored-value.ts";
import {
  stripping,
  updated,
  withList,
  withMembers,
  type Change,
  type Document,
  type Members,
  type Row,
} from "./testing/updates.ts";

const owner = '{"owner":{"n":1,"extra":"a"}}';
const pair = '{"n":1,"extra":"a"},{"n":2,"extra":"b"}';
const isFirst = (row: Row): boolean => isDeepStrictEqual(row, { n: 1 });

test.each<[string, (list: Row[]) => Row[], string]>([
  ["removes an element", (list) => list.filter((row) => !isFirst(row)), '{"n":2,"extra":"b"}'],
  ["adds one unless present", (list) => (list.some(isFirst) ? list : [...list, { n: 1 }]), pair],
  ["adds a new one", (list) => [...list, { n: 3 }], `${pair},{"n":3}`],
  [
    "changes one in place",
    (list) => list.map((row) => (isFirst(row) ? Object.assign(row, { n: 3 }) : row)),
    '{"n":3,"extra":"a"},{"n":2,"extra":"b"}',
  ],
])("a change that %s runs once, and can compare deeply", async (_, change, expected) => {
  const counted = mock(change);
  expect(await updated(`{"list":[${pair}]}`, withList(counted), stripping)).toBe(`{"list":[${expected}]}`);
  expect(counted).toHaveBeenCalledTimes(1);
});

test.each<[string, (list: Row[]) => object[]]>([
  ["which one it spreads", (list) => list.map((row) => (isFirst(row) ? { ...row, n: 3 } : row))],
  ["a flag", (list) => list.map((row) => ({ ...row, isFirst: isFirst(row) }))],
  ["which one it removes", (list) => list.filter((row) => !isFirst(row)).map((row) => ({ ...row, n: 3 }))],
])("a change with a spread is refused if a deep comparison decides %s", async (_, change) => {
  expect(await rejection(updated(`{"list":[${pair}]}`, withList(change), stripping))).toThrow(
    "different results",
  );
});

test.each([2, 3])("a change with a spread is refused if only its run %d returns nothing", async (idleRun) => {
  let runs = 0;
  const change = withMembers((value) =>
    (runs += 1) === idleRun ? undefined : { owner: { ...value["owner"], n: 2 } },
  );
  expect(await rejection(updated(owner, change, stripping))).toThrow("fields that the parser drops");
});

test("a change with a spread may add values and names that vary, and its last run is stored", async () => {
  let count = 10;
  const stamping = withList((list) => list.map((row) => ({ ...row, id: (count += 1), [`k${count}`]: true })));
  expect(await updated('{"list":[{"id":1,"extra":"a"}]}', stamping, stripping)).toBe(
    '{"list":[{"id":13,"extra":"a","k13":true}]}',
  );
  expect(count).toBe(13);
});

test("a change with a spread returns the values of its last run", async () => {
  let count = 10;
  const Value = new TextEncoder().encode(owner);
  const { value } = await changeValue(jsonCodec(stripping), { Key: "k", Value }, (stored) => ({
    owner: { ...(stored as Members)["owner"], n: (count += 1) },
  }));
  expect(value).toEqual({ owner: { n: 13 } });
});

test("a change with a spread stores the values that it computes without marks", async () => {
  const change = withList((list) => list.map((row) => ({ ...row, id: isFirst(row) ? 10 : 20 })));
  expect(await updated('{"list":[{"n":1,"extra":"a"}]}', change, stripping)).toBe(
    '{"list":[{"n":1,"extra":"a","id":10}]}',
  );
});

test("a change is refused if a deep comparison exchanges a spread and a new object", async () => {
  const change = withList(([row]) => {
    const both = [{ ...row, n: 7 }, { n: 8 }];
    return isFirst(row!) ? both : both.toReversed();
  });
  expect(await rejection(updated('{"list":[{"n":1,"extra":"a"}]}', change, stripping))).toThrow(
    "different results",
  );
});

test("a change with a spread is refused if only the run with marks passes on a neighbor", async () => {
  const change = withList(([first, second]) => [
    { ...first, id: 1 },
    isFirst(second!) ? { ...second } : second!,
  ]);
  expect(await rejection(updated('{"list":[{"n":2,"extra":"a"},{"n":1}]}', change, stripping))).toThrow(
    "different results",
  );
});

const twins = '{"list":[{"n":1,"extra":"a"},{"n":1,"extra":"b"}]}';
const firstOrLast = (list: Row[]): Row => list.at(list.findIndex(isFirst))!;

test("one of two equal elements may be spread while the other is passed on", async () => {
  const change = withList((list) => list.with(0, { ...list[0], n: 3 }));
  expect(await updated(twins, change, stripping)).toBe('{"list":[{"n":3,"extra":"a"},{"n":1,"extra":"b"}]}');
});

test.each<[string, (list: Row[]) => Row[], string]>([
  ["alone remains", (list) => [{ ...firstOrLast(list), n: 3 }], "replaces or removes another"],
  [
    "moves to the end",
    (list) => [...list.filter((row) => row !== firstOrLast(list)), { ...firstOrLast(list), n: 3 }],
    "different results",
  ],
])(
  "an update is refused if a deep comparison decides which of two equal elements %s",
  async (_, change, cause) => {
    expect(await rejection(updated(twins, withList(change), stripping))).toThrow(cause);
  },
);

test("a change with a spread may keep the original under a name that varies", async () => {
  let count = 0;
  const archiving = withMembers((value) => ({
    owner: { ...value["owner"], n: 2 },
    [`v${(count += 1)}`]: value["owner"],
  }));
  expect(await updated(owner, archiving, stripping)).toBe('{"owner":{"n":2,"extra":"a"},"v3":{"n":1}}');
});

test("the spread of a neighbor keeps no mark", async () => {
  const copies: Row[] = [];
  const change = withList(([first, second]) => {
    copies.push({ ...second, n: 0 });
    return [{ ...first }, copies.at(-1)!];
  });
  expect(await updated('{"list":[{"id":1,"extra":"a"},{"n":1}]}', change, stripping)).toBe(
    '{"list":[{"id":1,"extra":"a"},{"n":0}]}',
  );
  expect(copies.map((row) => Reflect.ownKeys(row))).toEqual([["n"], ["n"], ["n"]]);
});

test("an update may remove a nested element while it spreads the parents", async () => {
  const change = withList((list) =>
    (list as Document[]).map((row) => ({ ...row, list: row.list.filter(({ id }) => id !== 3) })),
  );
  const stored = '{"list":[{"id":1,"list":[{"id":3,"extra":"a"},{"id":4,"extra":"b"}]},{"id":2,"list":[]}]}';
  expect(await updated(stored, change, stripping)).toBe(stored.replace('{"id":3,"extra":"a"},', ""));
});

test.each<[string, (list: Row[]) => Row[]]>([
  ["is passed on", ([first, second]) => [first!, { ...first, ...structuredClone(second) }]],
  ["is spread twice", (list) => list.map(({ id = 0 }) => ({ ...list[0], id }))],
])("an element cannot be rebuilt on the spread of a neighbor that %s", async (_, change) => {
  const stored = '{"list":[{"id":1,"n":1},{"id":2,"extra":"b"}]}';
  expect(await rejection(updated(stored, withList(change), stripping))).toThrow(
    "fields that the parser drops",
  );
});

test("a neighbor's spread outside a list does not excuse the loss of another object's fields", async () => {
  const change = withMembers(({ owner: old, list }) => {
    const [first, ...rest] = list as unknown as Row[];
    return { owner: { ...structuredClone(old), ...first }, list: rest };
  });
  const stored = '{"owner":{"n":1,"extra":"a"},"list":[{"id":1},{"id":2,"extra":"b"}]}';
  expect(await rejection(updated(stored, change, stripping))).toThrow("fields that the parser drops");
});

test("a neighbor's spread in another list does not excuse the loss of an element's fields", async () => {
  const change = withMembers(({ done, list }) => {
    const [[old], [first, ...rest]] = [done, list] as unknown as [Row[], Row[]];
    return { done: [{ ...structuredClone(old), ...first }], list: rest };
  });
  const stored = '{"done":[{"id":1,"extra":"a"}],"list":[{"n":1},{"n":2,"extra":"b"}]}';
  expect(await rejection(updated(stored, change, stripping))).toThrow("fields that the parser drops");
});

test("an unchanged clone keeps its fields beside the spread of a neighbor", async () => {
  const change = withList(([first, second]) => [structuredClone(first!), { ...second, n: 1 }]);
  expect(await updated('{"list":[{"id":1,"extra":"a"},{"id":2}]}', change, stripping)).toBe(
    '{"list":[{"id":1,"extra":"a"},{"id":2,"n":1}]}',
  );
});

const sections = '{"db":{"n":1,"extra":"b"},"base":{"id":1,"extra":"c"}}';

test("an object that takes defaults from another keeps its own fields, unless that one is gone", async () => {
  const merging = withMembers(({ db, base }) => ({ db: { ...base, ...db, n: 2 }, base }));
  expect(await updated(sections, merging, stripping)).toBe(
    '{"db":{"n":2,"extra":"b","id":1},"base":{"id":1,"extra":"c"}}',
  );
  const rotating = withMembers(({ db, base }) => ({ db: { ...db, ...base }, former: { ...db } }));
  expect(await rejection(updated(sections, rotating, stripping))).toThrow("fields that the parser drops");
});

test("an object that is merged into the document keeps its fields, unless the document has some too", async () => {
  const merging = withMembers(({ base, ...rest }) => ({ ...rest, ...base }));
  expect(await updated(sections, merging, stripping)).toBe('{"id":1,"extra":"c","db":{"n":1,"extra":"b"}}');
  expect(await rejection(updated(`{"extra":"a",${sections.slice(1)}`, merging, stripping))).toThrow(
    "fields that the parser drops",
  );
});

test("a change with a spread allows a parser's default that varies", async () => {
  let count = 10;
  const stamping = (value: unknown): unknown => ({ id: (count += 1), ...(stripping(value) as Members) });
  const change = withMembers((value) => ({ ...value, owner: { ...value["owner"], n: 2 } }));
  expect(await updated(owner, change, stamping)).toBe('{"owner":{"n":2,"extra":"a"},"id":14}');
});

test.each<[string, string]>([
  ["changes it", '"n":2'],
  ["equals it", '"n":1'],
])("an element that is spread into the document keeps its fields if it %s", async (_, field) => {
  const restoring: Change = ({ list }) => ({ ...list[0], list: [] });
  expect(await updated(`{${field},"list":[{"n":1,"extra":"a"}]}`, restoring, stripping)).toBe(
    '{"n":1,"extra":"a","list":[]}',
  );
});

test("the removal of an element that shares a value with the document runs once", async () => {
  const change = mock((value: Document) => ({ ...value, list: [] }));
  expect(await updated('{"n":1,"list":[{"id":1,"n":1,"extra":"a"}]}', change, stripping)).toBe(
    '{"n":1,"list":[]}',
  );
  expect(change).toHaveBeenCalledTimes(1);
});

const archiving =
  (replace: (row: Row) => Row): Change =>
  ({ list }) => ({ list: list.map(replace), log: [{ before: list[0] }] });
const freezing = (value: unknown): unknown => ({
  list: (stripping(value) as Document).list.map((row) => Object.freeze(row)),
});

test.each([stripping, freezing])(
  "an element cannot move to a log while its spread takes its place",
  async (parser) => {
    const change = archiving((row) => ({ ...row, n: 5 }));
    expect(await rejection(updated('{"list":[{"id":1,"extra":"a"}]}', change, parser))).toThrow(
      "fields that the parser drops",
    );
  },
);

test("an element takes its fields to a log while a new one takes its place", async () => {
  expect(
    await updated(
      '{"list":[{"id":1,"extra":"a"}]}',
      archiving(() => ({ id: 2 })),
      stripping,
    ),
  ).toBe('{"list":[{"id":2}],"log":[{"before":{"id":1,"extra":"a"}}]}');
});
