import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { layOut, nextInDirection, type Edge } from "./layout.ts";

const edgesOf = (text: string): Edge[] => text.split(" ").map(([from = "", to = ""]) => ({ from, to }));

function picture(ids: string, edges: string): readonly string[] {
  const { cells, columnCount, rowCount } = layOut(ids.split(""), edgesOf(edges));
  const grid = Array.from({ length: rowCount }, () => Array.from({ length: columnCount }, () => "."));
  for (const [id, { column, row }] of cells) grid[row]?.splice(column, 1, id);
  return grid.map((row) => row.join(""));
}

test("calls run left to right without crossing, and unconnected nodes stand below", () => {
  expect(picture("abcdefz", "ad bc de cf")).toEqual(["ade", "bcf", "...", "z.."]);
});

test("a cycle is broken at its far end", () => {
  expect(picture("abcz", "za ab bc ca")).toEqual(["zabc"]);
});

test("a caller stands next to its target", () => {
  expect(layOut(["a", "b", "c", "d", "x"], edgesOf("ab bc cd xd")).cells.get("x")?.column).toBe(2);
});

test("200 callers of one service wrap into columns that fit a screen", () => {
  const ids = Array.from({ length: 200 }, (_, at) => `s${at}`);
  const { columnCount, rowCount } = layOut(
    [...ids, "db"],
    ids.map((from) => ({ from, to: "db" })),
  );
  expect([columnCount, rowCount]).toEqual([9, 27]);
});

test("a mesh full of cycles is not stretched into a line", () => {
  const ids = Array.from({ length: 25 }, (_, at) => `s${at}`);
  const edges = ids.flatMap((from, at) => [1, 2].map((step) => ({ from, to: `s${(2 * at + step) % 25}` })));
  expect(layOut(ids, edges).columnCount).toBeLessThanOrEqual(8);
});

test("any graph gets distinct cells within the grid, whatever the order of the input", async () => {
  const id = fc.nat(60).map(String);
  await fc.assert(
    fc.property(
      fc.uniqueArray(id, { size: "medium" }),
      fc.array(fc.record({ from: id, to: id }), { size: "medium" }),
      (ids, edges) => {
        const { cells, columnCount, rowCount } = layOut(ids, edges);
        const positions = [...cells.values()];
        expect(new Set(positions.map(({ column, row }) => `${column} ${row}`)).size).toBe(ids.length);
        expect(
          positions.filter(
            ({ column, row }) => column < 0 || row < 0 || column >= columnCount || row >= rowCount,
          ),
        ).toEqual([]);
        const drawn = edges.filter(({ from, to }) => from !== to && cells.has(from));
        expect(drawn.filter(({ from, to }) => cells.get(from)?.column === cells.get(to)?.column)).toEqual([]);
        expect([...layOut(ids.toReversed(), edges.toReversed()).cells]).toEqual([...cells]);
      },
    ),
    { numRuns: 40 },
  );
});

test("arrow keys lead to the nearest node in their direction", () => {
  const layout = layOut(["a", "b", "c", "d"], edgesOf("ad bc"));
  const steps = [
    [1, 0],
    [0, 1],
    [-1, 0],
    [0, -1],
  ] as const;
  expect(steps.map(([column, row]) => nextInDirection(layout, "a", { column, row }))).toEqual([
    "d",
    "b",
    undefined,
    undefined,
  ]);
});
