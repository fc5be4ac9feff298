import { expect, mock, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { refusal, stripping, update } from "./testing/updates.ts";

type Convert = (part: never) => unknown;

const converting =
  (convert: Convert) =>
  (value: unknown): unknown => ({ ...(value as object), part: convert((value as { part: never }).part) });
const setN = (value: object): object => ({ ...value, n: 2 });
const remedy = "update the key through kv.json() without a parser";

const conversions: [name: string, convert: Convert, unchanged: string, changed: string, path: string][] = [
  ["coerces", Number, "5", '"5"', "$.part"],
  ["trims", (text: string) => text.trim(), '"secret"', '" secret"', "$.part"],
  ["has a fallback for", (state) => (state === "on" ? state : "off"), '"on"', '"paused"', "$.part"],
  ["replaces null in", (limit: number | null) => limit ?? 100, "5", "null", "$.part"],
  ["makes a Date of", (at: string) => new Date(at), '"2020-01-01T00:00:00.000Z"', '"2020-01-01"', "$.part"],
  ["sorts", (list: number[]) => list.toSorted((a, b) => a - b), "[1,2]", "[2,1]", "$.part[]"],
  ["reverses", (list: object[]) => list.toReversed(), '[{"id":1}]', '[{"id":1},{"id":2}]', "$.part[].id"],
  ["filters", (list: number[]) => list.filter(Boolean), "[1]", "[1,0]", "$.part"],
  ["indexes", (list: object) => ({ ...list }), '{"0":1}', "[1]", "$.part"],
];

test.each(conversions)("a parser that %s a value must leave its JSON unchanged", async (...row) => {
  const [, convert, unchanged, changed, path] = row;
  const parser = converting(convert);
  expect((await update(`{"part":${unchanged}}`, setN, parser)).text).toBe(`{"part":${unchanged},"n":2}`);

  expect(await refusal(update(`{"part":${changed}}`, setN, parser))).toBe(
    `cannot update k: the parser changes the stored value at ${path}: ${remedy}`,
  );
  expect(
    await refusal(update(`{"part":${unchanged}}`, () => JSON.parse(`{"part":${changed}}`), parser)),
  ).toBe(`cannot update k: the parser changes the new value at ${path}: ${remedy}`);
});

test("a parser that makes a Map or a BigInt of a value is refused with the path", async () => {
  const indexing = converting((list: number[]) => new Map(list.entries()));
  expect(await refusal(update('{"part":[1]}', setN, indexing))).toContain("stored value at $.part:");
  expect(await refusal(update('{"part":1}', setN, converting(BigInt)))).toContain("stored value at $.part:");
});

test("an old name that would override the new value is refused", async () => {
  const renaming = (value: unknown): unknown => ({ n: (value as { old: number }).old });
  expect(await refusal(update('{"old":1}', setN, renaming))).toContain("new value at $.n:");
});

type Roles = Record<string, unknown>;
const lowerCase = (roles: Roles): Roles =>
  Object.fromEntries(Object.entries(roles).map(([name, role]) => [name.toLowerCase(), role]));
const migrate = ({ banned, ...value }: Roles): Roles => ({ ...value, eve: value["eve"] ?? banned });
const withoutEve = (roles: Roles): Roles => (delete roles["eve"], roles);
const inPart = (change: Convert) => (value: { part: never }) => ({ ...value, part: change(value.part) });

test.each<[name: string, stored: string, parser: Convert, change: Convert]>([
  ["renames a field", '{"n":1,"banned":true}', migrate, withoutEve],
  ["renames a cleared field", '{"banned":true}', migrate, () => ({ eve: undefined })],
  ["renames top-level keys", '{"Ada":1,"Eve":1}', lowerCase, withoutEve],
  ["renames nested keys", '{"part":{"Ada":1,"Eve":1}}', converting(lowerCase), inPart(withoutEve)],
  [
    "renames keys in a list",
    '[{"Eve":1}]',
    (list: Roles[]) => list.map(lowerCase),
    (list: Roles[]) => list.map(withoutEve),
  ],
  [
    "moves a field",
    '{"part":{},"banned":true}',
    ({ banned }: Roles) => ({ part: { eve: banned } }),
    inPart(withoutEve),
  ],
  [
    "shows a field in one variant",
    '{"n":1,"eve":1}',
    (value: Roles) => (value["n"] === 1 ? { n: 1 } : value),
    setN,
  ],
])("a field that comes back through a parser that %s is refused", async (...row) => {
  const [, stored, parser, change] = row;
  expect(await refusal(update(stored, change, (value) => parser(value as never)))).toBe(
    `cannot update k: the parser adds to the new value from a field that it drops: ${remedy}`,
  );
});

test("a renamed field that the change keeps is stored under both names", async () => {
  type Shop = { db: { port: number }; n: number };
  const parser = (value: unknown): unknown => ({ port: (value as Shop).db.port, n: (value as Shop).n });
  const { text } = await update('{"db":{"port":1},"n":1}', () => ({ n: 2, port: 1 }), parser);
  expect(text).toBe('{"n":2,"port":1,"db":{"port":1}}');
});

test("a change may omit defaults beside dropped fields", async () => {
  const parser = (value: unknown): unknown => ({ retries: 3, ...(stripping(value) as object) });
  const change = ({ db }: Roles): Roles => ({ db, n: 2 });
  expect(await update('{"retries":5,"db":{"extra":1},"extra":2}', change, parser)).toEqual({
    text: '{"db":{"extra":1},"n":2,"extra":2}',
    value: { retries: 3, db: {}, n: 2 },
  });
});

test("a default may vary if no field is dropped", async () => {
  const parser = (value: unknown): unknown => ({ id: crypto.randomUUID(), ...(value as object) });
  expect((await update(undefined, setN, parser)).text).toBe('{"n":2}');
});

test("defaults are stored, the change runs once, and the result is the parser's", async () => {
  const parser = { parse: (value: unknown) => ({ retries: 3, ...(stripping(value) as object) }) };
  const change = mock(setN);
  expect(await update('{"db":{"extra":1},"extra":2}', change, parser)).toEqual({
    text: '{"retries":3,"db":{"extra":1},"n":2,"extra":2}',
    value: { retries: 3, db: {}, n: 2 },
  });
  expect(change).toHaveBeenCalledTimes(1);
});

test("without a parser, the result is the change's own", async () => {
  const result = { at: new Date(0) };
  expect((await update('{"n":1}', () => result)).value).toBe(result);
});

test("a change that returns nothing gets no refusal, and the result is the stored value", async () => {
  const change = (value: object): void => void Object.assign(value, { n: 2 });
  expect(await update('{"part":"5"}', change, converting(Number))).toEqual({
    text: undefined,
    value: { part: 5 },
  });
});

function strict(value: unknown): unknown {
  if (Object.keys(value as object).join() !== "n") throw new Error("only n is allowed");
  return value;
}

test("the parser validates the stored value and the new one", async () => {
  expect(await refusal(update('{"m":1}', setN, strict))).toBe("invalid value of k: only n is allowed");
  for (const stored of ['{"n":1}', undefined]) {
    expect(await refusal(update(stored, () => ({ m: 1 }), strict))).toBe(
      "invalid new value of k: only n is allowed",
    );
  }
});

test("a missing key reaches the change, and not the parser", async () => {
  const change = mock(setN);
  expect(await update(undefined, change, strict)).toEqual({ text: '{"n":2}', value: { n: 2 } });
  expect(change.mock.calls as unknown).toEqual([[undefined]]);
});

test.each([new Map([[1, 2]]), new Set([1])])("a result with %p is a TypeError", async (part) => {
  expect(await rejection(update('{"extra":1}', () => ({ part }), stripping))).toThrow(TypeError);
});

test("a byte order mark is skipped, and invalid UTF-8 or JSON is refused", async () => {
  expect((await update('\uFEFF{"n":1}', setN)).text).toBe('{"n":2}');
  expect(await refusal(update(Uint8Array.of(0x22, 0xff, 0x22), setN))).toStartWith("invalid value of k");
  for (const stored of ["", "[1234567890123456789,secret]"]) {
    expect(await refusal(update(stored, setN))).toBe("invalid value of k: the value is not valid JSON");
  }
});
