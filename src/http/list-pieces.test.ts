import { expect, test } from "bun:test";
import fc from "fast-check";
import { Retention } from "../lib/retention/retention.ts";
import { ListPieces } from "./list-pieces.ts";

type Row = { readonly n: number };

const rowsOf = (length: number): Row[] => Array.from({ length }, (_, n) => ({ n }));

/** Returns a function that checks a list's JSON, and counts the rows that were rendered for it. */
function renderer(listBytesMax: number): (rows: readonly Row[]) => Promise<number> {
  let count = 0;
  const json = (row: Row): string => {
    count += 1;
    return JSON.stringify(row);
  };
  const pieces = new ListPieces(new Retention(), { rowsMax: 8, rowsMin: 2, listBytesMax });
  return async (rows) => {
    count = 0;
    let text = "";
    for await (const part of pieces.render(rows, json)) text += Buffer.from(part).toString();
    expect(text).toBe(JSON.stringify(rows));
    return count;
  };
}

test("a change renders only the piece that it falls into", async () => {
  const render = renderer(1e6);
  const rows = rowsOf(80);
  expect(await render(rows)).toBe(80);
  expect(await render([...rows])).toBe(0);
  expect(await render(rows.with(20, { n: -1 }))).toBe(8);
  expect(await render(rows.toSpliced(20, 0, { n: -1 }))).toBe(9);
  expect(await render(rows.toSpliced(16, 1))).toBe(7);
});

test("a list beyond the memory limit reuses its beginning", async () => {
  // A row takes 10 bytes, so the limit holds five pieces.
  const render = renderer(400);
  const rows = rowsOf(200).slice(100);
  expect([await render(rows), await render(rows), await render(rows)]).toEqual([100, 60, 60]);
});

test("the JSON is right after any changes", async () => {
  const change = fc.record({ at: fc.nat(40), removed: fc.nat(3), added: fc.nat(3) });
  const property = fc.asyncProperty(fc.nat(40), fc.array(change), async (length, changes) => {
    const render = renderer(1_000);
    let rows = rowsOf(length);
    for (const { at, removed, added } of changes) {
      rows = rows.toSpliced(at, removed, ...rowsOf(added));
      await render(rows);
    }
  });
  await fc.assert(property, { numRuns: 50 });
});
