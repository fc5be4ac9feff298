import { expect, test } from "bun:test";
import { refusal, stripping, update } from "./testing/updates.ts";

interface User {
  name: string;
  on?: boolean;
  extra?: string;
}
interface Shop {
  db: { port: number };
  users: User[];
}
type Change = (shop: Shop) => unknown;

const stored = JSON.stringify({
  db: { extra: "of db", port: 1 },
  users: [{ name: "cy", extra: "of cy" }, { name: "bo" }, { name: "al", extra: "of al" }],
  extra: "top",
});
const withUsers =
  (change: (users: User[]) => User[]): Change =>
  (shop) => ({ ...shop, users: change(shop.users) });
const eve = { name: "eve" };

test.each<[string, Change]>([
  ["a nested spread", (shop) => ({ ...shop, db: { ...shop.db, port: 2 } })],
  ["a clone", (shop) => structuredClone(shop)],
  ["a change in place", (shop) => (Object.assign(shop.db, { port: 2 }), shop)],
  ["a move", ({ db, ...shop }) => ({ ...shop, former: db })],
  ["a spread of all elements", withUsers((users) => users.map((user) => ({ ...user, on: true })))],
  ["a filter", withUsers((users) => users.filter(({ name }) => name !== "cy"))],
  ["a sort", withUsers((users) => users.toSorted((a, b) => a.name.localeCompare(b.name)))],
  ["an added element", withUsers((users) => [eve, ...users])],
  ["an element added beside clones", withUsers((users) => [eve, ...structuredClone(users)])],
  ["a replaced element without such fields", withUsers((users) => users.with(1, eve))],
  ["a spread as a template", withUsers((users) => [...users, { ...users[0], ...eve }])],
  ["a deletion in place", (shop) => (delete shop.users[0]?.extra, shop)],
  ["an overwritten top-level field", (shop) => ({ ...shop, extra: "new" })],
  ["a result that is no object", () => null],
])("%s has the same effect as on the whole document", async (_, change) => {
  const { text } = await update(stored, change, stripping);
  expect(JSON.parse(text!)).toEqual(change(JSON.parse(stored) as Shop));
});

test("top-level fields stay out of the change, and in the document", async () => {
  const rebuild = (value: { count: number }): unknown => {
    expect(value).toEqual({ count: 1 });
    return { count: value.count + 1 };
  };
  expect((await update('{"extra":[1],"count":1}', rebuild, stripping)).text).toBe('{"count":2,"extra":[1]}');
});

test("a field that the parser deletes from its argument stays", async () => {
  const deleting = (value: unknown): unknown => (delete (value as User).extra, value);
  expect((await update('{"name":"al","extra":"a"}', () => eve, deleting)).text).toBe(
    '{"name":"eve","extra":"a"}',
  );
});

test.each<[string, Change, string]>([
  ["rebuilds an object", (shop) => ({ ...shop, db: { port: 2 } }), "$.db"],
  ["rebuilds the elements", withUsers((users) => users.map(({ name }) => ({ name }))), "$.users[]"],
  ["replaces an element", withUsers((users) => users.with(2, eve)), "$.users[]"],
  ["removes an element and adds another", withUsers((users) => [...users.slice(1), eve]), "$.users[]"],
  ["returns the parser's result", stripping, "$.db"],
  ["rebuilds an object in toJSON", (shop) => ({ ...shop, db: { toJSON: () => ({ port: 2 }) } }), "$.db"],
])("a change that %s is refused", async (_, change, path) => {
  expect(await refusal(update(stored, change, stripping))).toBe(
    `cannot update k: a new object lacks ${path}.extra, which the parser drops: ` +
      "spread an object that you change, and remove one in a separate update",
  );
});

test("an equal field of another element does not excuse a loss", async () => {
  const twins = '[{"name":"al","extra":"a"},{"name":"bo","extra":"a"}]';
  const change = (users: User[]): User[] => users.with(1, { name: "bo" });
  expect(await refusal(update(twins, change, stripping))).toContain("lacks $[].extra");
});

test.each(["__proto__", "constructor", "toJSON"])("a field named %s stays data", async (name) => {
  const text = `{"db":{"${name}":{},"port":1},"${name}":{"admin":1234567890123456789}}`;
  const dropping = (value: unknown): unknown => ({ db: { port: (value as Shop).db.port } });
  const spread: Change = (shop) => {
    expect([shop, shop.db].map((one) => Object.getPrototypeOf(one) === Object.prototype)).toEqual([
      true,
      true,
    ]);
    return { ...shop, db: { ...shop.db, port: 2 } };
  };
  for (const parser of [undefined, (value: unknown) => value, dropping]) {
    expect((await update(text, spread, parser)).text).toBe(text.replace('"port":1', '"port":2'));
  }
  expect(await refusal(update(text, () => ({ db: { port: 2 } }), dropping))).toContain(`lacks $.db.${name}`);
});

test("elements keep their own fields if the parser returns one frozen object for all", async () => {
  const shared = Object.freeze({ name: "al" });
  const twins = '[{"name":"al","extra":"a"},{"name":"al","extra":"b"}]';
  const parser = (users: unknown): unknown => (users as User[]).map(() => shared);
  expect((await update(twins, (users) => users, parser)).text).toBe(twins);
});

test("the time is linear if each element has a dropped field of its own", async () => {
  const list = Array.from({ length: 30_000 }, (_, id) => ({ id, [`x${id}`]: 1 }));
  const parser = (value: unknown): unknown => (value as typeof list).map(({ id }) => ({ id }));
  const change = (value: object[]): object[] => [...value, { id: -1 }];
  expect((await update(JSON.stringify(list), change, parser)).text).toBe(JSON.stringify(change(list)));
}, 20_000);

class Counter {
  n: number;
  constructor(value: unknown) {
    this.n = (value as Counter).n;
  }
  increment(): void {
    this.n += 1;
  }
}
class PrivateCounter extends Counter {
  readonly #step = 1;
  override increment(): void {
    this.n += this.#step;
  }
}
class BoundCounter extends Counter {
  override readonly increment = (): void => {
    this.n += 1;
  };
}
const increment = (stored: string, Class: typeof Counter): ReturnType<typeof update> =>
  update(
    stored,
    (counters: Counter[]) => (counters[0]?.increment(), counters),
    (list) => (list as unknown[]).map((one) => new Class(one)),
  );

test("an instance keeps its methods and its dropped fields", async () => {
  expect((await increment('[{"n":1,"extra":"a"}]', Counter)).text).toBe('[{"n":2,"extra":"a"}]');
});

test("an instance with the stored JSON keeps its private state and its bound methods", async () => {
  expect((await increment('[{"n":1}]', PrivateCounter)).text).toBe('[{"n":2}]');
  expect((await increment('[{"n":1}]', BoundCounter)).text).toBe('[{"n":2}]');
});

test("an instance keeps its private state beside dropped top-level fields", async () => {
  const change = (counter: Counter): Counter => (counter.increment(), counter);
  const { text } = await update('{"n":1,"extra":"a"}', change, (value) => new PrivateCounter(value));
  expect(text).toBe('{"n":2,"extra":"a"}');
});

test("an object with bound methods and dropped fields is refused", async () => {
  expect(await refusal(increment('[{"n":1,"extra":"a"}]', BoundCounter))).toContain("stored value at $[]:");
});
