import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { runtimeComponents } from "./runtime-libraries.ts";

const components = runtimeComponents(process.versions);

test("each library has a package URL, and a version if Bun reports one", () => {
  for (const { purl } of components) {
    expect(purl).toMatch(/^pkg:github\/[a-z\d-]+\/[a-z\d_-]+(?:#[a-z/-]+)?$/u);
  }

  const versioned = components.filter((one) => "version" in one).map(({ name }) => name);
  expect(versioned.join(" ")).toBe(
    "JavaScriptCore TinyCC BoringSSL ICU zstd c-ares mimalloc zlib uSockets llhttp SQLite uWebSockets lol-html",
  );
});

test("every library that Bun documents as linked is listed", () => {
  const page = readFileSync(
    new URL("../../node_modules/bun-types/docs/project/license.mdx", import.meta.url),
    "utf8",
  );
  const table = page.slice(page.indexOf("## Linked libraries"), page.indexOf("## Polyfills"));
  const documented = [...table.matchAll(/\[`(?:lib)?([\w-]+)`\]/gu)].map(([, name = ""]) =>
    name.toLowerCase(),
  );
  const listed = components.map(({ name }) => name.toLowerCase());

  expect(documented.length).toBeGreaterThan(20);
  expect(documented.filter((name) => !listed.some((one) => one.includes(name)))).toEqual([]);
});

test.each([
  ["1.3.1", "1.3.1"],
  ["1.3.2.1-motley", "1.3.2"],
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
