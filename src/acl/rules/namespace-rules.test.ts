import { expect, test } from "bun:test";
import type { Authorizer } from "../authorizer.ts";
import { ruleAuthorizer } from "./authorizer.ts";
import { globalManagement } from "./built-in.ts";
import { parseRules, parseStoredRules } from "./parse.ts";
import type { PolicyRules } from "./rule-set.ts";

const policy = (text: string, more: Partial<PolicyRules> = {}): PolicyRules => ({
  id: "p",
  name: "p",
  rules: parseRules(text),
  ...more,
});
const authorizerOf = (...policies: readonly PolicyRules[]): Authorizer =>
  ruleAuthorizer({ accessor: "a", policies, defaultPolicy: "deny", keyListPolicy: true });
const keys = (prefix: string, level: string): string => `key_prefix "${prefix}" { policy = "${level}" }\n`;

test("rules outside a block apply to the policy's own namespace, except those of the cluster", () => {
  const root = authorizerOf(policy(globalManagement.rules));
  const other = root.in("a");
  expect([
    root.may("key:write", "k"),
    other.may("node:write", "n"),
    other.may("operator:write"),
  ]).not.toContain(false);
  expect([
    root.isUnlimited,
    other.may("key:read", "k"),
    other.may("acl:read"),
    root.mayEverywhere("key:read"),
  ]).not.toContain(true);
  expect(other.in("default")).toBe(root);
  expect(root.in("a")).toBe(other);
});

test("the exact name decides first, then the longest prefix, then the defaults", () => {
  const root = authorizerOf(
    policy(`namespace "team-a" { ${keys("x/", "read")} }`),
    policy(`namespace_prefix "team-" { ${keys("x/y/", "write")} ${keys("z/", "deny")} }`),
    policy(`namespace_prefix "" { ${keys("z/", "write")} ${keys("r/", "read")} }`),
    policy(`namespace "team-a" { ${keys("", "write")} ${keys("r/w", "write")} }`, { isDefault: true }),
  );
  const writable = (namespace: string): readonly string[] =>
    ["x/y/1", "z/1", "r/w", "o"].filter((key) => root.in(namespace).may("key:write", key));
  expect(["team-a", "team-b", "b", ""].map(writable)).toEqual([["o"], ["x/y/1"], ["z/1"], ["z/1"]]);
});

test("a namespace's policy stays in it, whatever its stored rules say", () => {
  const text = `${globalManagement.rules}\nnamespace_prefix "" {\npolicy = "write"\nacl = "write"\n}`;
  const root = authorizerOf(policy(text, { namespace: "a", isGlobal: true }));
  const own = root.in("a");
  expect([own.may("acl:write"), own.mayNamespace("read"), root.mayAnywhere("service:write")]).not.toContain(
    false,
  );
  expect([
    root.may("acl:read"),
    root.in("b").may("acl:read"),
    root.in("b").mayNamespace("read"),
    own.mayNamespace("write"),
    own.may("operator:read"),
    own.may("node:write", "n"),
    own.may("agent:read", "n"),
  ]).not.toContain(true);
});

test("a denial in one namespace limits a management token", () => {
  const management = policy(globalManagement.rules, { isGlobal: true });
  expect(authorizerOf(management).in("a").isUnlimited).toBe(true);
  const root = authorizerOf(management, policy(`namespace_prefix "a" { ${keys("s", "deny")} }`));
  expect([root.isUnlimited, root.in("ab").may("key:read", "s"), root.in("b").may("key:read", "s")]).toEqual([
    false,
    false,
    true,
  ]);
});

test.each([
  `partition "default" { namespace "A" { ${keys("", "read")} } }`,
  `partition "default" { policy = "write" namespace "a" { ${keys("", "read")} } }`,
  `partition_prefix "" { namespace_prefix "a" { ${keys("", "read")} } }`,
  '{"partition":{"default":{"namespace":{"a":{"key_prefix":{"":{"policy":"read"}}}}}}}',
  '{"namespace":[{"a":[{"policy":"read","key_prefix":[{"":[{"policy":"read"}]}]}]}]}',
])("%s grants in its namespace, unless it was stored while blocks were ignored", (text) => {
  const root = authorizerOf(policy(text));
  expect([root.in("a").may("key:read", "k"), root.may("key:read", "k")]).toEqual([true, false]);
  expect(parseStoredRules(text)).toEqual({ rules: [] });
});

test.each([
  ['namespace "a" { operator = "read" }', "", "cannot be in a namespace block"],
  ['namespace "a" { namespace "b" {} }', "", "cannot be inside this block"],
  ['namespace "*" {}', "", 'write namespace_prefix ""'],
  ['namespace { policy = "deny" }', "", "has no name"],
  ['namespace "a" { policy = "list" }', "", "Invalid namespace policy"],
  ['namespace "a" { keys "k" { policy = "deny" } }', "", 'did you mean "key"'],
  ['partition "default" { policy = "deny" }', "", "is not a known resource"],
  ['partition "p" {}', "", "admin partitions are not supported"],
  ['node "n" { policy = "write" }', "a", "applies to the whole cluster"],
  ['namespace_prefix "a" {}', "a", "other namespaces"],
  ['namespace "a" { policy = "write" }', "a", "the namespace's definition"],
])("%s is refused in %p", (text, namespace, message) => {
  expect(() => parseRules(text, namespace)).toThrow(message);
});
