import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { jsonCodec } from "./codecs.ts";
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

const [first, second] = ["1234567890123456789", "1234567890123456788"];
const setN: Change = (value) => ({ ...value, n: 2 });

test.each([first, `-${first}`, "0.12345678901234567890123", "1e400", "1.0", "-0", "1E+2"])(
  "an update keeps the number %s as it is stored",
  async (number) => {
    const stored = `{"id":${number},"list":[${number},{"a":${number}}],"n":1}`;
    expect(await updated(stored, setN)).toBe(stored.replace('"n":1}', '"n":2}'));
  },
);

test("an update keeps text that looks like numbers or tags, and a field named __proto__", async () => {
  const stored = `{"s\\"1":"n1 \\\\","__proto__":{"7":"s\\n"},"id":${first},"n":1}`;
  expect(await updated(`\uFEFF ${stored}`, setN)).toBe(stored.replace('"n":1}', '"n":2}'));
});

test.each<[string, Change, string]>([
  ["changes a number", (value) => ({ ...value, id: 5 }), '{"id":5,"n":1}'],
  ["removes it", ({ n }) => ({ n }), '{"n":1}'],
  ["changes its argument", (value) => Object.assign(value, { n: 3 }), `{"id":${first},"n":3}`],
  ["returns another type", () => [1], "[1]"],
])("an update that %s takes effect", async (_, change, expected) => {
  expect(await updated(`{"id":${first},"n":1}`, change)).toBe(expected);
});

const [a, b] = [`{"id":${first},"n":1}`, `{"id":${second},"n":2}`];

test.each<[string, (list: Row[]) => Row[], string]>([
  ["reversed", (list) => list.toReversed(), `${b},${a}`],
  ["shortened", (list) => list.slice(1), b],
  ["extended", (list) => [{ n: 0 }, ...list], `{"n":0},${a},${b}`],
  ["rotated", (list) => [...list.slice(1), { id: 2e18 }], `${b},{"id":2000000000000000000}`],
  ["cloned and reversed", (list) => structuredClone(list).toReversed(), `${b},${a}`],
  ["spread and moved", (list) => [...list.slice(1), { ...list[0], n: 9 }], `${b},{"id":${first},"n":9}`],
  [
    "changed in place",
    (list) => list.map((row) => Object.assign(row, { n: 3 })).slice(1),
    `{"id":${second},"n":3}`,
  ],
])("the elements of an array that is %s keep their digits", async (_, change, expected) => {
  expect(await updated(`{"list":[${a},${b}]}`, withList(change))).toBe(`{"list":[${expected}]}`);
});

test.each<[string, string, (list: Row[]) => Row[]]>([
  ["several elements are rebuilt", `${a},${b}`, (list) => list.map(({ id = 0 }) => ({ id, n: 9 }))],
  [
    "two spreads replace one element",
    '{"n":1,"extra":1}',
    ([row]) => [
      { ...row, n: 2 },
      { ...row, n: 3 },
    ],
  ],
  ["the last element is replaced", '{"n":1},{"n":2,"extra":1}', (list) => list.with(1, { n: 3 })],
  ["an equal element is new", '{"n":1,"extra":1},{"n":2}', (list) => [...list.slice(1), { n: 1 }]],
  [
    "a clone lacks one of two equal elements",
    '{"extra":1},{"extra":2}',
    (list) => structuredClone(list).slice(1),
  ],
  ["a clone gains an equal element", '{"extra":1}', (list) => [{}, ...structuredClone(list)]],
  [
    "elements with such a number in a list change",
    `{"list":[${first}]},{"n":1}`,
    (list) => structuredClone(list).map((row) => ({ ...row, n: 3 })),
  ],
  ["one of two that look the same is removed", `${first},${second}`, (list) => list.slice(1)],
  ["elements with unknown fields change", '{"n":1,"extra":1},{"n":2}', () => [{ n: 3 }, { n: 4 }]],
])("an update is refused if %s", async (_, list, change) => {
  expect(await rejection(updated(`{"list":[${list}]}`, withList(change), stripping))).toThrow(
    expect.objectContaining({ code: "INVALID_VALUE" }) as Error,
  );
});

test("elements that lose nothing change freely", async () => {
  const change = withList((list) => list.slice(1).map(() => ({ n: 0 })));
  expect(await updated('{ "list": [{"n":1.50}, {"n":1e3}, {"n":1e3}] }', change)).toBe(
    '{"list":[{"n":0},{"n":0}]}',
  );
});

