import { describe, expect, test } from "bun:test";
import { checkArchitecture } from "./arch.ts";
import { cyclesOf } from "./cycles.ts";
import { importsOf } from "./imports.ts";

const problemsOf = (files: Readonly<Record<string, string>>): readonly string[] =>
  checkArchitecture(new Map(Object.entries(files))).problems;

/** One file with one import, and the file that it names. */
const oneImport = (path: string, line: string, target?: string): readonly string[] =>
  problemsOf({ [path]: line, ...(target === undefined ? {} : { [target]: "export const x = 1;" }) });

test("a check that saw no file fails", () => {
  expect(problemsOf({})).toEqual(["src:1: no file seen: the check looks in the wrong place"]);
});

describe("imports between folders", () => {
  test.each([
    { from: "src/http/a.ts", line: `import { x } from "../lib/b.ts";`, target: "src/lib/b.ts" },
    { from: "src/http/a.ts", line: `import type { x } from "../agent/b.ts";`, target: "src/agent/b.ts" },
    {
      from: "src/raft/core/a.ts",
      line: `import type { x } from "../../wire/b.ts";`,
      target: "src/wire/b.ts",
    },
    { from: "src/raft/node/a.ts", line: `import { x } from "../core/b.ts";`, target: "src/raft/core/b.ts" },
    { from: "src/main.ts", line: `const x = await import("./runtime/b.ts");`, target: "src/runtime/b.ts" },
    { from: "src/lib/a.test.ts", line: `import { x } from "../runtime/b.ts";`, target: "src/runtime/b.ts" },
    {
      from: "src/wire/dns/a.ts",
      line: `export { x } from "../schema/b.ts";`,
      target: "src/wire/schema/b.ts",
    },
  ])("$from may contain $line", ({ from, line, target }) => {
    expect(oneImport(from, line, target)).toEqual([]);
  });

  test.each([
    {
      from: "src/lib/a.ts",
      line: `import { x } from "../wire/b.ts";`,
      target: "src/wire/b.ts",
      message: "lib may not import wire",
    },
    {
      from: "src/server/leader/a.ts",
      line: `import type { x } from "../endpoints/b.ts";`,
      target: "src/server/endpoints/b.ts",
      message: "src/server/leader/ may not import src/server/endpoints/",
    },
    {
      from: "src/raft/core/a.ts",
      line: `import { x } from "../../wire/b.ts";`,
      target: "src/wire/b.ts",
      message: "only `import type`",
    },
    {
      from: "src/state/a.ts",
      line: `export { x } from "../fsm/b.ts";`,
      target: "src/fsm/b.ts",
      message: "may not import fsm",
    },
    {
      from: "src/fsm/a.ts",
      line: `type T = import("../acl/b.ts").T;`,
      target: "src/acl/b.ts",
      message: "may not import acl",
    },
    {
      from: "src/http/a.ts",
      line: `await import("../agent/b.ts");`,
      target: "src/agent/b.ts",
      message: "only `import type`",
    },
    {
      from: "src/gossip/core/a.ts",
      line: `import "../node/b.ts";`,
      target: "src/gossip/node/b.ts",
      message: "gossip/core may not import gossip/node",
    },
    {
      from: "src/server/a.ts",
      line: `import { x } from "../runtime/b.ts";`,
      target: "src/runtime/b.ts",
      message: "may not import runtime",
    },
    {
      from: "src/lib/a.ts",
      line: `import { x } from "./b.test.ts";`,
      target: "src/lib/b.test.ts",
      message: "for tests only",
    },
    {
      from: "src/lib/a.ts",
      line: `import { x } from "./gone.ts";`,
      target: undefined,
      message: "names no file",
    },
    {
      from: "src/agent/a.ts",
      line: `import { x } from "../../sim/world.ts";`,
      target: undefined,
      message: "outside src",
    },
    { from: "src/agent/a.ts", line: "const x = await import(name);", target: undefined, message: "computed" },
    {
      from: "src/surprise/a.ts",
      line: "export const x = 1;",
      target: undefined,
      message: "not in tools/check/layers.ts",
    },
  ])("$from may not contain $line", ({ from, line, target, message }) => {
    const problems = oneImport(from, line, target);
    expect(problems).toHaveLength(1);
    expect(problems[0]).toContain(message);
  });
});

