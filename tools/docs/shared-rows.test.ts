import { expect, test } from "bun:test";
import { shareRows, type Table } from "./shared-rows.ts";

/** Returns a table with one row for each letter. */
function tableOf(title: string, letters: string, description = "Text."): Table {
  return {
    title,
    link: `[${title}]`,
    rows: letters.split("").map((name) => ({ name, cells: [description] })),
  };
}

test("the table with the longer title names the shared rows, and prints the others", () => {
  const tables = shareRows([tableOf("TokenStub", "abcdex"), tableOf("Token", "abcdef")]);
  expect(tables).toEqual([
    { ...tableOf("TokenStub", "x"), reference: "as in [Token]: a, b, c, d, e" },
    tableOf("Token", "abcdef"),
  ]);
});

test.each([
  { reason: "only four are shared", second: tableOf("B", "abcd") },
  { reason: "less than half are shared", second: tableOf("B", "abcdeuvwxyz") },
  { reason: "their descriptions differ", second: tableOf("B", "abcde", "Other text.") },
])("a table prints all its rows if $reason", ({ second }) => {
  const tables = shareRows([tableOf("A", "abcde"), second]);
  expect(tables[1]).toEqual(second);
});

test("a link leads to the table that prints the rows, never to another link", () => {
  const tables = shareRows([tableOf("A", "abcde"), tableOf("B", "abcdef"), tableOf("C", "abcdef")]);
  expect(tables[2]?.reference).toBe("as in [A]: a, b, c, d, e");
});
