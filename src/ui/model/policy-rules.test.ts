import { expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import { findWildcards, parsePolicy, testPermission } from "./policy-rules.ts";

const parsed = parsePolicy(`key "config/*" { policy = "read" }\nkey_prefix "配置/" { policy = "write" }`);
assert(parsed.kind === "valid", "the example parses");

test("names the line of a syntax error", () => {
  expect(parsePolicy('key "a" {\n  policy = read\n}')).toMatchObject({ kind: "invalid", line: 2 });
});

test("offers a prefix rule for a name with a star", () => {
  expect(findWildcards(parsed.rules)).toEqual([
    { name: "config/*", replacement: 'key_prefix "config/" { policy = "read" }' },
  ]);
});

test("a star matches only itself, and a prefix may be any text", () => {
  expect(testPermission(parsed.rules, { permission: "key:read", name: "config/db" })).toMatchObject({
    isAllowed: false,
    rule: undefined,
  });
  expect(testPermission(parsed.rules, { permission: "key:write", name: "配置/db" }).isAllowed).toBe(true);
});

test("counts and applies namespace blocks, and refuses what a namespace's policy cannot have", () => {
  const blocks =
    'namespace_prefix "" { key "a" { policy = "read" } } namespace "x" { policy = "write" acl = "write" }';
  expect(parsePolicy(`operator = "read" ${blocks}`)).toMatchObject({
    count: 4,
    rules: [{ resource: "operator" }, { name: "a" }],
  });
  expect([blocks, 'operator = "read"'].map((rules) => parsePolicy(rules, "x").kind)).toEqual([
    "invalid",
    "invalid",
  ]);
  expect(parsePolicy('acl = "read"', "x")).toMatchObject({ rules: [{ resource: "acl" }] });
});