test.each([
  ["test/a.test.ts", "tools/b.ts", true],
  ["bench/a.ts", "tools/b.ts", true],
  ["tools/a.ts", "sim/b.ts", true],
  ["tools/a.test.ts", "test/support/seed.ts", true],
  ["tools/a.ts", "test/support/seed.ts", false],
  ["tools/a.test.ts", "test/support/b.ts", false],
  ["tools/a.ts", "bench/b.ts", false],
  ["bench/a.ts", "test/support/b.ts", false],
  ["test/a.test.ts", "bench/b.ts", false],
  ["sim/a.ts", "tools/b.ts", false],
])("%s may import %s: %p", (from, target, isAllowed) => {
  expect(oneImport(from, `import type { x } from "../${target}";`, target)).toEqual(
    isAllowed ? [] : [expect.stringContaining("may not import")],
  );
});

describe("external modules", () => {
  test.each([
    { from: "src/state/a.ts", line: `import BTree from "sorted-btree";` },
    { from: "src/agent/a.ts", line: `import { posix } from "node:path";` },
    { from: "src/runtime/a.ts", line: `import { open } from "node:fs/promises";` },
    { from: "src/runtime/a.ts", line: `import pkg from "../../package.json" with { type: "json" };` },
  ])("$from may contain $line", ({ from, line }) => {
    expect(oneImport(from, line)).toEqual([]);
  });

  test.each([
    { from: "src/wire/a.ts", line: `import { Buffer } from "node:buffer";`, message: "wire is pure" },
    { from: "src/acl/a.ts", line: `import x from "left-pad";`, message: "acl is pure" },
    { from: "src/raft/node/a.ts", line: `import { open } from "node:fs/promises";`, message: "only runtime" },
    { from: "src/cli/a.ts", line: `import { spawn } from "bun";`, message: "only runtime" },
    { from: "src/cli/a.ts", line: `import { Database } from "bun:sqlite";`, message: "only runtime" },
    { from: "src/server/a.ts", line: `const fs = require("node:fs");`, message: "only runtime" },
    { from: "src/main.ts", line: `import net = require("node:net");`, message: "only runtime" },
    {
      from: "src/runtime/a.ts",
      line: `import { open } from "fs/promises";`,
      message: "say node:fs/promises",
    },
  ])("$from may not contain $line", ({ from, line, message }) => {
    const problems = oneImport(from, line);
    expect(problems).toHaveLength(1);
    expect(problems[0]).toContain(message);
  });
});

describe("arch-ignore comments", () => {
  const line = `import { open } from "node:fs/promises";`;

  test("a reason on the same or the previous line suppresses the finding", () => {
    const reason = "// arch-ignore: measured, nothing else is fast enough";
    expect(oneImport("src/cli/a.ts", `${line} ${reason}`)).toEqual([]);
    expect(oneImport("src/cli/a.ts", `${reason}\n${line}`)).toEqual([]);
  });

  test("a suppression needs a reason", () => {
    expect(oneImport("src/cli/a.ts", `${line} // arch-ignore: why`)).toHaveLength(1);
  });

  test("an unused suppression is reported", () => {
    expect(oneImport("src/cli/a.ts", "// arch-ignore: it was needed last year\nexport const x = 1;")).toEqual(
      ["src/cli/a.ts:2: this arch-ignore excuses nothing"],
    );
  });
});

test("every import syntax is detected", () => {
  const source = [
    `import type { A } from "./1.ts";`,
    `import { type B, c } from "./2.ts";`,
    `import "./3.ts";`,
    `export * from "./4.ts";`,
    `export type { D } from "./5.ts";`,
    `const e = await import("./6.ts");`,
    `type F = import("./7.ts").F;`,
    `const g = require("./8.ts");`,
    `// import "./9.ts"`,
    `const h = 'import "./10.ts"';`,
  ].join("\n");
  expect(importsOf("a.ts", source)).toEqual([
    { specifier: "./1.ts", kind: "type", line: 1 },
    { specifier: "./2.ts", kind: "value", line: 2 },
    { specifier: "./3.ts", kind: "value", line: 3 },
    { specifier: "./4.ts", kind: "value", line: 4 },
    { specifier: "./5.ts", kind: "type", line: 5 },
    { specifier: "./6.ts", kind: "lazy", line: 6 },
    { specifier: "./7.ts", kind: "type", line: 7 },
    { specifier: "./8.ts", kind: "value", line: 8 },
  ]);
});

