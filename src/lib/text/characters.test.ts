import { expect, test } from "bun:test";
import { cutText, stringifyLine } from "./characters.ts";

test("a cut keeps whole characters", () => {
  expect([0, 1, 2, 3, 4, 5].map((length) => cutText("a😀b", length))).toEqual([
    "",
    "a",
    "a",
    "a😀",
    "a😀b",
    "a😀b",
  ]);
});

test.each([
  ["plain", "plain"],
  ["é😀", "é😀"],
  ["\ud83d|\ude00", "\ufffd|\ufffd"],
  ["\\\ud83d", "\\\\\ufffd"],
  [String.raw`\ud83d`, String.raw`\\ud83d`],
  ["\n\u001b\u007f\u0085\u2028\u2029\u202e", String.raw`\n\u001b\u007f\u0085\u2028\u2029\u202e`],
])("a line has %j as %j", (text, written) => {
  const line = stringifyLine({ [text]: text });
  expect(line).toBe(`{"${written}":"${written}"}`);
  expect(JSON.parse(line)).toEqual({ [text.toWellFormed()]: text.toWellFormed() });
});
