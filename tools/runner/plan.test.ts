import { afterAll, expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { changedFiles } from "./changed-files.ts";
import { ImportGraph } from "./import-graph.ts";
import {
  affectedBy,
  coreFiles,
  groupsOf,
  isQuick,
  isSlow,
  processStarters,
  releaseFiles,
  testFiles,
} from "./plan.ts";
import { longestFirst, saveTimings } from "./timings.ts";

const root = mkdtempSync(join(tmpdir(), "test-plan-"));
afterAll(() => rmSync(root, { recursive: true }));
for (const [path, text] of Object.entries({
  "src/lib/a.ts": "",
  "src/runtime/spawn.ts": 'import "node:child_process";',
  "src/runtime/spawn.test.ts": 'import "./spawn.ts";',
  "src/main/agent.ts": 'import "../runtime/spawn.ts"; await import("../lib/a.ts");',
  "src/main/agent.test.ts": 'import "./agent.ts";',
  "src/main/types.test.ts": 'import type { A } from "../lib/a.ts";',
  "test/support/start.ts": 'import "../../src/lib/a.ts"; Bun.spawn([]);',
  "test/real.test.ts": 'import "./support/start.ts";',
})) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}
const graph = new ImportGraph(root);
const files = testFiles(root);

test("quick tests start no process, also not through a helper", () => {
  const quick = files.filter((path) => isQuick(path, processStarters(graph)));
  expect(quick).toEqual(["src/main/agent.test.ts", "src/main/types.test.ts"]);
});

test("the slow tier has all but the quick tests and the core files, which exist", () => {
  const slow = [...files, ...coreFiles].filter((path) => isSlow(path, processStarters(graph)));
  expect(slow).toEqual(["src/runtime/spawn.test.ts", "test/real.test.ts"]);
  expect(testFiles(join(import.meta.dirname, "../.."), coreFiles)).toHaveLength(coreFiles.length);
});

test("the files of the release step exist, and npm test needs none of them", () => {
  expect(releaseFiles.filter((path) => !existsSync(join(import.meta.dirname, "../..", path)))).toEqual([]);
  expect(releaseFiles.filter((path) => coreFiles.includes(path))).toEqual([]);
});

test("the files of an area share a process, unless they start one", () => {
  const paths = ["sim/raft/a.test.ts", "sim/raft/b/c.test.ts", "test/kv/a.test.ts", "test/kv/real.test.ts"];
  expect(groupsOf(paths, new Set(["test/kv/real.test.ts"]))).toEqual([
    { name: "sim/raft", paths: paths.slice(0, 2) },
    { name: "test/kv", paths: ["test/kv/a.test.ts"] },
    { name: "test/kv/real.test.ts", paths: ["test/kv/real.test.ts"] },
  ]);
});

test("groups start by their last timings, the unknown and the longest first", () => {
  const groups = ["a", "b", "new"].map((name) => ({ name, paths: [] }));
  const order = () => longestFirst(root, groups).map(({ name }) => name);
  saveTimings(
    root,
    [
      { name: "a", ms: 1_000, processorMs: 900, processorMsByFile: { "a/x": 800, "a/y": 100 } },
      { name: "b", ms: 5_000, processorMs: 100, processorMsByFile: {} },
    ],
    { isCommitted: true },
  );
  const recorded = JSON.parse(readFileSync(join(root, "tools/runner/timings.json"), "utf8")) as unknown;
  expect(recorded).toEqual({
    a: { seconds: 1, cpuSeconds: 1 },
    "a/x": { cpuSeconds: 1 },
    b: { seconds: 5, cpuSeconds: 1 },
  });
  rmSync(join(root, "node_modules"), { recursive: true });
  expect(order()).toEqual(["new", "b", "a"]);
  saveTimings(root, [{ name: "a", ms: 9_000, processorMs: 100, processorMsByFile: {} }], {
    isCommitted: false,
  });
  expect(order()).toEqual(["new", "a", "b"]);
});

test.each([
  ["src/lib/a.ts", ["src/main/agent.test.ts"]],
  ["src/runtime/spawn.ts", ["src/main/agent.test.ts", "src/runtime/spawn.test.ts"]],
  ["test/real.test.ts", ["test/real.test.ts"]],
  ["README.md", []],
])("a change of %s selects %j", (changed, wanted) => {
  expect(files.filter(affectedBy([changed], graph))).toEqual(wanted);
});

test.if(Bun.which("git") !== null)(
  "changed files are the edited and the new ones, but not the deleted",
  () => {
    const git = (...argv: string[]) =>
      execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@example.com", ...argv], { cwd: root });
    git("init", "-q", "-b", "main");
    git("add", ".");
    git("commit", "-qm", "first");
    git("checkout", "-qb", "work");
    writeFileSync(join(root, "src/lib/a.ts"), ";");
    git("commit", "-qam", "second");
    writeFileSync(join(root, "né w.ts"), "");
    rmSync(join(root, "test/real.test.ts"));
    expect(changedFiles(root, [])).toBeUndefined();
    expect(changedFiles(root, ["--changed"])).toEqual(["né w.ts"]);
    expect(changedFiles(root, ["--changed=main"])).toEqual(["src/lib/a.ts", "né w.ts"]);
  },
);
