/** Generates the runtime settings in the files that cannot import them. */
import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runtimeSettings } from "../../src/runtime/host/runtime-settings.ts";

const root = join(import.meta.dirname, "../..");
const assignments = Object.entries(runtimeSettings).map(([name, value]) => `${name}=${value}`);
const values = assignments.join(" ");
const names = Object.keys(runtimeSettings).join(" ");

const unit = {
  pattern: /^Environment=.*\nEnvironment="PROCONSUL_RUNTIME_SETTINGS=.*/gmu,
  lines: `Environment=${values}\nEnvironment="PROCONSUL_RUNTIME_SETTINGS=${names}"`,
  count: 1,
};

test.each([
  { path: "bin/proconsul", pattern: /^_pc_defaults=.*/gmu, lines: `_pc_defaults="${values}"`, count: 1 },
  { path: "deploy/systemd/proconsul.service", ...unit },
  { path: "deploy/systemd/proconsul-snapshot.service", ...unit },
  {
    path: "deploy/docker/Dockerfile",
    pattern: /^ENV .*\nENV PROCONSUL_RUNTIME_SETTINGS=.*/gmu,
    lines: `ENV ${values}\nENV PROCONSUL_RUNTIME_SETTINGS="${names}"`,
    count: 2,
  },
])("$path has the runtime settings (UPDATE_DOCS=1 writes them)", ({ path, pattern, lines, count }) => {
  const read = (): string => readFileSync(join(root, path), "utf8");
  if (process.env["UPDATE_DOCS"] === "1") writeFileSync(join(root, path), read().replace(pattern, lines));
  const found = Array.from(read().matchAll(pattern), ([text]) => text);
  expect(found).toEqual(Array.from({ length: count }, () => lines));
});

test("the manual explains each runtime setting", () => {
  const page = readFileSync(join(root, "docs/operate/agent.md"), "utf8");
  expect(assignments.filter((assignment) => !page.includes(`| \`${assignment}\` |`))).toEqual([]);
});
