import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { allowAll } from "../acl/authorizer.ts";
import { completeWork } from "../lib/async/sliced-work.ts";
import { Retention } from "../lib/retention/retention.ts";
import { CheckedLists } from "./checked-lists.ts";

const isOdd = (row: number) => row % 2 === 1;

function tokenOf(lists: CheckedLists, key: string, mayRead = isOdd) {
  const authorizer = { ...allowAll };
  return (all: readonly number[]) => {
    const checked: number[] = [];
    const isReadable = (row: number) => checked.push(row) > 0 && mayRead(row);
    const rows = completeWork(lists.check(all, { list: { key, keyOf: String }, authorizer, isReadable }));
    return { rows, checked };
  };
}

test("each version gives the readable rows, and only its new rows are checked", async () => {
  const version = fc.uniqueArray(fc.nat(15)).map((rows) => rows.toSorted((a, b) => a - b));
  await fc.assert(
    fc.property(fc.array(version), (versions) => {
      const read = tokenOf(new CheckedLists(new Retention()), "a");
      for (const [at, all] of versions.entries()) {
        const { rows, checked } = read(all);
        expect(rows).toEqual(all.filter(isOdd));
        expect(rows === all).toBe(all.every(isOdd));
        expect([...new Set(checked)]).toEqual(all.filter((row) => versions[at - 1]?.includes(row) !== true));
      }
    }),
  );
});

test("new permissions check all rows again", () => {
  const [lists, all] = [new CheckedLists(new Retention()), [1, 2, 3]];
  tokenOf(lists, "a", () => true)(all);
  expect(tokenOf(lists, "a")(all)).toEqual({ rows: [1, 3], checked: all });
});

test("tokens that hide the same rows share the result", () => {
  const [lists, all] = [new CheckedLists(new Retention()), [1, 2, 3]];
  expect(tokenOf(lists, "a")(all).rows).toBe(tokenOf(lists, "b")(all).rows);
  expect(tokenOf(lists, "c", (row) => row > 1)(all).rows).toEqual([2, 3]);
});

test("a verdict does not hold its token's rules", async () => {
  const [lists, all] = [new CheckedLists(new Retention()), [1, 2, 3]];
  const read = tokenOf(lists, "live");
  read(all);
  const authorizers = Array.from({ length: 50 }, (_, at) => {
    const authorizer = { ...allowAll };
    completeWork(lists.check(all, { list: { key: `${at}`, keyOf: String }, authorizer, isReadable: isOdd }));
    return new WeakRef(authorizer);
  });
  await Bun.sleep(0);
  Bun.gc(true);
  expect(authorizers.filter((one) => one.deref() !== undefined).length).toBeLessThan(25);
  expect(read(all).checked).toEqual([]);
});
