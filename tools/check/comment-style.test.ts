import { expect, test } from "bun:test";
import { commentStyleProblems } from "./comment-style.ts";

const problemsOf = (plainCount: number, last: string): readonly string[] =>
  commentStyleProblems(new Map([["src/a.ts", "// Returns the index.\n".repeat(plainCount) + last]]));

test("one comment line in 200 may begin with a question word", () => {
  expect(problemsOf(199, "/** What is kept. */")).toEqual([]);
});

test.each(["/** What is kept. */", " * Whoever asks.", "  // How long."])(
  "%s is reported above that share",
  (line) => {
    expect(problemsOf(198, line)).toEqual([
      "src/a.ts:199: begin the comment with a verb or the technical name",
    ]);
  },
);

test("longer words and code do not count", () => {
  expect(problemsOf(1, "// Whole numbers.\nconst How = 1;")).toEqual([]);
});
