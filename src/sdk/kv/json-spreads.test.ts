import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { stripping, updated, withList, withMembers, type Members, type Row } from "./testing/updates.ts";

const [a, b, plain] = ['{"id":1,"n":1,"extra":"a"}', '{"id":2,"n":2,"extra":"b"}', '{"id":3,"n":3}'];
const changedA = '{"id":1,"n":9,"extra":"a"}';
const copyAll = (list: Row[]): Row[] => list.map((row) => ({ ...row }));
const changeFirst = (list: Row[]): Row[] => list.map((row) => ({ ...row, n: row.id === 1 ? 9 : row.n! }));

test.each<[string, (list: Row[]) => Row[], string]>([
  ["spreads all elements and changes one", changeFirst, `${changedA},${b},${plain}`],
  ["spreads one to the end", ([row, ...rest]) => [...rest, { ...row, n: 9 }], `${b},${plain},${changedA}`],
  [
    "spreads one and adds another",
    ([row, ...rest]) => [{}, { ...row, n: 9 }, ...rest],
    `{},${changedA},${b},${plain}`,
  ],
  ["copies all elements and removes some", (list) => copyAll(list).slice(1, 2), b],
  ["copies all elements and reverses them", (list) => copyAll(list).toReversed(), `${plain},${b},${a}`],
  [
    "removes one and changes the others in place",
    (list) => list.slice(0, 2).map((row) => Object.assign(row, { n: 9 })),
    `${changedA},{"id":2,"n":9,"extra":"b"}`,
  ],
])("elements keep their dropped fields if a change %s", async (_, change, expected) => {
  expect(await updated(`{"list":[${a},${b},${plain}]}`, withList(change), stripping)).toBe(
    `{"list":[${expected}]}`,
  );
});

test.each<[string, string, (list: Row[]) => Row[]]>([
  ["changes two by spreads", `${a},${b}`, (list) => list.map((row) => ({ ...row, n: 9 }))],
  ["spreads one and removes another", `${a},${b}`, ([row]) => [{ ...row, n: 9 }]],
  ["spreads one and removes a neighbor", `${a},${plain}`, ([row]) => [{ ...row, n: 9 }]],
  ["spreads a neighbor and removes one", `${plain},${a}`, ([row]) => [{ ...row, n: 9 }]],
  ["moves a changed spread among copies", `${a},${b}`, (list) => changeFirst(list).toReversed()],
  ["makes a spread equal a copy", `${a},${b}`, (list) => list.map((row) => ({ ...row, id: 2, n: 2 }))],
  ["keeps a copy of one of two equal ones", `${a},{"id":1,"n":1}`, (list) => copyAll(list).slice(0, 1)],
])("an update of elements with dropped fields is refused if it %s", async (_, list, change) => {
  expect(await rejection(updated(`{"list":[${list}]}`, withList(change), stripping))).toThrow(
    "replaces or removes another",
  );
});

test("spreads may change several neighbors beside the copy of an element with dropped fields", async () => {
  const change = withList((list) => list.map((row) => (row.id === 1 ? { ...row } : { ...row, n: 9 })));
  expect(await updated(`{"list":[${a},${plain},{"id":4}]}`, change, stripping)).toBe(
    `{"list":[${a},{"id":3,"n":9},{"id":4,"n":9}]}`,
  );
});

test.each<[string, (members: Members) => unknown, string]>([
  [
    "two members",
    ({ one, other }) => ({ one: { ...one, n: 9 }, other: { ...other, n: 9 } }),
    `"one":${changedA},"other":{"id":2,"n":9,"extra":"b"}`,
  ],
  ["one member, and removes another", ({ one }) => ({ one: { ...one, n: 9 } }), `"one":${changedA}`],
  [
    "one to another name",
    ({ one, other }) => ({ moved: { ...one, n: 9 }, other }),
    `"other":${b},"moved":${changedA}`,
  ],
])("members keep their dropped fields if a change spreads %s", async (_, change, expected) => {
  expect(await updated(`{"one":${a},"other":${b}}`, withMembers(change), stripping)).toBe(`{${expected}}`);
});

test("a rebuilt element may hold the spreads of its members", async () => {
  const change = withList((list) =>
    (list as Members[]).map(({ one, other }) => ({ one: { ...one, n: 9 }, other: { ...other } }) as Row),
  );
  expect(await updated(`{"list":[{"one":${a},"other":${b}}]}`, change, stripping)).toBe(
    `{"list":[{"one":${changedA},"other":${b}}]}`,
  );
});

const promoting = withMembers(({ next }) => ({ owner: { ...next, n: 9 } }));

test("a spread that replaces an object without dropped fields keeps its own", async () => {
  expect(await updated(`{"owner":${plain},"next":${a}}`, promoting, stripping)).toBe(`{"owner":${changedA}}`);
});

test.each([
  ["dropped fields", `{"owner":${b},"next":${a}}`],
  ["digits that round alike", '{"owner":{"id":1234567890123456789},"next":{"id":1234567890123456788}}'],
])("a spread cannot replace another object if both have %s", async (_, stored) => {
  expect(await rejection(updated(stored, promoting, stripping))).toThrow("replaces or removes another");
});

test("equal elements may all be copied if they keep their indexes", async () => {
  const list = '{"n":1,"extra":"a"},{"n":1,"extra":"b"}';
  const change = withList((rows) => [...copyAll(rows), { n: 2 }]);
  expect(await updated(`{"list":[${list}]}`, change, stripping)).toBe(`{"list":[${list},{"n":2}]}`);
});

test("a changed spread without dropped fields may move among copies", async () => {
  const change = withList((list) => changeFirst(list).toReversed());
  expect(await updated(`{"list":[{"id":1,"n":1},${b}]}`, change, stripping)).toBe(
    `{"list":[${b},{"id":1,"n":9}]}`,
  );
});
