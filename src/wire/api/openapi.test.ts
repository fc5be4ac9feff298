import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { Validator } from "@seriousme/openapi-schema-validator";
import { openApiDocument } from "./openapi.ts";
import { areas, entriesOf } from "./table.ts";

const document = openApiDocument("1.2.3") as Parameters<Validator["validate"]>[0];

test("the document is valid OpenAPI 3.1 and its references resolve", async () => {
  const validator = new Validator();
  expect(await validator.validate(document)).toEqual({ valid: true });
  expect(validator.version).toBe("3.1");
  expect(() => validator.resolveRefs()).not.toThrow();
});

test("no anyOf includes the empty schema", () => {
  expect(JSON.stringify(openApiDocument("1"))).not.toContain('"anyOf":[{},');
});

test("descriptions name pages of the manual that exist", () => {
  const pages = JSON.stringify(openApiDocument("1")).match(/docs\/[\w/-]*\.md/gu) ?? [];
  expect(pages).toContain("docs/build/kv.md");
  expect(pages.filter((page) => !existsSync(new URL(`../../../${page}`, import.meta.url)))).toEqual([]);
});

test("operation IDs are unique", () => {
  const { paths } = openApiDocument("1") as {
    readonly paths: Record<string, Record<string, { operationId: string }>>;
  };
  const names = Object.values(paths).flatMap((path) =>
    Object.values(path).map(({ operationId }) => operationId),
  );
  expect(names.length).toBe(areas.flatMap(entriesOf).length);
  expect(new Set(names).size).toBe(names.length);
  expect(names).toContain("getKvKey");
});

test("every body has a schema, or generators would omit its operation", () => {
  expect(JSON.stringify(openApiDocument("1"))).not.toMatch(/"[a-z]+\/[a-z+-]+":\{\}/u);
  expect(document).toHaveProperty(["paths", "/v1/kv/{key}", "put", "requestBody", "content"], {
    "application/octet-stream": { schema: { type: "string", format: "binary" } },
  });
});

test.each([
  ["/v1/kv/{key}", "get", "X-Consul-Index"],
  ["/v1/kv/{key}", "get", "X-Proconsul-Next"],
  ["/v1/kv/{key}", "put", "X-Proconsul-Index"],
  ["/v1/agent/connect/ca/leaf/{service}", "get", "X-Cache"],
  ["/v1/activity", "get", "X-Proconsul-Hidden-Count"],
])("%s %s declares the header %s", (path, method, name) => {
  expect(document).toHaveProperty(["paths", path, method, "responses", "200", "headers", name]);
});

test("only responses have required fields", () => {
  expect(document).toHaveProperty("components.schemas.DirEntry.required", expect.arrayContaining(["Key"]));
  expect(document).toHaveProperty("components.schemas.Session");
  expect(document).not.toHaveProperty("components.schemas.Session.required");
});

test.each([
  ["/v1/acl/policy", true],
  ["/v1/acl/token/{accessor}/clone", true],
  ["/v1/session/create", false],
])("PUT %s requires its body: %p", (path, isRequired) => {
  expect(document).toHaveProperty(["paths", path, "put", "requestBody", "required"], isRequired);
});

test("every fraction has 64 bits", () => {
  expect(new Set(JSON.stringify(openApiDocument("1")).match(/"type":"number"[^}]*/gu))).toEqual(
    new Set(['"type":"number","format":"double"']),
  );
});
