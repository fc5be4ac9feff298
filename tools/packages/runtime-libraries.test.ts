import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { runtimeComponents } from "./runtime-libraries.ts";

const components = runtimeComponents(process.versions);

test("each library has a package URL, and a version if Bun reports one", () => {
  for (const { purl } of components) expect(purl).toMatch(/^pkg:github\/[a-z-]+\/[a-z-]+(?:#[a-z/-]+)?$/u);

  const unversioned = components.filter((one) => !("version" in one));
  expect(unversioned.map(({ name }) => name)).toEqual(["libuv", "zlib-ng", "Brotli"]);
});

test.each([
  ["1.3.1", "1.3.1"],
  ["1.3.2.1-motley", "1.3.2.1"],
  ["12ab".repeat(10), "*"],
])("the version %s is %s in a CPE", (version, release) => {
  const zlib: unknown = runtimeComponents({ ...process.versions, zlib: version }).find(
    ({ name }) => name === "zlib",
  );

  expect(zlib).toEqual({
    "bom-ref": "bun/zlib",
    type: "library",
    name: "zlib",
    version,
    scope: "required",
    licenses: [{ expression: "Zlib" }],
    purl: "pkg:github/madler/zlib",
    cpe: `cpe:2.3:a:zlib:zlib:${release}:*:*:*:*:*:*:*`,
  });
});

test("a library that Bun no longer reports is an error", () => {
  expect(() => runtimeComponents({ ...process.versions, ares: undefined })).toThrow("no version of c-ares");
});

test("the license notice names each library", () => {
  const notice = readFileSync(new URL("../../deploy/licenses/bun.txt", import.meta.url), "utf8");
  const words = new Set(notice.match(/[\w-]+/gu));

  expect(components.filter(({ name }) => !words.has(name))).toEqual([]);
});
