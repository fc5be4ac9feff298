import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { referencePage } from "./reference-page.ts";

const page = new URL("../../../docs/reference/http-api.md", import.meta.url);

test("docs/reference/http-api.md matches the API table (UPDATE_DOCS=1 regenerates it)", () => {
  if (process.env["UPDATE_DOCS"] === "1") writeFileSync(page, referencePage());
  expect(readFileSync(page, "utf8")).toBe(referencePage());
});

const objects = referencePage()
  .split(/^(?=##+ )/mu)
  .flatMap((section) => {
    const name = /^### (\w+) object\n/u.exec(section)?.[1];
    return name === undefined ? [] : [{ name, section }];
  });

test("every field of an object has a description (add it in tools/docs/api/field-docs)", () => {
  const fields = objects.flatMap(({ name, section }) =>
    Array.from(section.matchAll(/^\| `(.+?)` \| .+? \| (.*) \|$/gmu), ([, field, description]) => ({
      path: `${name}.${field}`,
      description,
    })),
  );
  expect(fields).toContainEqual({ path: "DirEntry.Key", description: "The key." });
  expect(fields.filter(({ description }) => description === "").map(({ path }) => path)).toEqual([]);
});

test("every object has an anchor of its own, and links use it", () => {
  const anchors = objects.map(({ name }) => `${name.toLowerCase()}-object`).toSorted();
  const linked = new Set(
    Array.from(referencePage().matchAll(/\(#(\w+-object)\)/gu), ([, anchor = ""]) => anchor),
  );
  expect([...linked].toSorted()).toEqual(anchors);
  expect(referencePage()).not.toContain("(#objects)");
});

test("config entries link to their own reference", () => {
  expect(referencePage()).toContain("[`service-defaults`](config-entries.md#service-defaults)");
  expect(objects.map(({ name }) => name)).not.toContain("ServiceConfigEntry");
});

test("the parts of config entries link there too", () => {
  expect(referencePage()).toContain("[MeshGatewayConfig](config-entries.md#meshgatewayconfig)");
  expect(objects.map(({ name }) => name)).not.toContain("MeshGatewayConfig");
});

test("an object only names a common field, unless the field has another meaning there", () => {
  const sectionOf = (wanted: string): string => objects.find(({ name }) => name === wanted)?.section ?? "";
  expect(sectionOf("DirEntry")).toMatch(/^\[Common fields\].*`ModifyIndex`/mu);
  expect(sectionOf("DirEntry")).not.toContain("| `ModifyIndex` |");
  expect(sectionOf("MirrorFeed")).toContain("| `Namespace` |");
});

test("an object names the fields that a similar object describes", () => {
  const section = objects.find(({ name }) => name === "ACLTokenListStub")?.section;
  expect(section).toMatch(/^Fields as in \[ACLToken\]\(#acltoken-object\): `AccessorID`/mu);
  expect(section).not.toContain("| `AccessorID` |");
});
