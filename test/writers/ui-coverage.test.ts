import { expect, test } from "bun:test";
import { loadRows, loadWriterNames } from "./ui/table.ts";

test("every writer of the UI has a row, and every row a writer", async () => {
  const covered = new Set((await loadRows()).map(({ writer }) => writer));

  expect([...covered].toSorted()).toEqual((await loadWriterNames()).toSorted());
});

test("every row of a stored object meets a concurrent write", async () => {
  const rows = (await loadRows()).filter(({ writer }) => /\.(?:update|delete)$/u.test(writer));
  const raced = new Set(rows.filter(({ races }) => races.length > 0).map(({ writer }) => writer));

  expect(rows.map(({ writer }) => writer).filter((writer) => !raced.has(writer))).toEqual([]);
});
