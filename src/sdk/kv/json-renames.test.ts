import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import {
  stripping,
  updated,
  withList,
  withMembers,
  type Change,
  type Document,
  type Row,
} from "./testing/updates.ts";

interface Logged extends Document {
  log: object[];
}

const [one, two] = ['{"id":1,"extra":"a"}', '{"id":2,"extra":"b"}'];
const logged = `{"list":[${one},${two}],"log":[]}`;
const moving: Change = ({ list }) => ({ list: list.slice(1), log: list.slice(0, 1) });

/** Drops `extra` only from `list`. */
const withLog = (convert: (entry: object) => object) => (value: unknown) => ({
  list: stripping((value as Logged).list),
  log: (value as Logged).log.map(convert),
});

test.each<[string, (entry: object) => object]>([
  ["passes them on", (entry) => entry],
  ["has defaults for them", (entry) => ({ extra: "", ...entry })],
])("all elements keep their fields if one moves to a list whose parser %s", async (_, convert) => {
  expect(await updated(logged, moving, withLog(convert))).toBe(`{"list":[${two}],"log":[${one}]}`);
});

test("an update is refused if an element moves to a list whose parser renames its dropped field", async () => {
  const renaming = withLog(({ extra, ...rest }: Row & { extra?: string }) => ({ ...rest, note: extra }));
  expect(await rejection(updated(logged, moving, renaming))).toThrow("read the update differently");
});

test("a log's reference to an element shows none of its dropped fields", async () => {
  const auditing: Change = ({ list }) => ({ list, log: [{ data: list[0] }] });
  expect(
    await updated(
      logged,
      auditing,
      withLog((entry) => entry),
    ),
  ).toBe(`{"list":[${one},${two}],"log":[{"data":{"id":1}}]}`);
});

const renamed = ({ old, n }: Row & { old?: number }): unknown => ({ n: old ?? n });

test("a renamed field leaves only the object whose change it would undo", async () => {
  const parser = (value: unknown): unknown => ({
    list: (value as Document).list.map((row) => ({ id: row.id, ...(renamed(row) as Row) })),
  });
  const change = withList((list) => list.map((row) => (row.id === 1 ? Object.assign(row, { n: 9 }) : row)));
  expect(await updated('{"list":[{"id":1,"old":1},{"id":2,"old":2}]}', change, parser)).toBe(
    '{"list":[{"id":1,"n":9},{"id":2,"old":2,"n":2}]}',
  );
});

test("a renamed field does not bring back one that the change deletes", async () => {
  expect(
    await updated(
      '{"old":1,"extra":"a"}',
      () => ({}),
      (value) => renamed(value as Row),
    ),
  ).toBe('{"extra":"a"}');
});

test("an update is refused if another object's dropped field would undo it", async () => {
  const hoisting = (value: unknown): unknown => {
    const { n, db } = value as Row & { db: { old?: number } };
    return { n: db.old ?? n, db: {} };
  };
  expect(await rejection(updated('{"db":{"old":1}}', (value) => ({ ...value, n: 2 }), hoisting))).toThrow(
    "read the update differently",
  );
});

test("a field stays in the document if only a section's field of that name is renamed", async () => {
  const parser = (value: unknown): unknown => ({ db: renamed((value as { db: Row }).db) });
  const change = withMembers((value) => ({ db: Object.assign(value["db"]!, { n: 2 }) }));
  expect(await updated('{"old":7,"db":{"old":1}}', change, parser)).toBe('{"old":7,"db":{"n":2}}');
});

test("a dropped field stays if the parser derives a value from it", async () => {
  const deriving = (value: unknown): unknown => ({
    n: (value as Row).n,
    hasExtra: "extra" in (value as Row),
  });
  expect(await updated('{"n":1,"extra":"a"}', (value) => ({ ...value, n: 2 }), deriving)).toBe(
    '{"n":2,"extra":"a","hasExtra":true}',
  );
});

test("an update is refused if a derived value depends on both the change and a dropped field", async () => {
  const deriving = (value: unknown): unknown => {
    const { n = 0, extra } = value as Row & { extra?: string };
    return { n, isLocked: extra !== undefined && n > 1 };
  };
  expect(await rejection(updated('{"n":1,"extra":"a"}', (value) => ({ ...value, n: 2 }), deriving))).toThrow(
    "read the update differently",
  );
});

test("a renamed field does not undo a change in a list that the parser sorts", async () => {
  const sorting = (value: unknown): unknown => ({
    list: (value as Document).list
      .map((row) => ({ id: row.id ?? 0, ...(renamed(row) as Row) }))
      .toSorted((x, y) => x.id - y.id),
  });
  const change = withList(([first, second]) => [second!, Object.assign(first!, { n: 9 })]);
  expect(await rejection(updated('{"list":[{"id":1,"old":1},{"id":2,"old":1}]}', change, sorting))).toThrow(
    "read the update differently",
  );
});

test("a dropped field does not reappear when its object changes to a variant that reads it", async () => {
  const union = (value: unknown): unknown => ((value as Row).n === 1 ? stripping(value) : value);
  expect(await updated('{"n":1,"extra":"a"}', () => ({ n: 2 }), union)).toBe('{"n":2}');
});

test("a field that the parser adds to another is not added twice", async () => {
  const folding = (value: unknown): unknown => {
    const { id, n = 0, old = 0 } = value as Row & { old?: number };
    return { id, n: n + old };
  };
  expect(await updated('{"id":1,"n":1,"old":2,"extra":"a"}', (value) => ({ ...value, id: 2 }), folding)).toBe(
    '{"id":2,"n":3,"extra":"a"}',
  );
});

test("an update that leaves out a derived value does not delete its source", async () => {
  const deriving = (value: unknown): unknown => ({ hasExtra: "extra" in (value as Row) });
  expect(await rejection(updated('{"extra":"a"}', () => ({}), deriving))).toThrow(
    "read the update differently",
  );
});

test.each([0, 1])(
  "a new element at %d does not delete the dropped defaults that it would get",
  async (at) => {
    const inheriting = (value: unknown): unknown => {
      const { list, defaults } = value as Document & { defaults?: Row };
      return { list: list.map((row) => ({ ...defaults, ...row })) };
    };
    const change = withList((list) => list.toSpliced(at, 0, { id: 2 }));
    expect(await rejection(updated('{"defaults":{"n":1},"list":[{"id":1}]}', change, inheriting))).toThrow(
      "read the update differently",
    );
  },
);

test("a renamed list is deleted, but not an object of which the parser shows only a part", async () => {
  const renaming = (value: unknown): unknown => {
    const { old, list } = value as Document & { old?: Row[] };
    return { list: old ?? list };
  };
  expect(
    await updated(
      '{"old":[{"n":1}]}',
      withList(() => []),
      renaming,
    ),
  ).toBe('{"list":[]}');

  const flattening = (value: unknown): unknown => ({ n: (value as { db?: Row }).db?.n ?? (value as Row).n });
  expect(await rejection(updated('{"db":{"n":1,"extra":"a"}}', () => ({ n: 2 }), flattening))).toThrow(
    "read the update differently",
  );
});

test("a parser that renames nothing may drop any number of names", async () => {
  const fields = Array.from({ length: 40 }, (_, at) => `"extra${at}":0`).join();
  const parser = (value: unknown): unknown => ({ n: (value as Row).n });
  expect(await updated(`{"n":1,${fields}}`, () => ({ n: 2 }), parser)).toBe(`{"n":2,${fields}}`);
});
