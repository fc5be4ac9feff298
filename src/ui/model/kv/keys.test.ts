import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { foldBase64, parseHex, renderHex, renderHexTable } from "../bytes.ts";
import { formatJson } from "./format-json.ts";
import { markHits, searchWords } from "./marks.ts";
import { foldersTo, labelOf, nameOf, parentOf, typedPath } from "./paths.ts";
import { treeRows, type FolderRows } from "./tree.ts";

test.each([
  { path: "a/b/c", parent: "a/b/", name: "c", folders: ["a/", "a/b/"] },
  { path: "a/b/", parent: "a/", name: "b/", folders: ["a/"] },
  { path: "a", parent: "", name: "a", folders: [] },
  { path: "", parent: "", name: "", folders: [] },
  { path: "a//b", parent: "a//", name: "b", folders: ["a/", "a//"] },
])("$path is in $parent", ({ path, ...expected }) => {
  expect({ parent: parentOf(path), name: nameOf(path), folders: foldersTo(path) }).toEqual(expected);
});

test("spaces around a name are visible", () => {
  expect(["a/ b c  ", "a /", " a/b"].map(labelOf)).toEqual(["␣b c␣␣", "a␣/", "b"]);
});

test("a typed path is trimmed of whitespace and leading slashes", () => {
  expect(typedPath(" /app/a b/ ")).toBe("app/a b/");
});

test("the tree lists the children of open folders, and placeholders for unloaded rows", () => {
  const folder = (paths: readonly string[] | undefined, total = 0): FolderRows => ({
    paths,
    total,
    hasMore: total > 0,
  });
  const rows = treeRows(
    new Map([
      ["", folder(["a/", "b", "c/", "d/"])],
      ["a/", folder(["a/", "a/x"], 7)],
      ["d/", folder(undefined)],
      ["closed/below/", folder(["never seen"])],
    ]),
  );
  expect(rows.map(({ kind, path, name, depth }) => [depth, kind, path, name])).toEqual([
    [0, "folder", "a/", "a/"],
    [1, "key", "a/", ""],
    [1, "key", "a/x", "x"],
    [1, "more", "a/", ""],
    [0, "key", "b", "b"],
    [0, "folder", "c/", "c/"],
    [0, "folder", "d/", "d/"],
    [1, "waiting", "d/", ""],
  ]);
  expect(rows[3]?.restCount).toBe(5);
});

test("hex round-trips to the same bytes", async () => {
  await fc.assert(fc.property(fc.uint8Array(), (bytes) => expect(parseHex(renderHex(bytes))).toEqual(bytes)));
  expect(parseHex("0")).toBeUndefined();
  expect(parseHex("0g")).toBeUndefined();
  expect(renderHexTable(Uint8Array.of(0x41, 0, 0xff))).toBe(`00000000  41 00 ff${" ".repeat(39)}  A..`);
  expect(foldBase64("a".repeat(80))).toBe(`${"a".repeat(76)}\naaaa`);
});

test("formatting JSON changes only whitespace", async () => {
  expect(formatJson('{"b":[1.0,{}],"b":9007199254740993 , "a\\"[":[ ]}\n')).toBe(
    '{\n  "b": [\n    1.0,\n    {}\n  ],\n  "b": 9007199254740993,\n  "a\\"[": []\n}\n',
  );
  expect(formatJson("{")).toBeUndefined();
  await fc.assert(
    fc.property(fc.json(), (text) => {
      const formatted = formatJson(text) ?? "";
      expect(formatted).toBe(JSON.stringify(JSON.parse(text), null, 2));
    }),
  );
});

test("matches are highlighted case-insensitively, and adjacent ones are merged", () => {
  const shown = (text: string, typed: string): string =>
    markHits(text, searchWords(typed))
      .map((part) => (part.isHit ? `[${part.text}]` : part.text))
      .join("");
  expect(shown("app/DB/port", " db  port ")).toBe("app/[DB]/[port]");
  expect(shown("aaab", "aa ab")).toBe("[aaab]");
  expect(shown("none", "x")).toBe("none");
  expect(shown("İx", "x")).toBe("İx");
});

test("formatting leaves deeply nested JSON on one line", () => {
  const nested = (depth: number): string => `${"[".repeat(depth)}1,2${"]".repeat(depth)}`;
  expect(formatJson(nested(32))).toBe(JSON.stringify(JSON.parse(nested(32)), null, 2));
  expect(formatJson(nested(1_032))?.split("\n")[32]).toBe("  ".repeat(32) + nested(1_000));
});
