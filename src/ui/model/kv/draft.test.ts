import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import {
  toEditorContent,
  encodeEditorContent,
  parseFlags,
  rewrite,
  editStateOf,
  type Content,
} from "./draft.ts";
import { compareTexts, mergeTexts } from "./merge.ts";

const content = (text: string, flags = 0n): Content => ({ value: new TextEncoder().encode(text), flags });

describe("edit state of a key", () => {
  const [a, b, c] = ["a", "b", "c"].map((text) => content(text));
  test.each([
    { name: "nobody", base: a, mine: a, now: a, expected: "saved" },
    { name: "I", base: a, mine: b, now: a, expected: "mine" },
    { name: "I, and it is saved", base: a, mine: b, now: b, expected: "saved" },
    { name: "somebody else", base: a, mine: a, now: b, expected: "theirs" },
    { name: "both", base: a, mine: b, now: c, expected: "both" },
    { name: "somebody who deleted it", base: a, mine: a, now: undefined, expected: "theirs" },
    { name: "I, and somebody deleted it", base: a, mine: b, now: undefined, expected: "both" },
    { name: "I, a new key", base: undefined, mine: a, now: undefined, expected: "mine" },
    { name: "both, with a new key", base: undefined, mine: a, now: b, expected: "both" },
    { name: "I, the flags alone", base: a, mine: content("a", 1n), now: a, expected: "mine" },
  ] as const)("$name", ({ base, mine, now, expected }) => {
    expect(editStateOf({ base, mine: mine ?? content(""), now })).toBe(expected);
  });
});

test("any value round-trips through the editor in every format", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (value) => {
      const begun = toEditorContent(value);
      expect(encodeEditorContent(begun)).toEqual(value);
      for (const form of ["hex", "base64", "text"] as const) {
        const written = rewrite(begun, form);
        if (form !== "text") expect(written).toBeDefined();
        if (written !== undefined) expect(encodeEditorContent(written)).toEqual(value);
      }
    }),
  );
  expect(encodeEditorContent({ ...toEditorContent(Uint8Array.of(0)), text: "0" })).toBeUndefined();
});

test.each([
  ["", 0n],
  [" 42 ", 42n],
  ["0xFF", 255n],
  ["18446744073709551615", 2n ** 64n - 1n],
  ["18446744073709551616", undefined],
  ["-1", undefined],
  ["1.5", undefined],
])("flags %j are %p", (text, expected) => {
  expect(parseFlags(text)).toBe(expected);
});

describe("three-way merge", () => {
  const names = { mine: "mine", theirs: "theirs" };
  const merge = (base: string, mine: string, theirs: string): string => {
    const [one = "", two = "", three = ""] = [base, mine, theirs].map((text) => [...text].join("\n"));
    return mergeTexts({ base: one, mine: two, theirs: three }, names).text.replaceAll("\n", " ");
  };

  test("keeps non-overlapping edits from both sides", () => {
    expect(merge("abcdef", "Xbcdef", "abcdeY")).toBe("X b c d e Y");
    expect(merge("abcdef", "abxcdef", "abcdf")).toBe("a b x c d f");
    expect(merge("abc", "abc", "ac")).toBe("a c");
  });

  test("applies an identical edit once", () => {
    expect(merge("abc", "aXc", "aXc")).toBe("a X c");
  });

  test("wraps conflicting edits in conflict markers", () => {
    expect(merge("abc", "aXc", "aYc")).toBe("a <<<<<<< mine X ======= Y >>>>>>> theirs c");
  });

  test("takes a one-sided edit unchanged", async () => {
    const lines = fc.array(fc.constantFrom("a", "b", "c"), { maxLength: 12 }).map((all) => all.join("\n"));
    await fc.assert(
      fc.property(lines, lines, (base, other) => {
        expect(mergeTexts({ base, mine: other, theirs: base }, names)).toEqual({
          text: other,
          conflictCount: 0,
        });
        expect(mergeTexts({ base, mine: base, theirs: other }, names)).toEqual({
          text: other,
          conflictCount: 0,
        });
        expect(mergeTexts({ base, mine: other, theirs: other }, names).text).toBe(other);
      }),
    );
  });
});

test("a side-by-side diff collapses distant unchanged lines", () => {
  const lines = Array.from({ length: 20 }, (_, at) => `line ${at}`);
  const rows = compareTexts(lines.join("\n"), lines.with(10, "new").toSpliced(11, 0, "more").join("\n"));
  expect(rows.map((row) => (row.kind === "gap" ? row.count : `${row.left} | ${row.right}`))).toEqual([
    7,
    "line 7 | line 7",
    "line 8 | line 8",
    "line 9 | line 9",
    "line 10 | new",
    "undefined | more",
    "line 11 | line 11",
    "line 12 | line 12",
    "line 13 | line 13",
    6,
  ]);
});
