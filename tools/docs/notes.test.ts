import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { filesBelow } from "../check/source-files.ts";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

test("every note appears in its reference", () => {
  const notes = filesBelow(root, "tools/docs/notes");
  const isShown = (path: string): boolean =>
    read(`docs/reference/${basename(dirname(path))}.md`).includes(read(path));
  expect(notes).not.toBeEmpty();
  expect(notes.filter((path) => !isShown(path))).toEqual([]);
});

test("a note holds only one-line links: explanations belong on a guide page", () => {
  const isPointer = (paragraph: string): boolean => /^.*\]\([^)]+\).*$/u.test(paragraph);
  const paragraphs = filesBelow(root, "tools/docs/notes").flatMap((path) => read(path).trim().split("\n\n"));
  expect(paragraphs.filter((paragraph) => !isPointer(paragraph))).toEqual([]);
});
