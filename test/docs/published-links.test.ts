/**
 * Keeps links from outside the repository working.
 *
 * Installed programs and copied deploy files link to the manual. `published-links.txt` lists the targets of all
 * releases. Only these keep a heading with a one-line pointer when their section moves.
 */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { filesBelow, isTestFile } from "../../tools/check/source-files.ts";
import { isDeadLink } from "../support/markdown-links.ts";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const published = read("test/docs/published-links.txt").trimEnd().split("\n");

/** Returns links to the manual, except its internals. Markdown links in sources are relative to `docs/reference`. */
function manualLinksIn(text: string): readonly string[] {
  const relative = Array.from(text.matchAll(/\]\(([\w./-]+\.md(?:#[\w-]+)?)\)/gu), ([, link = ""]) =>
    posix.join("docs/reference", link),
  );
  const absolute = text.match(/(?<![\w/])docs\/[\w-]+\/[\w/-]+\.md(?:#[\w-]+)?/gu) ?? [];
  return [...relative, ...absolute].filter((link) => !link.startsWith("docs/internals/"));
}

test("every published link leads to a page and a heading", () => {
  expect(published.filter((link) => isDeadLink({ folder: root, page: "README.md" }, link))).toEqual([]);
});

test("every link of the program and the deploy files is in published-links.txt", () => {
  const sources = filesBelow(root, "src").filter((path) => /\.tsx?$/u.test(path) && !isTestFile(path));
  const links = new Set(
    [...sources, ...filesBelow(root, "deploy")].flatMap((path) => manualLinksIn(read(path))),
  );
  expect(links.size).toBeGreaterThan(30);
  expect([...links].filter((link) => !published.includes(link))).toEqual([]);
});

test("links are found in descriptions and in plain text", () => {
  const text = "[a](../build/kv.md#search), [b](filters.md), docs/secure/acl.md. See docs/internals/raft.md.";
  expect(manualLinksIn(text)).toEqual([
    "docs/build/kv.md#search",
    "docs/reference/filters.md",
    "docs/secure/acl.md",
  ]);
});

test("a heading only redirects if a release links to it", () => {
  const pages = filesBelow(root, "docs").filter((path) => path.endsWith(".md"));
  const redirects = pages.flatMap((page) =>
    Array.from(
      read(page).matchAll(/\n(#+) (.+)\n\nSee \[[^\]]+\]\([^)]+\)\.(?=\n\n(?!\1#)#|\n$)/gu),
      ([, , title = ""]) => `${page}#${title.toLowerCase().replaceAll(" ", "-")}`,
    ),
  );
  expect(redirects).not.toBeEmpty();
  expect(redirects.filter((link) => !published.includes(link))).toEqual([]);
});
