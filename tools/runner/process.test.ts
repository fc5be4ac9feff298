import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runTestGroup } from "./process.ts";

let root = "";
beforeAll(() => void (root = mkdtempSync(join(tmpdir(), "test-process-"))));
afterAll(() => rmSync(root, { recursive: true }));

const head = 'import { expect, test } from "bun:test";\n';

test.each([
  {
    what: "tests of each kind",
    text: `${head}test("good", () => {}); test("bad", () => expect(1).toBe(2)); test.skip("later", () => {});`,
    counts: { passed: 1, failed: 1, skipped: 1 },
    message: "(fail) bad",
  },
  {
    what: "an error outside of any test",
    text: `${head}test("good", () => {}); throw new Error("broken file");`,
    counts: { failed: 1, skipped: 0 },
    message: "broken file",
  },
  {
    what: "a test that ends the process",
    text: `${head}test("good", () => {}); test("out", () => process.exit(7));`,
    counts: { passed: 0, failed: 1, skipped: 0 },
    message: "ended with code 7",
  },
  {
    what: "a process that is left behind",
    text: `${head}test("good", () => void Bun.spawn(["sleep", "600"], { stdout: "inherit" }));`,
    counts: { passed: 1, failed: 0, skipped: 0 },
    message: "",
  },
])("$what", async ({ text, counts, message }) => {
  const path = "one.test.ts";
  writeFileSync(join(root, path), text);
  const outcome = await runTestGroup({ root, group: { name: path, paths: [path] }, folder: root });
  expect(outcome).toMatchObject({ name: path, ...counts });
  expect(outcome.output).toContain(message);
});

test("files that share a process", async () => {
  const texts = {
    good: `${head}test("good", () => {});`,
    bad: `${head}test("bad", () => expect(1).toBe(2));`,
  };
  const paths = Object.entries(texts).map(([name, text]) => {
    writeFileSync(join(root, `${name}.test.ts`), text);
    return `${name}.test.ts`;
  });
  const outcome = await runTestGroup({ root, group: { name: "both", paths }, folder: root });
  expect(outcome).toMatchObject({ name: "both", passed: 1, failed: 1, skipped: 0 });
  expect(outcome.output).toContain("(fail) bad");
});

test("measures each file of a shared process, and keeps the project's preloads", async () => {
  const project = mkdtempSync(join(root, "project-"));
  const texts = {
    "bunfig.toml": '[test]\npreload = ["./setup.ts"]',
    "setup.ts": "globalThis.isSetUp = true;",
    "busy.test.ts": `${head}test("spins", () => {
      const start = process.cpuUsage();
      while (process.cpuUsage(start).user < 200_000);
    });`,
    "idle.test.ts": `${head}test("is set up", () => expect(globalThis.isSetUp).toBe(true));`,
  };
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(project, name), text);

  const group = { name: "both", paths: ["busy.test.ts", "idle.test.ts"] };
  const { passed, processorMs, processorMsByFile } = await runTestGroup({
    root: project,
    group,
    folder: root,
  });

  expect(passed).toBe(2);
  expect(Object.keys(processorMsByFile).toSorted()).toEqual(group.paths);
  expect(processorMsByFile["busy.test.ts"]).toBeGreaterThanOrEqual(200);
  expect(processorMsByFile["busy.test.ts"]! + processorMsByFile["idle.test.ts"]!).toBeLessThanOrEqual(
    processorMs,
  );
});