test("an update keeps the fields that the parser drops", async () => {
  const stored = '{"extra":[1],"list":[{"n":1,"extra":true}],"n":1}';
  expect(await updated(stored, setN, stripping)).toBe('{"extra":[1],"list":[{"n":1,"extra":true}],"n":2}');
});

test("an update refuses a document with invalid UTF-8", async () => {
  expect(await rejection(updated(Uint8Array.of(0x22, 0xff, 0x22), (value) => value))).toThrow(
    "invalid value of k",
  );
});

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
  ["spread", (value) => ({ ...value, owner: { ...value["owner"], n: 2 } }), '{"owner":{"n":2,"extra":"a"}}'],
  [
    "the pattern for a new one",
    (value) => ({ ...value, guest: { ...value["owner"], n: 2 } }),
    '{"owner":{"n":1,"extra":"a"},"guest":{"n":2}}',
  ],
  ["cloned", (value) => structuredClone(value), owner],
  ["removed", () => ({}), "{}"],
])("the dropped fields follow an object that is %s", async (_, change, expected) => {
  expect(await updated(owner, withMembers(change), stripping)).toBe(expected);
});

test.each<[string, string, unknown]>([
  ["replaced", owner, { owner: { n: 2 } }],
  ["copied to another name", owner, { former: { n: 1 } }],
  ["part of a replaced one", '{"owner":{"n":1,"login":{"extra":"a"}}}', { owner: { n: 2, login: {} } }],
])("an update is refused if an object with dropped fields is %s", async (_, stored, wanted) => {
  expect(await rejection(updated(stored, () => wanted, stripping))).toThrow("change their object in place");
});

test("an update is refused if a clone with dropped fields replaces another object", async () => {
  const promoting = withMembers(({ next }) => ({ owner: structuredClone(next) }));
  expect(
    await rejection(updated('{"owner":{"n":1},"next":{"n":2,"extra":"a"}}', promoting, stripping)),
  ).toThrow("fields that the parser drops");
});

test.each<[string, Change]>([
  ["its neighbor in place", withList(([one, other]) => [Object.assign(one!, other)])],
  ["its neighbor's spread, as a clone", withList(([one, other]) => [{ ...one, ...structuredClone(other) }])],
])("an update is refused if it merges an element with dropped fields into %s", async (_, change) => {
  const stored = '{"list":[{"id":1,"on":true},{"id":2,"n":2,"extra":"b"}]}';
  expect(await rejection(updated(stored, change, stripping))).toThrow("fields that the parser drops");
});

test.each([
  ["some of its values", '{"id":2,"n":2,"extra":"b"}'],
  ["values that it had before", '{"id":1,"extra":"b"}'],
  ["all its values, if it has no dropped field", '{"n":2}'],
])("an update may remove an element while another ends with %s", async (_, removed) => {
  const change = withList(([row]) => [Object.assign(row!, { n: 2 })]);
  expect(await updated(`{"list":[{"id":1,"n":1,"extra":"a"},${removed}]}`, change, stripping)).toBe(
    '{"list":[{"id":1,"n":2,"extra":"a"}]}',
  );
});

test("an update may remove a member while another comes to equal it", async () => {
  const change = withMembers(({ green }) => ({ green: Object.assign(green!, { n: 100 }) }));
  const stored = '{"blue":{"n":100,"extra":"a"},"green":{"n":0,"extra":"b"}}';
  expect(await updated(stored, change, stripping)).toBe('{"green":{"n":100,"extra":"b"}}');
});

test("a second reference to an object gets its digits, but none of its dropped fields", async () => {
  const change = withMembers((value) => ({ ...value, guest: value["owner"] }));
  expect(await updated(owner, change, stripping)).toBe('{"owner":{"n":1,"extra":"a"},"guest":{"n":1}}');
  expect(await updated(`{"owner":${a}}`, change)).toBe(`{"owner":${a},"guest":${a}}`);
});

test.each(['{"n":1}', '{"n":1,"extra":"a"}'])(
  "a second reference to %s cannot replace an object with dropped fields",
  async (source) => {
    const change = withMembers((value) => ({ ...value, guest: value["owner"] }));
    const stored = `{"owner":${source},"guest":{"n":2,"extra":"b"}}`;
    expect(await rejection(updated(stored, change, stripping))).toThrow("fields that the parser drops");
  },
);

test("a second reference to an object gets none of its children's dropped fields", async () => {
  const change = withMembers((value) => ({ ...value, copy: value["team"] }));
  expect(await updated(`{"team":${owner}}`, change, stripping)).toBe(
    `{"team":${owner},"copy":{"owner":{"n":1}}}`,
  );
});

