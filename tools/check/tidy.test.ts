import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkFolders, checkText, checkTree } from "./tidy.ts";

const lines = (count: number): string => "f(1);\n".repeat(count);

test("a check that saw no file fails", () => {
  const empty = mkdtempSync(join(tmpdir(), "tidy-"));
  try {
    expect(checkTree(empty).problems).toEqual(["src:1: no file seen: the check looks in the wrong place"]);
  } finally {
    rmSync(empty, { recursive: true });
  }
});

test.each([
  { what: "500 lines", path: "src/a.ts", text: lines(500) },
  { what: "blank lines and lone braces", path: "src/a.ts", text: `{\n\n${lines(500)}\n}\n` },
  { what: "a coined word outside a name", path: "src/a.ts", text: 'f("usual"); // as usual.\n' },
  { what: "a long test", path: "src/a.test.ts", text: lines(900) },
  { what: "a long table", path: "src/a.table.ts", text: lines(900) },
  { what: "a long struct file", path: "src/wire/structs/a.ts", text: lines(900) },
  { what: "a long document", path: "docs/a.md", text: lines(900) },
  {
    what: "a line that is long for its literal",
    path: "src/a.ts",
    text: `const a = "${"x".repeat(200)}";\n`,
  },
  { what: "a template over lines", path: "src/a.ts", text: `const a = \`\n${"x".repeat(200)}\n\`;\n` },
  { what: "a to-do with its issue", path: "src/a.ts", text: `// ${"TO"}DO(#12): say it\n` },
  {
    what: "a path of the product",
    path: "src/a.ts",
    text: `const a = "/v1/root/x"; const b = "/var/lib";\n`,
  },
])("$what is fine", ({ path, text }) => {
  expect(checkText(path, text)).toEqual([]);
});

test.each([
  { what: "501 lines", path: "src/a.ts", text: lines(501), message: "501 lines" },
  {
    what: "a long line",
    path: "src/a.ts",
    text: `const a = ${"x + ".repeat(40)}x;\n`,
    message: "172 columns",
  },
  { what: "a long comment", path: "src/a.ts", text: `// ${"x".repeat(120)}\n`, message: "123 columns" },
  {
    what: "a test that waits inside a matcher",
    path: "src/a.test.ts",
    text: `expect(a).${"rejects"}.toThrow();\n`,
    message: "blocks the loop",
  },
  { what: "a fix-me", path: "docs/a.md", text: `a\n${"FIX"}ME\n`, message: ":2: finish it" },
  { what: "a to-do", path: "src/a.ts", text: `// ${"TO"}DO say it\n`, message: "issue number" },
  {
    what: "a machine path",
    path: "src/a.ts",
    text: `const a = "/${"home"}/ada/x";\n`,
    message: "somebody's machine",
  },
  {
    what: "a registry host",
    path: "package-lock.json",
    text: `{ "resolved": "https://r/x.tgz" }\n`,
    message: "registry",
  },
])("$what is reported", ({ path, text, message }) => {
  const problems = checkText(path, text);
  expect(problems).toHaveLength(1);
  expect(problems[0]).toContain(message);
});

test("code that does not parse throws a SyntaxError", () => {
  expect(() => checkText("src/a.ts", "const = ;")).toThrow(SyntaxError);
});

test("a folder holds at most 40 files, not counting its subfolders", () => {
  const files = (folder: string, count: number): string[] =>
    Array.from({ length: count }, (_, at) => `${folder}/${at}.ts`);
  expect(checkFolders([...files("a", 40), ...files("a/b", 41)])).toEqual([
    "a/b:1: 41 files, at most 40: sort them by subject",
  ]);
});

test.each(["const heir = 1;", "f({ heir });", "class A { #heir = 1; }", "interface A { heir: 1 }"])(
  "a coined name is reported once: %s",
  (line) => {
    expect(checkText("src/a.ts", `\n${line}\n`)).toEqual([
      "src/a.ts:2: rename heir: use an established term, such as successor",
    ]);
  },
);

test.each(["let a = 1;", "export const a = new WeakMap<object, number>();", "const a: A = new WeakSet();"])(
  "module-level state is reported in product code only: %s",
  (text) => {
    expect(checkText("src/agent/a.ts", text)).toEqual([
      "src/agent/a.ts:1: module-level state: make it a field of its owner",
    ]);
    expect(checkText("src/agent/a.test.ts", text)).toEqual([]);
    expect(checkText("src/agent/a.ts", `function f() {\n  ${text.replace("export ", "")}\n}`)).toEqual([]);
  },
);

test.each(["fake-agent.ts", "test-kit.ts", "pool-kit.ts", "a.fixture.ts", "testing.ts"])(
  "%s belongs in a testing folder",
  (name) => {
    expect(checkText(`src/agent/${name}`, "")).toHaveLength(1);
    expect(checkText(`src/agent/testing/${name}`, "")).toEqual([]);
  },
);

test.each([
  ['f("/v1/kv/a");', 1],
  ["f(`/v1/${rest}`);", 1],
  ["f(`${origin}/v1/kv/a`);", 1],
  ['<a href="/debug/pprof/heap" />;', 1],
  ['apiRoute("GET /v1/kv/{key}", { key }); // `/v1/kv/a`', 0],
])("raw API paths in %s: %d", (code, count) => {
  expect(checkText("src/ui/a.tsx", code)).toHaveLength(count);
  expect(checkText("src/ui/a.test.tsx", code)).toEqual([]);
});
