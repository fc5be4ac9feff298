import { expect, test } from "bun:test";
import { escapeInline } from "../../lib/text/characters.ts";
import { renderTable, renderTabs } from "./columns.ts";

test("table columns are two spaces apart and the last is not padded", () => {
  expect(
    renderTable(
      [
        ["Node", "ID"],
        ["a-long-name", " x "],
        ["é", ""],
      ],
      String,
    ),
  ).toBe("Node         ID\na-long-name  x\né            ");
});

test("tabbed cells are as wide as the widest plus padding, at least the minimum", () => {
  const rows = [
    ["ID", "1"],
    ["Version", "2"],
  ];
  expect(renderTabs(rows, String, { padding: 6, widthMin: 0 })).toBe("ID           1\nVersion      2");
  expect(renderTabs([["a", "1"]], String, { padding: 1, widthMin: 8 })).toBe("a       1");
});

test("the last cell of a row does not widen its column", () => {
  expect(renderTabs([["a", "b", "c"], ["a very long last cell"]], String, { padding: 1, widthMin: 0 })).toBe(
    "a b c\na very long last cell",
  );
});

test("a row without a column separates its widths, also in a table of 200,000 rows", () => {
  const block = (name: string): string[][] => Array.from({ length: 100_000 }, () => [name, "1"]);
  const rows = [...block("a"), ["long", "2"], [""], ...block("b")];
  const lines = renderTabs(rows, String, { padding: 1, widthMin: 0 }).split("\n");
  expect([...new Set(lines)]).toEqual(["a    1", "long 2", "", "b 1"]);
});

test("cells are escaped before they are measured", () => {
  const rows = [
    ["a\nb", "1"],
    ["c", "2"],
  ];
  expect(renderTable(rows, escapeInline)).toBe("a\\nb  1\nc     2");
  expect(renderTabs(rows, escapeInline, { padding: 2, widthMin: 0 })).toBe("a\\nb  1\nc     2");
});
