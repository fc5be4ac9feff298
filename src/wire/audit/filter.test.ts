import { expect, test } from "bun:test";
import { AuditFilter } from "./filter.ts";

const filter = (given: Partial<ConstructorParameters<typeof AuditFilter>[0]>): AuditFilter =>
  new AuditFilter({ endpoints: [], methods: [], statuses: [], ...given });

test.each([
  { endpoints: [], wanted: ["/v1/kv/a", "/v1/health/service/web"] },
  { endpoints: ["/v1/kv/"], wanted: ["/v1/kv/a"] },
  { endpoints: ["-/v1/health/"], wanted: ["/v1/kv/a"] },
  { endpoints: ["-/v1/", "/v1/health/service/"], wanted: ["/v1/health/service/web"] },
  { endpoints: ["/v1/", "-/v1/kv/"], wanted: ["/v1/health/service/web"] },
])("filters paths by $endpoints", ({ endpoints, wanted }) => {
  const paths = ["/v1/kv/a", "/v1/health/service/web"];
  expect(
    paths.filter((path) => filter({ endpoints }).verdictOn({ operation: "GET", endpoint: path }) === "yes"),
  ).toEqual([...wanted]);
});

test("matches methods case-insensitively", () => {
  const writes = filter({ methods: ["put", "DELETE"] });
  expect(
    ["GET", "PUT", "DELETE"].filter(
      (method) => writes.verdictOn({ operation: method, endpoint: "/v1/kv/a" }) === "yes",
    ),
  ).toEqual(["PUT", "DELETE"]);
});

test.each([
  { statuses: [], wanted: ["200", "403", "500", "OK", "PERMISSION_DENIED"] },
  { statuses: ["error"], wanted: ["403", "500", "PERMISSION_DENIED"] },
  { statuses: ["5XX", "permission_denied"], wanted: ["500", "PERMISSION_DENIED"] },
  { statuses: ["403"], wanted: ["403"] },
])("filters responses by $statuses", ({ statuses, wanted }) => {
  const all = ["200", "403", "500", "OK", "PERMISSION_DENIED"];
  expect(all.filter((status) => filter({ statuses }).wantsStatus(status))).toEqual([...wanted]);
});

test.each([
  [["/v1/kv/secret/"], "maybe"],
  [["-/v1/", "/v1/kv/secret/"], "maybe"],
  [["/v1/kv/secret/", "-/v1/txn"], "no"],
  [["/v1/acl/"], "no"],
  [["-/v1/kv/"], "yes"],
] as const)("a sink for %j wants a transaction: %s", (endpoints, verdict) => {
  expect(filter({ endpoints }).verdictOn({ operation: "PUT", endpoint: "/v1/txn", keys: "in body" })).toBe(
    verdict,
  );
});

test.each([
  ["key", "secret/a", true],
  ["key", "sec", false],
  ["key", "secret/noise/a", false],
  ["key", "my app/a", true],
  ["key", "100%/a", true],
  ["key-prefix", "sec", true],
  ["key-prefix", "secret/noise/", false],
  ["key-prefix", "public/", false],
  ["service", "secret/a", false],
])("a sink for key prefixes wants the %s %s: %p", (kind, name, isWanted) => {
  const endpoints = ["/v1/kv/secret/", "-/v1/kv/secret/noise/", "/v1/kv/my%20app/", "/v1/kv/100%/"];
  expect(filter({ endpoints }).wantsObjects([{ verb: "get", kind, name }])).toBe(isWanted);
});