test("elements that toJSON copies change in place", async () => {
  const copying = (value: unknown): unknown => {
    const { list } = stripping(value) as Document;
    return { list, toJSON: () => ({ list: list.map((row) => ({ ...row })) }) };
  };
  const change: Change = (value) => {
    value.list[0]!.n = 9;
    return value;
  };
  expect(await updated(rows, change, copying)).toBe(rows.replace('"n":1', '"n":9'));
});

test("elements that toJSON lists change in place", async () => {
  const indexing = (value: unknown): unknown => {
    const byId = new Map((stripping(value) as Document).list.map((row) => [row.id, row]));
    return { byId, toJSON: () => ({ list: [...byId.values()] }) };
  };
  const change: Change = (value) => {
    (value as unknown as { byId: Map<number, Row> }).byId.get(1)!.n = 9;
    return value;
  };
  expect(await updated(rows, change, indexing)).toBe(rows.replace('"n":1', '"n":9'));
});

test("an update may remove an object with dropped fields while it replaces one without", async () => {
  const change = withMembers(({ team }) => ({ team: { ...team, list: [] }, last: { n: 2 } }));
  expect(await updated('{"team":{"list":[{"n":1,"extra":"a"}]},"last":{"n":1}}', change, stripping)).toBe(
    '{"team":{"list":[]},"last":{"n":2}}',
  );
});

test("the end of an update leaves no mark on its objects or their copies", async () => {
  const objects: Row[] = [];
  const spreading = withMembers((value) => {
    objects.push(value["owner"]!, { ...value["owner"], n: 2 });
    return { owner: objects.at(-1) };
  });
  await updated(owner, spreading, stripping);
  expect(objects.map((one) => Reflect.ownKeys(one).map(String).join())).toEqual(Array(6).fill("n"));
});

test("a changed copy of a nested object keeps its digits", async () => {
  const change = withMembers((value) => ({ db: { ...value["db"], n: 2 } }));
  expect(await updated(`{"db":${a}}`, change)).toBe(`{"db":{"id":${first},"n":2}}`);
});

test("the survivor of two equal elements keeps its own fields", async () => {
  const change = withList((list) => list.slice(1));
  expect(await updated('{"list":[{"extra":1},{"extra":2}]}', change, stripping)).toBe(
    '{"list":[{"extra":2}]}',
  );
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
  [
    "gives defaults to",
    (list) => list.map((row) => ({ ...row, m: 0 })),
    '{"id":1,"n":1,"extra":"a","m":0},{"id":2,"n":2,"extra":"b","m":0}',
  ],
  ["adds to", (list) => [...list, { id: 3 }], `${rows.slice('{"list":['.length, -2)},{"id":3}`],
  // The stored list stays, since no element is certain.
  ["converts", (list) => list.map((row) => ({ ...row, n: 0 })), rows.slice('{"list":['.length, -2)],
])("elements keep their own fields if the parser %s them", async (_, convert, expected) => {
  expect(await updated(rows, setN, listParser(convert))).toBe(`{"list":[${expected}],"n":2}`);
});

test("a list whose elements the parser converts entirely stays as it is, or the update is refused", async () => {
  expect(await updated(rows, setN, negated)).toBe(`${rows.slice(0, -1)},"n":2}`);
  expect(
    await rejection(
      updated(
        rows,
        withList((list) => list.slice(1)),
        negated,
      ),
    ),
  ).toThrow("converts and strips");
});

test("elements keep their own fields if the parser sorts them among nulls", async () => {
  const reversing = listParser((list) => list.toReversed());
  expect(
    await updated(
      '{"list":[null,{"extra":"a"}]}',
      withList((list) => list.slice(0, 1)),
      reversing,
    ),
  ).toBe('{"list":[{"extra":"a"}]}');
});

const withDefault = listParser((list) => list.map((row) => ({ ...row, n: row.n ?? 5 })));

test("a default that another element stores gives it nothing of that one", async () => {
  expect(await updated('{"list":[{"id":1,"extra":"a"},{"id":1,"n":5,"extra":"b"}]}', setN, withDefault)).toBe(
    '{"list":[{"id":1,"extra":"a","n":5},{"id":1,"n":5,"extra":"b"}],"n":2}',
  );
});

test("elements that differ only in nested lists keep their fields, unless the parser sorts them", async () => {
  const stored = '{"list":[{"list":[2],"extra":"a"},{"list":[1],"extra":"b"}]}';
  const change = withList((list) => list.slice(1));
  expect(await updated(stored, change, stripping)).toBe('{"list":[{"list":[1],"extra":"b"}]}');
  expect(
    await rejection(
      updated(
        stored,
        change,
        listParser((list) => list.toReversed()),
      ),
    ),
  ).toThrow("converts and strips");
});

