import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { Validator } from "@seriousme/openapi-schema-validator";
import { at } from "../../lib/text/json-path.ts";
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
  // Generators derive further methods with these suffixes.
  expect(names.filter((name) => /(?:Execute|Call|Async)$/u.test(name))).toEqual([]);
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

test("every integer has 64 bits", () => {
  expect(new Set(JSON.stringify(openApiDocument("1")).match(/"integer"[^}]*/gu))).toEqual(
    new Set(['"integer","format":"int64"', '"integer","format":"uint64","minimum":0']),
  );
});

const parametersOf = (path: string, method: string): unknown =>
  at(openApiDocument("1"), "paths", path, method, "parameters");

test("flags and the index of events are unsigned, since they exceed int64", () => {
  const schema = { type: "integer", format: "uint64", minimum: 0 };
  for (const name of ["DirEntry", "KVTxnOp", "KeyVersion"]) {
    expect(document).toHaveProperty(`components.schemas.${name}.properties.Flags`, schema);
  }
  expect(parametersOf("/v1/kv/{key}", "put")).toContainEqual(
    expect.objectContaining({ name: "flags", schema }),
  );
  expect(parametersOf("/v1/event/list", "get")).toContainEqual(
    expect.objectContaining({ name: "index", schema }),
  );
  expect(document).toHaveProperty("paths./v1/event/list.get.responses.200.headers.X-Consul-Index", {
    schema,
  });
});

test("only the operations of a namespace take ns", () => {
  const ns = { $ref: "#/components/parameters/ns" };
  expect(parametersOf("/v1/kv/{key}", "get")).toContainEqual(ns);
  expect(parametersOf("/v1/event/list", "get")).not.toContainEqual(ns);
});

test("no schema hides a class of java.lang that generated code uses", () => {
  const used =
    "Override Object String Boolean Integer Long Double Class Exception Deprecated SuppressWarnings";
  const schemas = at(document, "components", "schemas") as object;
  expect(used.split(" ").filter((name) => name in schemas)).toEqual([]);
});

test.each([
  ["/v1/txn", "put", "409"],
  ["/v1/kv-batch", "put", "409"],
  ["/v1/agent/ready", "get", "503"],
  ["/v1/operator/autopilot/health", "get", "429"],
  ["/v1/agent/health/service/id/{id}", "get", "404"],
  ["/v1/agent/health/service/name/{service}", "get", "503"],
])("%s %s declares the JSON of status %s", (path, method, status) => {
  const contentOf = (code: string): unknown =>
    at(document, "paths", path, method, "responses", code, "content");
  expect(contentOf(status)).toEqual({
    "application/json": at(contentOf("200"), "application/json"),
    "text/plain": { schema: { type: "string" } },
  });
});

test("no union has several lists or a map, which generators cannot express", () => {
  const unions: string[][] = [];
  const typeOf = (one: unknown): string =>
    at(one, "anyOf") === undefined ? String(at(one, "type")) : typeOf((at(one, "anyOf") as unknown[])[0]);
  JSON.stringify(openApiDocument("1"), (name, value: unknown) => {
    if (name === "anyOf") unions.push((value as unknown[]).map(typeOf).filter((type) => type !== "null"));
    return value;
  });
  const isUnusable = (types: readonly string[]): boolean =>
    types.length > 1 && (types.includes("object") || types.indexOf("array") !== types.lastIndexOf("array"));
  expect(unions.length).toBeGreaterThan(100);
  expect(unions.filter(isUnusable)).toEqual([]);
});
