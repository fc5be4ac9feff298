/** Checks that the manual's links resolve and that the files it names exist. */
import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { codeFolders, filesBelow } from "../../tools/check/source-files.ts";
import { deadLinks, isDeadLink } from "../support/markdown-links.ts";
import { blocksOf, inlineCodeOf, proseOf } from "../support/manual/steps.ts";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

/** The project's own pages. Protocol pages are imported unchanged. */
const pages = [
  "README.md",
  "SECURITY.md",
  "ARCHITECTURE.md",
  "CONTRIBUTING.md",
  "CHANGELOG.md",
  "bench/README.md",
].concat(filesBelow(root, "docs").filter((path) => path.endsWith(".md") && !path.includes("/protocol/")));
/** The English manual without its index. */
const manual = pages.filter((path) => /^docs\/(?!zh\/|internals\/).+\//u.test(path));
const translations = filesBelow(root, "docs/zh");
const originalOf = (page: string): string => page.replace("/zh/", "/");
/** Source files and their directories. */
const locations = new Set(
  codeFolders.flatMap((folder) => filesBelow(root, folder)).flatMap((file) => [file, posix.dirname(file)]),
);

/** Reports whether a pattern such as `raft/node/*.ts` or `server/{a,b}.ts` matches the end of a repository path. */
function isKnown(name: string): boolean {
  if (existsSync(join(root, name))) return true;
  const pattern = RegExp.escape(name)
    .replaceAll(String.raw`\*`, "[^/]*")
    .replace(/\\\{(.*?)\\\}/gu, (_, names: string) => `(${names.replaceAll(String.raw`\x2c`, "|")})`);
  const full = new RegExp(`(^|/)${pattern}$`, "u");
  return [...locations].some((location) => full.test(location));
}

test.each(pages)("%s links to pages and headings that exist", (page) => {
  expect(deadLinks(root, page)).toEqual([]);
});

test.each(pages)("%s names files that exist", (page) => {
  const quoted = Array.from(read(page).matchAll(/`([^`\n]+)`/gu), ([, text = ""]) =>
    text.split(/\s+/u),
  ).flat();
  const names = quoted.filter(
    (word) => word.endsWith(".ts") || /^(src|sim|tools|bench|test)\/[\w./*{},-]+$/u.test(word),
  );
  expect(names.filter((name) => !isKnown(name))).toEqual([]);
});

/** Reports whether a file has a test with this title. Titles may be template literals. */
function hasTest(path: string, name: string): boolean {
  const calls = read(path).matchAll(/\(\s*(?:"((?:[^"\\\n]|\\.)+)"|`([^`\n]+)`),/gu);
  return Array.from(calls).some(([, plain, made = ""]) => {
    const parts = (plain ?? made).split(/%s|\$\w+|\$\{.*?\}/u);
    return new RegExp(`^${parts.map((part) => RegExp.escape(part)).join(".+")}$`, "u").test(name);
  });
}

test("each guarantee has tests, and they exist", () => {
  const guarantees = Array.from(
    read("docs/reference/guarantees.md").matchAll(/^- (.+)$/gmu),
    ([, text = ""]) => text.replaceAll(/\[(.*?)\]\(.*?\)/gu, "$1"),
  );
  const rows = Array.from(
    read("docs/internals/guarantees.md").matchAll(/^\| (.+) \| `([^`]+)` \| (.+) \|$/gmu),
    ([, start = "", path = "", name = ""]) => ({ start, path, name }),
  );
  expect(guarantees.length).toBeGreaterThan(15);
  expect(guarantees.filter((text) => !rows.some(({ start }) => text.startsWith(start)))).toEqual([]);
  expect(rows.filter(({ start }) => !guarantees.some((text) => text.startsWith(start)))).toEqual([]);
  expect(rows.filter(({ path, name }) => !hasTest(path, name))).toEqual([]);
  expect(hasTest("test/docs/docs.test.ts", "each guarantee has tests, and they are gone")).toBe(false);
});

test.each(translations.filter((path) => !path.endsWith("/README.md")))(
  "%s has the sections and commands of the English page",
  (page) => {
    const outline = (path: string): unknown => ({
      sections: [...read(path).matchAll(/^#+ /gmu)].map(([hashes]) => hashes),
      blocks: blocksOf(read(path)).map(({ language, text }) => ({ language, text })),
    });
    expect(outline(page)).toEqual(outline(originalOf(page)));
  },
);

/** Returns what a translation keeps of each section. */
function sectionsOf(page: string): readonly unknown[] {
  const sections = proseOf(read(page)).split(/^#+ /mu).slice(1);
  return sections.map((text) => ({
    paragraphs: text.trim().split(/\n\s*\n/u).length,
    listItems: text.match(/^ *(?:-|\d+\.) /gmu)?.length ?? 0,
    tableRows: text.match(/^ *\|/gmu)?.length ?? 0,
    code: [...new Set(inlineCodeOf(text))].toSorted(),
  }));
}

test.each(translations)("%s has the paragraphs and inline code of the English page", (page) => {
  expect(sectionsOf(page)).toEqual(sectionsOf(originalOf(page)));
});

/** Returns the pages that a page links to. */
function linkedPages(page: string): readonly string[] {
  const links = read(page).matchAll(/\]\(([\w./-]+\.md)[#)]/gu);
  return Array.from(links, ([, link = ""]) => posix.join(posix.dirname(page), link));
}

test.each(translations)("%s links to the same guide pages as the English page", (page) => {
  const guidePages = (path: string): ReadonlySet<string> =>
    new Set(
      linkedPages(path)
        .map(originalOf)
        .filter((one) => manual.includes(one)),
    );
  expect(guidePages(page)).toEqual(guidePages(originalOf(page)));
});

test.each(translations)("%s links to translations where they exist", (page) => {
  const originals = translations.map(originalOf);
  expect(linkedPages(page).filter((one) => manual.includes(one) && originals.includes(one))).toEqual([]);
});

/** Returns the versions in the names of release files and images, and in the README's note on maturity. */
function versionsIn(text: string): readonly string[] {
  const named = /(?:\bproconsul[a-z-]*[_:-]|\bimage\.tag=|is young\*\* \()(\d+\.\d+\.\d+(?:-rc\.\d+)?)/gu;
  return Array.from(text.matchAll(named), ([, version = ""]) => version);
}

test.each([
  ["proconsul-1.0.0-rc.2.tgz", "1.0.0-rc.2"],
  ["proconsul-native_1.0.0_amd64.deb", "1.0.0"],
  ["proconsul-1.0.0-1.x86_64.rpm", "1.0.0"],
  ["example.com/proconsul:1.0.0-rc.2-native-full", "1.0.0-rc.2"],
  ["--set image.tag=1.0.0-native-full", "1.0.0"],
])("%s names the version %s", (text, version) => {
  expect(versionsIn(text)).toEqual([version]);
});

const { version: ownVersion } = JSON.parse(read("package.json")) as { version: string };

test("the manual and the README name the files and images of this version", () => {
  expect(versionsIn(read("README.md"))).toEqual([ownVersion]);
  expect(new Set([...manual, ...translations].flatMap((page) => versionsIn(read(page))))).toEqual(
    new Set([ownVersion]),
  );
});

test("the index lists every page of the manual", () => {
  const listed = Array.from(
    read("docs/README.md").matchAll(/\]\(([a-z-]+\/[a-z-]+\.md)\)/gu),
    ([, path]) => `docs/${path}`,
  );
  // A page that has only pointers stays for the links of released programs.
  const hasContent = (page: string): boolean => /^(?!#|See \[|$)/mu.test(read(page));
  expect(new Set(listed)).toEqual(new Set(manual.filter(hasContent)));
});

/** Returns the pages that a source names, with their anchors. A path may omit `docs/` or `docs/internals/`. */
function pagesNamedIn(text: string): readonly string[] {
  const sections = "start|build|mesh|operate|secure|from-consul|reference|internals|zh|protocol";
  const start = String.raw`(?<!tools/)\bdocs/|(?<![\w/.-])(?:\.\./)*(?=(?:${sections})/)`;
  const paths = text.matchAll(new RegExp(String.raw`(?:${start})([\w/-]+\.md\b(?:#[\w-]+)?)`, "gu"));
  return Array.from(paths, ([, path = ""]) => `docs/${path.replace(/^protocol\//u, "internals/protocol/")}`);
}

test.each([
  ["// See docs/internals/rpc.md#retries.", ["docs/internals/rpc.md#retries"]],
  ['new URL("../../docs/README.md")', ["docs/README.md"]],
  ["[a](../build/kv.md) and `operate/disks.md`", ["docs/build/kv.md", "docs/operate/disks.md"]],
  ["Source: protocol/raft.md §5.", ["docs/internals/protocol/raft.md"]],
  ["tools/docs/notes/a.md, bun-types/docs/a.mdx, dist/build/a.md", []],
])("%j names the pages %j", (text, named) => {
  expect(pagesNamedIn(text)).toEqual(named);
});

test("comments, messages and tools name only pages and headings that exist", () => {
  // A page of StatsD's repository, and the made-up pages of two tests.
  const foreign = new Set(["docs/metric_types.md", "docs/a.md", "docs/kv.md#keys"]);
  const sources = ["src", "test", "tools", "sim", "bench", "deploy"]
    .flatMap((folder) => filesBelow(root, folder))
    .filter((path) => join(root, path) !== import.meta.filename);
  const named = sources.flatMap((source) => pagesNamedIn(read(source)).map((link) => ({ source, link })));
  const dead = named.filter(
    ({ link }) => !foreign.has(link) && isDeadLink({ folder: root, page: "README.md" }, link),
  );
  expect(named.length).toBeGreaterThan(100);
  expect(dead.map(({ source, link }) => `${source}: ${link}`)).toEqual([]);
});

test("the checks detect missing files and dead links", () => {
  expect(pages.length).toBeGreaterThan(20);
  expect(isKnown("dns/settings.ts")).toBe(true);
  expect(isKnown("dns/{settings,soa}.ts")).toBe(true);
  expect(isKnown("src/config/keys/keys-*.ts")).toBe(true);
  expect(isKnown("dns/gone.ts")).toBe(false);
  const isDead = (link: string): boolean => isDeadLink({ folder: root, page: "README.md" }, link);
  expect(["docs/build/dns.md#settings", "docs/build/dns.md#gone", "docs/gone.md"].map(isDead)).toEqual([
    false,
    true,
    true,
  ]);
});

test("no release in the changelog repeats a heading", () => {
  for (const release of read("CHANGELOG.md").split("\n## ")) {
    const headings = release.split("\n").filter((line) => line.startsWith("### "));
    expect(headings).toEqual([...new Set(headings)]);
  }
});

/** Returns what would mislead a stranger who reads the version's section as the notes of its release. */
function faultsOfNotes(changelog: string, version: string): readonly string[] {
  const sections = changelog.split(/^## /mu).slice(1);
  const notes = sections.find((one) => one.startsWith(`${version} - `)) ?? "";
  const hasIntroduction = (section: string): boolean => /^.+\n\nProconsul is /u.test(section);
  const faults = {
    "no introduction": !hasIntroduction(notes),
    "a second introduction": sections.some((one) => one !== notes && hasIntroduction(one)),
    "called a candidate":
      !version.includes("-") && /\bthis\s+(is\s+a\s+)?(release\s+)?candidate/iu.test(notes),
  };
  return Object.entries(faults).flatMap(([name, isFound]) => (isFound ? [name] : []));
}

test.each([
  ["Proconsul is new. It equals the last release candidate.", "This release candidate is old.", []],
  ["Nothing has changed.", "Old.", ["no introduction"]],
  ["Proconsul is new.", "Proconsul is old.", ["a second introduction"]],
  ["Proconsul is new, and this is a release\n  candidate.", "Old.", ["called a candidate"]],
  ["Proconsul is new. This release candidate keeps the format.", "Old.", ["called a candidate"]],
])("the notes %j after %j have the faults %j", (notes, earlier, faults) => {
  const changelog = `## 1.0.0 - 2027-02-01\n\n${notes}\n\n## 1.0.0-rc.1 - 2027-01-01\n\n${earlier}\n`;
  expect(faultsOfNotes(changelog, "1.0.0")).toEqual(faults);
});

test("only this version's notes introduce Proconsul, and only a prerelease calls itself a candidate", () => {
  const changelog = read("CHANGELOG.md").replace("## Unreleased", `## ${ownVersion} - `);
  expect(faultsOfNotes(changelog, ownVersion)).toEqual([]);
});

test("the changelog has at most 25 kB: remove the oldest release, as CONTRIBUTING.md says", () => {
  expect(Buffer.byteLength(read("CHANGELOG.md"))).toBeLessThanOrEqual(25_000);
});