test("a cycle is reported once, by its shortest walk", () => {
  const edges: readonly (readonly [string, readonly string[]])[] = [
    ["a", ["b", "gone"]],
    ["b", ["c", "d"]],
    ["c", ["d"]],
    ["d", ["b"]],
    ["e", ["e", "a"]],
  ];
  expect(cyclesOf(new Map(edges))).toEqual([
    ["b", "d", "b"],
    ["e", "e"],
  ]);
});

test("rejects a cycle through a lazy import, but not a style with the importer's name", () => {
  const withPalette = (source: string) =>
    problemsOf({
      "src/ui/frame/overlays.tsx": `void import("./palette.tsx");`,
      "src/ui/frame/palette.tsx": source,
    });
  expect(withPalette(`import style from "../style/overlays.css" with { type: "text" };`)).toEqual([]);
  expect(withPalette(`import type { x } from "./overlays.tsx";`).join("")).toContain("import cycle");
});

test("rejects a cycle between folders of the web UI, also through a type", () => {
  const problems = problemsOf({
    "src/ui/pages/a/deep/one.ts": `import { x } from "../../b/leaf.ts";`,
    "src/ui/pages/a/leaf.ts": "",
    "src/ui/pages/b/one.ts": `import type { x } from "../a/leaf.ts";`,
    "src/ui/pages/b/leaf.ts": "",
  });
  expect(problems).toEqual([
    "src/ui/pages/a:1: import cycle: src/ui/pages/a → src/ui/pages/b → src/ui/pages/a",
  ]);
});

test("rejects a cycle between a folder of the web UI and its subfolder", () => {
  const oneWay = {
    "src/ui/parts/hooks/one.ts": `import { x } from "../leaf.ts";`,
    "src/ui/parts/leaf.ts": "",
  };
  expect(problemsOf(oneWay)).toEqual([]);
  expect(problemsOf({ ...oneWay, "src/ui/parts/two.ts": `await import("./hooks/one.ts");` })).toEqual([
    "src/ui/parts/hooks:1: import cycle: src/ui/parts/hooks → src/ui/parts/* → src/ui/parts/hooks",
  ]);
});

describe("imports from the core into additions", () => {
  test.each([
    ["state/kv/a.ts", "state/queues/b.ts", false],
    ["state/kv/a.ts", "state/kv/history.ts", false],
    ["state/kv/a.ts", "domain/overrides/b.ts", false],
    ["fsm/kv/a.ts", "state/locks/b.ts", false],
    ["fsm/kv/a.ts", "fsm/activity/b.ts", false],
    ["server/kv/a.ts", "server/mirrors/b.ts", false],
    ["server/kv/a.ts", "state/catalog/health-history.ts", false],
    ["state/kv/a.test.ts", "state/queues/b.ts", true],
    ["state/queues/a.ts", "state/kv/b.ts", true],
    ["state/queues/a.ts", "state/locks/b.ts", true],
  ])("%s may import %s without an entry: %p", (from, target, isAllowed) => {
    expect(oneImport(`src/${from}`, `import type { x } from "../../${target}";`, `src/${target}`)).toEqual(
      isAllowed ? [] : [expect.stringContaining(`src/${from}:1: the core may not import src/${target}`)],
    );
  });

  function withEntry(source: string): readonly string[] {
    const files = { "src/state/a.ts": source, "src/state/locks/b.ts": "", "src/state/locks/c.ts": "" };
    return checkArchitecture(new Map(Object.entries(files)), { "state/a.ts": ["state/locks/b.ts"] }).problems;
  }

  test("an entry allows just its own import", () => {
    expect(withEntry(`import "./locks/b.ts";\nimport "./locks/c.ts";`)).toEqual([
      expect.stringContaining("src/state/a.ts:2: the core may not import src/state/locks/c.ts"),
    ]);
  });

  test("a stale entry fails", () => {
    expect(withEntry("")).toEqual([
      "tools/check/additions.table.ts:1: remove the stale entry src/state/a.ts → src/state/locks/b.ts",
    ]);
  });
});
