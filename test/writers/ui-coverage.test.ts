import { expect, test } from "bun:test";
import { loadRows, loadWriterNames, subjects } from "./ui/table.ts";

const allRows = (await Promise.all(subjects.map(loadRows))).flat();

test("every writer of the UI has a row, and every row a writer", async () => {
  const covered = new Set(allRows.map(({ writer }) => writer));

  expect([...covered].toSorted()).toEqual((await loadWriterNames()).toSorted());
});

test("every row of a stored object meets a concurrent write", () => {
  const rows = allRows.filter(({ writer }) => /\.(?:update|delete)$/u.test(writer));
  const raced = new Set(rows.filter(({ races }) => races.length > 0).map(({ writer }) => writer));

  expect(rows.map(({ writer }) => writer).filter((writer) => !raced.has(writer))).toEqual([]);
});
