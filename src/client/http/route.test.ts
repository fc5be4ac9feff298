import { expect, test } from "bun:test";
import { itemRoutes } from "./item-routes.ts";
import { apiHref, apiRoute } from "./route.ts";

test("a request's path is unescaped, and a link's is escaped", () => {
  expect(apiRoute("PUT /v1/kv/{key}", { key: "a b/{key}$&" })).toEqual({
    method: "PUT",
    path: "/v1/kv/a b/{key}$&",
  });
  expect(apiHref("GET /v1/kv/{key}", { key: "a b/c?" })).toBe("/v1/kv/a%20b/c%3F");
  expect(apiHref("GET /v1/peering/{name}", { name: "a/b" })).toBe("/v1/peering/a%2Fb");
  expect(itemRoutes("GET /v1/query/{id}")("DELETE", "q")).toEqual({ method: "DELETE", path: "/v1/query/q" });
  // @ts-expect-error The path variable is missing.
  apiRoute("GET /v1/kv/{key}");
  // @ts-expect-error The path has no such method.
  apiRoute("POST /v1/txn");
  // @ts-expect-error A peering cannot be replaced.
  itemRoutes("GET /v1/peering/{name}");
});
