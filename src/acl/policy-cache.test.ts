import { expect, test } from "bun:test";
import { completeWork } from "../lib/async/sliced-work.ts";
import { Retention } from "../lib/retention/retention.ts";
import { AclPolicy, AclToken } from "../wire/structs/acl.ts";
import type { Authorizer } from "./authorizer.ts";
import { PolicyCache, type PolicySource } from "./policy-cache.ts";
import type { CompiledPolicies } from "./rules/authorizer.ts";
import { tokenAuthorizer } from "./token-authorizer.ts";

const source = (id: string): PolicySource => ({
  id,
  name: id,
  text: `key "${id}" { policy = "read" }`,
  hasBlocks: false,
});
const compile = (cache: PolicyCache, ...sources: PolicySource[]): CompiledPolicies =>
  completeWork(cache.compile(sources, ""));

test("equal policies are merged once, and parsed once for all combinations", () => {
  const cache = new PolicyCache(new Retention());
  const first = compile(cache, source("a"));
  expect(compile(cache, source("a"))).toBe(first);
  expect(compile(cache, source("b"), source("a")).policies[1]?.rules).toBe(first.policies[0]?.rules as never);
});

test("a change of any input gives the result of an empty cache", () => {
  const cache = new PolicyCache(new Retention());
  const base = { ...source("a"), text: 'namespace "team" { key "a" { policy = "write" } }' };
  const changes = [
    {},
    { hasBlocks: true },
    { text: 'acl = "read"' },
    { namespace: "team" },
    { isGlobal: true },
    { isDefault: true },
    { name: "b" },
  ];
  for (const change of changes) {
    for (const namespace of ["", "team"]) {
      const sources = [{ ...base, ...change }];
      const fresh = completeWork(new PolicyCache(new Retention()).compile(sources, namespace));
      expect(completeWork(cache.compile(sources, namespace))).toEqual(fresh);
    }
  }
});

test("tokens keep their own accessor, and see rules that a restore has changed at the same index", () => {
  const cache = new PolicyCache(new Retention());
  const settings = { datacenter: "dc1", defaultPolicy: "deny", keyListPolicy: false } as const;
  const resolve = (AccessorID: string, Rules: string): Authorizer => {
    const token = AclToken.make({ AccessorID, Policies: [{ ID: "p", Name: "" }] });
    const rows = { policy: () => AclPolicy.make({ ID: "p", Rules, ModifyIndex: 7 }), role: () => undefined };
    return completeWork(tokenAuthorizer(token, rows, { settings, cache }));
  };
  expect(resolve("a", 'acl = "write"').in("team").accessor).toBe("a");
  expect(resolve("b", 'acl = "write"').in("team").accessor).toBe("b");
  expect(resolve("a", 'acl = "read"').may("acl:write")).toBe(false);
});

test("unused policies are evicted, and a huge one evicts nothing", () => {
  const cache = new PolicyCache(new Retention(1 << 20));
  const unused = compile(cache, source("unused"));
  const used = compile(cache, source("used"));
  for (let at = 0; at < 10; at += 1) {
    compile(cache, source(`other-${at}`));
    compile(cache, { ...source("huge"), text: " ".repeat(30_000) });
    expect(compile(cache, source("used"))).toBe(used);
  }
  expect(compile(cache, source("unused"))).not.toBe(unused);
});

test("concurrent compilations are charged once", () => {
  const retention = new Retention();
  const cache = new PolicyCache(retention);
  const slow = cache.compile([source("a")], "");
  slow.next();
  compile(cache, source("a"));
  const { bytes } = retention;
  completeWork(slow);
  expect(bytes).toBeGreaterThan(0);
  expect(retention.bytes).toBe(bytes);
});

test("a stored policy is parsed once whatever the budget, and again if it differs", () => {
  const row = {};
  const cache = new PolicyCache(new Retention(1), () => row);
  const rulesOf = (change = {}): unknown => compile(cache, { ...source("a"), ...change }).policies[0]?.rules;
  expect(rulesOf()).toBe(rulesOf());
  for (const change of [{ text: "" }, { hasBlocks: true }]) expect(rulesOf()).not.toBe(rulesOf(change));
});
