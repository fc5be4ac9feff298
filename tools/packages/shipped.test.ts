/** Checks that every distribution states its third-party code, and runs with the launcher's settings. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runtimeSettings } from "../../src/runtime/host/runtime-settings.ts";
import description from "../../package.json" with { type: "json" };
import { usedPackages } from "./bill-of-materials.ts";
import { thirdPartyLicenses } from "./licenses.ts";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

test("outside the web UI, the program imports no development dependency", () => {
  const used = usedPackages(root, (path) => !path.startsWith("src/ui/"));
  expect(used).toContain("node-forge");
  expect(Object.keys(description.devDependencies).filter((name) => used.has(name))).toEqual([]);
}, 120_000);

test("the licenses cover the dependencies, the web UI's packages and the native code, but no tool", () => {
  const text = thirdPartyLicenses(root);
  const names = Array.from(text.matchAll(/^==== (\S+) \d/gmu), ([, name]) => name);
  expect(names).toEqual(
    expect.arrayContaining([...Object.keys(description.dependencies), "preact", "style-mod"]),
  );
  expect(names).not.toContain("typescript");
  for (const words of [
    "JavaScriptCore",
    "GNU LIBRARY GENERAL PUBLIC LICENSE",
    "UNICODE LICENSE",
    "Neither the name Facebook, nor Meta",
    "libuv project",
  ])
    expect(text).toContain(words);
}, 120_000);

test("a package without a license file still gets its notices and terms", () => {
  const sections = thirdPartyLicenses(root).split(/^==== /mu);
  const sectionOf = (name: string) => sections.find((one) => one.startsWith(`${name} `));
  expect(sectionOf("@bufbuild/protobuf")).toMatch(/Buf Technologies.*Google Inc.*in binary form/su);
}, 120_000);

test.each([
  ["deploy/systemd/proconsul.service", "Environment=", 1],
  ["deploy/systemd/proconsul-snapshot.service", "Environment=", 1],
  ["deploy/docker/Dockerfile", "ENV ", 2],
])("%s has the launcher's runtime settings", (path, keyword, count) => {
  const settings = Array.from(read("bin/proconsul").matchAll(/^ {2}setting (\w+) (\w+)$/gmu));
  expect(settings.map(([, name, value]) => [name, value])).toEqual(Object.entries(runtimeSettings));
  const values = settings.map(([, name, value]) => `${name}=${value}`).join(" ");
  const names = settings.map(([, name]) => name).join(" ");
  const lines = read(path)
    .split("\n")
    .filter((line) => line.startsWith(keyword))
    .map((line) => line.slice(keyword.length).replaceAll('"', ""));
  expect(lines).toEqual(
    Array.from({ length: count }, () => [values, `PROCONSUL_RUNTIME_SETTINGS=${names}`]).flat(),
  );
});
