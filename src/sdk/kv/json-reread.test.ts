import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { stripping, updated, withList, type Change, type Document, type Row } from "./testing/updates.ts";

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

type Stored = Document & { old?: number; max?: number; db?: Row };

test.each<[string, (value: Stored) => unknown, [stored: string, wanted: object]]>([
  ["undo the change", renamed, ['{"old":1}', { n: 2 }]],
  ["bring back a deleted one", renamed, ['{"old":1}', {}]],
  ["cap the new value", ({ n = 0, max = 9 }) => ({ n: Math.min(n, max) }), ['{"n":1,"max":5}', { n: 7 }]],
  ["be added twice", ({ n = 0, old = 0 }) => ({ n: n + old }), ['{"n":1,"old":2}', { n: 3 }]],
  [
    "show in another variant",
    (value) => (value.n === 1 ? stripping(value) : value),
    ['{"n":1,"extra":["a"]}', { n: 2 }],
  ],
  ["replace a list", ({ old, list }) => ({ list: old ?? list }), ['{"old":[{"n":1}]}', { list: [] }]],
  [
    "override it from a section",
    ({ db, n }) => ({ n: db?.n ?? n }),
    ['{"db":{"n":1,"extra":"a"}}', { n: 2 }],
  ],
])("an update is refused if a dropped field would %s", async (_, parser, [stored, wanted]) => {
  expect(
    await rejection(
      updated(
        stored,
        () => wanted,
        (value) => parser(value as Stored),
      ),
    ),
  ).toThrow("read the update differently");
});

test.each<[string, (value: Stored) => unknown, string]>([
  ["prefers the new name", ({ old, n }) => ({ n: n ?? old }), '{"old":1,"extra":"a","n":2}'],
  [
    "deletes the old name",
    (value) => {
      const result = renamed(value);
      delete value.old;
      return result;
    },
    '{"extra":"a","n":2}',
  ],
])("a renamed field can be changed if the parser %s", async (_, parser, expected) => {
  expect(
    await updated(
      '{"old":1,"extra":"a"}',
      () => ({ n: 2 }),
      (value) => parser(value as Stored),
    ),
  ).toBe(expected);
});

test("a renamed field stays if the update changes another", async () => {
  const parser = (value: unknown): unknown => ({ id: (value as Row).id, ...(renamed(value as Row) as Row) });
  expect(await updated('{"id":1,"old":1}', (value) => ({ ...value, id: 2 }), parser)).toBe(
    '{"id":2,"old":1,"n":1}',
  );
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

test("a refusal does not quote a dropped field that the parser rejects", async () => {
  const variant = (value: unknown): unknown => {
    const { n, extra } = value as Row & { extra?: string };
    if (n === 2 && extra !== undefined) throw new Error(`unexpected ${extra}`);
    return { n };
  };
  const refusal = await rejection(updated('{"n":1,"extra":"secret"}', () => ({ n: 2 }), variant));
  expect(refusal).toThrow("read the update differently");
  expect(refusal).not.toThrow("secret");
});

test("a parser may require a field that it drops", async () => {
  const requiring = (value: unknown): unknown => {
    if (!("extra" in (value as Row))) throw new Error("extra is required");
    return stripping(value);
  };
  expect(await updated('{"n":1,"extra":"a"}', () => ({ n: 2 }), requiring)).toBe('{"n":2,"extra":"a"}');
});

test("a value that is derived from a dropped field stays beside one that the change outdates", async () => {
  const deriving = (value: unknown): unknown => {
    const { n = 0, db } = value as Stored;
    return { n, double: n * 2, db: { hasExtra: "extra" in db! } };
  };
  expect(await updated('{"n":1,"db":{"extra":"a"}}', (value) => ({ ...value, n: 2 }), deriving)).toBe(
    '{"n":2,"db":{"extra":"a","hasExtra":true},"double":2}',
  );
});
