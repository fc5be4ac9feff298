import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { resources, type Permission } from "../../wire/acl/permission.ts";
import { ruleAuthorizer, type RuleAuthorizerInput } from "./authorizer.ts";
import { isPlain } from "./blocks.ts";
import { explain, type PermissionQuery } from "./explain.ts";
import { parseRules } from "./parse.ts";
import { renderRule } from "./render.ts";
import { levels, type Rule, type RuleResource } from "./rule-set.ts";

function given(...texts: readonly string[]): RuleAuthorizerInput {
  const policies = texts.map((text, index) => ({
    id: `${index}`,
    name: `p${index}`,
    rules: parseRules(text),
  }));
  return { accessor: "a", policies, defaultPolicy: "deny", keyListPolicy: true };
}

const one = { names: "one" } as const;

describe("an explanation names the deciding rule and the missing rules", () => {
  test("a prefix rule grants too little", () => {
    const input = given('key_prefix "app/" { policy = "read" }');
    expect(explain(input, { permission: "key:write", name: "app/x", ...one })).toEqual({
      Right: "key:write",
      Name: "app/x",
      Names: "one",
      Allowed: "no",
      DecidedBy: { Rule: 'key_prefix "app/" { policy = "read" }', PolicyID: "0", PolicyName: "p0" },
      MissingRules: 'key "app/x" { policy = "write" }',
      BeyondNamespace: false,
      InTheWay: [],
    });
  });

  test("no rule matches", () => {
    const verdict = explain(given(""), { permission: "operator:read", name: "", ...one });
    expect(verdict).toMatchObject({ Allowed: "no", DecidedBy: null, MissingRules: 'operator = "read"' });
  });

  test("an exact deny rule must be removed first", () => {
    const input = given('key_prefix "" { policy = "write" }', 'key "x" { policy = "deny" }');
    expect(explain(input, { permission: "key:read", name: "x", ...one })).toMatchObject({
      Allowed: "no",
      MissingRules: "",
      InTheWay: [{ Rule: 'key "x" { policy = "deny" }', PolicyID: "1", PolicyName: "p1" }],
    });
  });

  test("a prefix check also needs rules for the exceptions under it", () => {
    const input = given('key_prefix "a/" { policy = "write" } key "a/b" { policy = "read" }');
    expect(explain(input, { permission: "key:write", name: "a/", names: "all" })).toMatchObject({
      Allowed: "partly",
      DecidedBy: { Rule: 'key "a/b" { policy = "read" }' },
      MissingRules: 'key "a/b" { policy = "write" }',
    });
  });

  test("a prefix that the default policy denies in part shows a rule that allows the rest", () => {
    const input = given('key_prefix "a/b/" { policy = "read" }');
    expect(explain(input, { permission: "key:read", name: "a/", names: "all" })).toMatchObject({
      Allowed: "partly",
      DecidedBy: { Rule: 'key_prefix "a/b/" { policy = "read" }' },
    });
  });

  test("granting intentions leaves the service permission unchanged", () => {
    const input = given('service_prefix "" { policy = "read" }');
    expect(explain(input, { permission: "intention:write", name: "web", ...one })).toMatchObject({
      DecidedBy: { Rule: 'service_prefix "" { policy = "read" }' },
      MissingRules: 'service "web" { policy = "read", intentions = "write" }',
    });
  });

  test.each(["", 'service_prefix "" { policy = "deny" }'])(
    "granting intentions beside %j denies nothing",
    (text) => {
      expect(explain(given(text), { permission: "intention:write", name: "web", ...one }).MissingRules).toBe(
        'service "web" { policy = "read", intentions = "write" }',
      );
    },
  );

  test("granting a service keeps the permission to write its intentions", () => {
    const input = given('service_prefix "" { policy = "read", intentions = "write" }');
    expect(explain(input, { permission: "service:write", name: "web", ...one }).MissingRules).toBe(
      'service "web" { policy = "write", intentions = "write" }',
    );
  });

  test("mesh falls back to the operator rule", () => {
    expect(explain(given('operator = "read"'), { permission: "mesh:write", name: "", ...one })).toMatchObject(
      {
        DecidedBy: { Rule: 'operator = "read"' },
        MissingRules: 'mesh = "write"',
      },
    );
  });
});

const names = ["", "a", "ab", "b", "é", '"\\${x}', "*"];
const ruled = resources.filter((resource) => resource !== "intention");

const ruleArbitrary: fc.Arbitrary<Rule> = fc
  .record({
    resource: fc.constantFrom<RuleResource>(...ruled, "key", "service", "service"),
    isPrefix: fc.boolean(),
    name: fc.constantFrom(...names),
    level: fc.constantFrom(...levels),
    intentions: fc.constantFrom(undefined, "deny" as const, "read" as const, "write" as const),
  })
  .map(({ resource, isPrefix, name, level: any, intentions }) => {
    const level = any === "list" && resource !== "key" ? "read" : any;
    if (isPlain(resource)) return { resource, scope: "all", name: "", level };
    const rule = { resource, scope: isPrefix ? "prefix" : "exact", name, level } as const;
    return resource === "service" && intentions !== undefined ? { ...rule, intentions } : rule;
  });

const permissions: readonly Permission[] = [
  "key:list",
  ...resources.flatMap((resource) => [`${resource}:read`, `${resource}:write`] as const),
];

test("rules round-trip through rendering and parsing", async () => {
  await fc.assert(
    fc.property(ruleArbitrary, (rule) => {
      expect(parseRules(renderRule(rule)).rules).toEqual([rule]);
    }),
  );
});

test("applying an explanation grants the permission", async () => {
  const query = fc.record({
    permission: fc.constantFrom(...permissions),
    name: fc.constantFrom(...names),
    names: fc.constantFrom("one" as const, "all" as const),
  });
  const sets = fc.array(fc.array(ruleArbitrary, { maxLength: 6 }), { maxLength: 3 });
  await fc.assert(
    fc.property(
      sets,
      query,
      fc.constantFrom("allow", "deny"),
      (policies, { permission, name, names }, defaultPolicy) => {
        const resource = permission.slice(0, permission.indexOf(":")) as RuleResource;
        const request: PermissionQuery = isPlain(resource)
          ? { permission, name: "", names: "one" }
          : { permission, name: permission.startsWith("key:") ? utf8ByteString(name) : name, names };
        const may = (sources: readonly (readonly Rule[])[]): boolean => {
          const authorizer = ruleAuthorizer(inputOf(sources, defaultPolicy));
          return request.names === "all"
            ? authorizer.mayAll(permission, request.name)
            : authorizer.may(permission, request.name);
        };
        const verdict = explain(inputOf(policies, defaultPolicy), request);
        expect(verdict.Allowed === "yes").toBe(may(policies));
        const blockingRules = new Set((verdict.InTheWay ?? []).map((rule) => rule.Rule));
        const cleared = policies.map((rules) => rules.filter((rule) => !blockingRules.has(renderRule(rule))));
        expect(may([...cleared, parseRules(verdict.MissingRules).rules])).toBe(true);
        expect(verdict.MissingRules).not.toContain('"deny"');
      },
    ),
    { numRuns: 250 },
  );
});

function inputOf(
  policies: readonly (readonly Rule[])[],
  defaultPolicy: "allow" | "deny",
): RuleAuthorizerInput {
  return {
    accessor: "",
    policies: policies.map((rules, index) => ({ id: `${index}`, name: "", rules: { rules } })),
    defaultPolicy,
    keyListPolicy: true,
  };
}