test("elements that differ only in nested lists change beside a default, but not after a sort by a renamed field", async () => {
  const change = withList((list) => list.slice(1));
  expect(
    await updated('{"list":[{"list":[2],"extra":"a"},{"list":[1],"extra":"b"}]}', change, withDefault),
  ).toBe('{"list":[{"list":[1],"extra":"b","n":5}]}');
  const sorting = listParser((list) => list.map(({ id = 0, n = 0 }) => ({ n, key: id })).toReversed());
  const stored = '{"list":[{"id":1,"n":0,"extra":"a"},{"id":2,"n":0,"extra":"b"}]}';
  expect(await rejection(updated(stored, change, sorting))).toThrow("converts and strips");
});

test.each<[string, (members: Members) => unknown]>([
  ["moves, and its spread takes its place", ({ a, b }) => ({ a: { ...a, n: 3 }, b, former: a })],
  ["is merged with another", ({ a: one, b: other }) => ({ a: { ...one, ...other } })],
])("an update is refused if an object with dropped fields %s", async (_, change) => {
  const stored = '{"a":{"n":1,"extra":"a"},"b":{"n":2,"extra":"b"}}';
  expect(await rejection(updated(stored, withMembers(change), stripping))).toThrow(
    "fields that the parser drops",
  );
});

test.each([undefined, stripping])(
  "a spread element keeps the large numbers of its objects and lists",
  async (parser) => {
    const row = `{"owner":{"id":${first}},"ids":[${first}],"rows":[{"id":${second}}]}`;
    const change = withList(
      (list) =>
        (list as { owner: Row; ids: number[]; rows: unknown[] }[]).map((one) => ({
          ...one,
          owner: { ...one.owner, n: 1 },
          ids: [...one.ids, 2],
          rows: [...one.rows, 3],
        })) as Row[],
    );
    expect(await updated(`{"list":[${row}]}`, change, parser)).toBe(
      `{"list":[{"owner":{"id":${first},"n":1},"ids":[${first},2],"rows":[{"id":${second}},3]}]}`,
    );
  },
);

test("a copy of a large number is refused, and one of a double is not", async () => {
  const copying: Change = (value) => ({ ...value, n: value.id });
  expect(await rejection(updated(`{"id":${first}}`, copying))).toThrow("the digits of large numbers");
  expect(await updated('{"id":0.10000000000000001}', copying)).toBe('{"id":0.10000000000000001,"n":0.1}');
});

test.each<[string, (id: unknown) => unknown]>([
  [first, String],
  [`"${first}"`, Number],
])("the ID %s keeps its digits if the parser converts it", async (id, convert) => {
  const converted = (row: unknown): Row => ({ ...(row as Row), id: convert((row as Row).id) as number });
  expect(await updated(`{"id":${id},"n":1}`, setN, converted)).toBe(`{"id":${id},"n":2}`);
  expect(await updated(`{"id":${id}}`, () => ({ id: 5 }), converted)).toBe('{"id":5}');
  const copying: Change = (value) => ({ ...value, n: value.id });
  expect(await rejection(updated(`{"id":${id}}`, copying, converted))).toThrow("the digits of large numbers");

  const bare = listParser((list) => list.map(convert) as Row[]);
  expect(
    await updated(
      `{"list":[${id},7]}`,
      withList((list) => list.slice(0, 1)),
      bare,
    ),
  ).toBe(`{"list":[${id}]}`);

  const [stored, parser] = [`{"list":[{"id":${id}}]`, listParser((list) => list.map(converted))];
  expect(await updated(`${stored}}`, setN, parser)).toBe(`${stored},"n":2}`);
  const change = withList((list) => [...list, { id: 1 }]);
  expect(await rejection(updated(`${stored}}`, change, parser))).toThrow("converts and strips");
});

test("a long number that the parser replaces is stored as replaced", async () => {
  const replacing = (value: unknown): unknown => ({ ...(value as Row), id: 2 });
  expect(await updated(`{"id":${first}}`, setN, replacing)).toBe('{"id":2,"n":2}');
});

test("elements with long strings of digits change freely if the parser converts only other values", async () => {
  const parser = listParser((list) => list.map((row) => ({ ...row, n: Number(row.n) })));
  const change = withList((list) => [...list, { id: 1 }]);
  expect(await updated(`{"list":[{"id":"${first}","n":"1"}]}`, change, parser)).toBe(
    `{"list":[{"id":"${first}","n":1},{"id":1}]}`,
  );
});

