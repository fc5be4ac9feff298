import { expect, test } from "bun:test";
import { parseReadTarget } from "./typed-request.ts";

test.each([
  ["/v1/catalog/nodes", "/v1/catalog/nodes", {}],
  [" /v1/kv/a%20b?raw&x=1&x=2 ", "/v1/kv/a b", { raw: [""], x: ["1", "2"] }],
  ["/v1/kv/100%?a=b?c", "/v1/kv/100%", { a: ["b?c"] }],
])("%s", (typed, path, query) => {
  expect(parseReadTarget(typed)).toEqual({ method: "GET", path, query } as never);
});

test("rejects a non-API path", () => {
  expect(parseReadTarget("catalog/nodes")).toBeUndefined();
  expect(parseReadTarget("https://elsewhere/v1/kv/a")).toBeUndefined();
});
