import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

const root = join(import.meta.dirname, "../..");

/** Lints the files together. Returns the violated rules of each, sorted. */
function lint(sources: Readonly<Record<string, string>>): Readonly<Record<string, readonly string[]>> {
  const folder = mkdtempSync(join(tmpdir(), "lint-"));
  try {
    cpSync(join(root, ".oxlintrc.json"), join(folder, ".oxlintrc.json"));
    cpSync(join(root, "tsconfig.json"), join(folder, "tsconfig.json"));
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    for (const [path, source] of Object.entries(sources)) {
      mkdirSync(join(folder, dirname(path)), { recursive: true });
      writeFileSync(join(folder, path), source);
    }
    const oxlint = join(root, "node_modules/.bin/oxlint");
    const { stdout } = spawnSync(oxlint, ["--format=unix"], { cwd: folder, encoding: "utf8" });
    const found = [...stdout.matchAll(/^([^:]+):.*\[Error\/(.+)\]$/gm)];
    const rulesOf = (path: string): readonly string[] =>
      found.flatMap(([, where, rule = ""]) => (where === path ? [rule] : [])).toSorted();
    return Object.fromEntries(Object.keys(sources).map((path) => [path, rulesOf(path)]));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const globals = [
  "Bun.version",
  "Date.now()",
  "new Date()",
  "performance.now()",
  "setTimeout(f, 1)",
  "setInterval(f, 1)",
  "setImmediate(f)",
  "crypto.randomUUID()",
  "process.env",
  "fetch",
  "console",
  "globalThis",
];

const pureFolders = [
  "src/lib",
  "src/ports",
  "src/domain",
  "src/aws",
  "src/wire/dns",
  "src/raft/core",
  "src/gossip/core",
  "src/state",
  "src/fsm",
  "src/acl",
];

const everywhere: readonly { readonly rule: string; readonly source: string }[] = [
  {
    rule: "typescript(no-floating-promises)",
    source: "export function f(p: Promise<void>): void {\n  p.then();\n}\n",
  },
  {
    rule: "typescript(switch-exhaustiveness-check)",
    source: [
      'export function f(u: "a" | "b"): number {',
      "  switch (u) {",
      '    case "a":',
      "      return 1;",
      "    default:",
      "      return 2;",
      "  }",
      "}",
      "",
    ].join("\n"),
  },
  { rule: "typescript(no-explicit-any)", source: "export const f = (x: any): unknown => x;\n" },
  {
    rule: "eslint(no-empty)",
    source: "export function f(): void {\n  try {\n    f();\n  } catch {}\n}\n",
  },
  {
    rule: "eslint(max-params)",
    source: "export const f = (a: number, b: number, c: number, d: number): number => a + b + c + d;\n",
  },
  {
    rule: "eslint(max-lines-per-function)",
    source: `export function f(): number {\n  let x = 1;\n${"  x += 1;\n".repeat(70)}  return x;\n}\n`,
  },
  { rule: "import(no-default-export)", source: "export default 1;\n" },
];

const everywherePath = (index: number): string => `src/agent/a${index}.ts`;
const worldly = `const f = (): void => undefined;\nexport const all = [${globals.join(", ")}, f, Math.random()];\n`;
const runtimeSource = "export const x = Bun.version;\n";
const tangled = "export const a = 1, f = (x: number): number => (x < 0 ? -1 : x > 0 ? 1 : 0);\n";

const propertyTest = (keyword: string): string => `import { test } from "bun:test";
import * as fc from "fast-check";
test("false", async () => {
  ${keyword} fc.assert(fc.property(fc.nat(), () => false));
});
`;

/** Returns a function with that many paths. Its switch adds only one. */
function branching(count: number): string {
  const ifs = Array.from({ length: count - 2 }, (_, at) => `if (x === ${at}) return;`);
  return `export function f(x: number): void { ${ifs.join(" ")} switch (x) { case -1: case -2: f(0); } }\n`;
}

/** One run for all files, since starting the linter dominates the cost. */
const rules = lint({
  ...Object.fromEntries(pureFolders.map((folder) => [`${folder}/a.ts`, worldly])),
  "src/lib/a.test.ts": "export const x = [Date.now(), Bun.version];\n",
  "src/lib/awaited.test.ts": propertyTest("await"),
  "src/lib/forgotten.test.ts": propertyTest(""),
  "test/forgotten.test.ts": propertyTest(""),
  "src/agent/a.ts": runtimeSource,
  "src/server/tangled.ts": tangled,
  "src/server/tangled.test.ts": tangled,
  "src/cli/at-limit.ts": branching(20),
  "src/cli/over-limit.ts": branching(21),
  "src/runtime/a.ts": runtimeSource,
  ...Object.fromEntries(everywhere.map(({ source }, index) => [everywherePath(index), source])),
});

test.each(pureFolders)("%s may not use clocks, randomness or I/O", (folder) => {
  expect(rules[`${folder}/a.ts`]).toEqual([
    ...globals.map(() => "eslint(no-restricted-globals)"),
    "eslint(no-restricted-properties)",
  ]);
});

test("only src/runtime may use runtime-specific globals", () => {
  expect(rules["src/agent/a.ts"]).toEqual(["eslint(no-restricted-globals)"]);
  expect(rules["src/runtime/a.ts"]).toEqual([]);
});

test("tests in a pure directory are exempt", () => {
  expect(rules["src/lib/a.test.ts"]).toEqual([]);
});

test.each(everywhere.map(({ rule }, index) => [rule, index] as const))(
  "%s applies everywhere",
  (rule, index) => {
    expect(rules[everywherePath(index)]).toEqual([rule]);
  },
);

test("a test must await its property", () => {
  expect(rules["src/lib/awaited.test.ts"]).toEqual([]);
  expect(rules["src/lib/forgotten.test.ts"]).toEqual(["typescript(no-floating-promises)"]);
  expect(rules["test/forgotten.test.ts"]).toEqual(["typescript(no-floating-promises)"]);
});

test("the core's sources nest no conditionals, and declare one name at a time", () => {
  expect(rules["src/server/tangled.ts"]).toEqual(["eslint(no-nested-ternary)", "eslint(one-var)"]);
  expect(rules["src/server/tangled.test.ts"]).toEqual([]);
});

test("a function has at most 20 branches", () => {
  expect(rules["src/cli/at-limit.ts"]).toEqual([]);
  expect(rules["src/cli/over-limit.ts"]).toEqual(["eslint(complexity)"]);
});