test("elements change freely if the parser converts a long string of digits exactly", async () => {
  const parser = listParser((list) => list.map((row) => ({ n: Number(row.n) })));
  const change = withList((list) => [...list, { n: 1 }]);
  expect(await updated('{"list":[{"n":"1000000000000000000"}]}', change, parser)).toBe(
    '{"list":[{"n":1000000000000000000},{"n":1}]}',
  );
});

test("a long string of digits may change to the one that it would round to", async () => {
  const change: Change = () => ({ id: "9007199254740996" });
  expect(await updated('{"id":"9007199254740995","extra":1}', change, stripping)).toBe(
    '{"id":"9007199254740996","extra":1}',
  );
});

test("an update writes the digits of JSON.rawJSON, also those that round to a stored number", async () => {
  const change: Change = () => ({ id: JSON.rawJSON(second), n: JSON.rawJSON(first) });
  expect(await updated(`{"id":${first}}`, change)).toBe(`{"id":${second},"n":${first}}`);
});

test("elements with defaults change in place", async () => {
  const change = withList((list) => [...list.map((row) => Object.assign(row, { n: 7 })), { id: 3 }]);
  expect(
    await updated(`{"list":[{"id":${first},"extra":[]},{"id":2,"n":5,"extra":"b"}]}`, change, withDefault),
  ).toBe(`{"list":[{"id":${first},"extra":[],"n":7},{"id":2,"n":7,"extra":"b"},{"id":3}]}`);
});

test("an element that the parser puts in the place of another gets nothing of it", async () => {
  const replacing = listParser(() => [{ id: 9, n: 1 }]);
  const change = withList((list) => list.map((row) => Object.assign(row, { n: 3 })));
  expect(await rejection(updated('{"list":[{"id":1,"n":1,"extra":"a"}]}', change, replacing))).toThrow(
    "converts and strips",
  );
});

test("a field that the parser drops from only some elements stays", async () => {
  const partly = (value: unknown): unknown => ({
    list: (value as Document).list.map(({ id, n }) => (id === 1 ? { id } : { id, n })),
  });
  const stored = '{"list":[{"id":1,"n":8},{"id":2,"n":9}]';
  expect(await updated(`${stored}}`, setN, partly)).toBe(`${stored},"n":2}`);
});

test("elements that the parser converts, and that hide nothing, change freely", async () => {
  const change = withList((list) => list.map((row) => ({ ...row, n: 0 })));
  expect(await updated('{"list":[{"id":1,"n":1},{"id":2,"n":2}]}', change, negated)).toBe(
    '{"list":[{"id":-1,"n":0},{"id":-2,"n":0}]}',
  );
});

test("a parser whose results vary loses no dropped field", async () => {
  let count = 0;
  const counting = (value: unknown): unknown => ({ ...(stripping(value) as Row), id: (count += 1) });
  expect(await rejection(updated('{"n":1,"extra":"a"}', setN, counting))).toThrow(
    "read the update differently",
  );
  expect(await updated('{"n":1.0,"id":0}', setN, counting)).toMatch(/^\{"n":2,"id":\d+\}$/u);
});

test("a field that the parser deletes does not return", async () => {
  const deleting = (value: unknown): unknown => {
    delete (value as Row).id;
    return stripping(value);
  };
  expect(await updated('{"id":1,"extra":1}', setN, deleting)).toBe('{"extra":1,"n":2}');
});

test("a second reference to an element gets none of its dropped fields, in its list or in another", async () => {
  const row = '{"id":1,"extra":"a"}';
  const change = withList((list) => {
    const [one, other] = list as [Document, Document];
    other.list.push(one.list[0]!);
    one.list.push(one.list[0]!);
    return list.toReversed();
  });
  expect(await updated(`{"list":[{"n":1,"list":[${row}]},{"n":2,"list":[]}]}`, change, stripping)).toBe(
    `{"list":[{"n":2,"list":[{"id":1}]},{"n":1,"list":[${row},{"id":1}]}]}`,
  );
});

test("a Map or a Set is not encoded, and an empty object is", () => {
  const { encode } = jsonCodec();
  expect(() => encode({ list: [new Map([[1, 2]])] })).toThrow("has no JSON form");
  expect(() => encode(new Set())).toThrow("has no JSON form");
  expect(() => encode({ toJSON: () => ({ tags: new Set() }) })).toThrow("has no JSON form");
  expect(() => encode({ index: new Map(), toJSON: () => ({}) })).not.toThrow();
  expect(new TextDecoder().decode(encode({ empty: {} }))).toBe('{"empty":{}}');
});
