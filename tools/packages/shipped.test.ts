/** Checks that every distribution states its third-party code. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import description from "../../package.json" with { type: "json" };
import { filesBelow } from "../check/source-files.ts";
import { usedPackages } from "./bill-of-materials.ts";
import { thirdPartyLicenses } from "./licenses.ts";

const root = join(import.meta.dirname, "../..");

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
    "Keith Rarick",
  ])
    expect(text).toContain(words);
}, 120_000);

test("a package without a license file still gets its notices and terms", () => {
  const sections = thirdPartyLicenses(root).split(/^==== /mu);
  const sectionOf = (name: string) => sections.find((one) => one.startsWith(`${name} `));
  expect(sectionOf("@bufbuild/protobuf")).toMatch(/Buf Technologies.*Google Inc.*in binary form/su);
}, 120_000);

test("no source is marked as under the MPL", () => {
  const marked = filesBelow(root, "src").filter((path) =>
    readFileSync(join(root, path), "utf8").startsWith("// SPDX-License-Identifier: MPL"),
  );
  expect(marked).toEqual([]);
}, 120_000);
