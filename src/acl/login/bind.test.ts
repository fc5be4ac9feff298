/** Tests validation and evaluation of binding rules. Messages were recorded from Consul 1.16.4. */
import { expect, test } from "bun:test";
import { AclAuthMethod, AclBindingRule } from "../../wire/structs/acl.ts";
import { evaluateBindingRules, checkBindingRule } from "./bind.ts";
import { ClaimIdentities, jwtSettings } from "./jwt-settings.ts";
import { LoginError } from "./method-error.ts";
import { loginNamespace } from "./namespace-rules.ts";

const settings = jwtSettings({
  JWTValidationPubKeys: ["PEM"],
  ClaimMappings: { team: "a", mail: "mail" },
  ListClaimMappings: { groups: "g" },
});
const people = new ClaimIdentities(settings);
const rule = (given: Partial<AclBindingRule>): AclBindingRule =>
  AclBindingRule.make({ AuthMethod: "q", BindType: "service", BindName: "x", ...given });

const template = (BindName: string, Name?: string): Partial<AclBindingRule> => ({
  BindType: "templated-policy",
  BindName,
  BindVars: Name === undefined ? null : { Name },
});

const badSelector = "invalid Binding Rule: Selector is invalid: ";
const badName = "Invalid Binding Rule: invalid BindName";

test.each<[Partial<AclBindingRule>, string]>([
  [{ Selector: "nope == 1" }, `${badSelector}Selector "nope" is not valid`],
  [{ Selector: "value == 1" }, `${badSelector}Invalid match operator "Equal" for selector "value"`],
  [{ Selector: "list.g == 1" }, `${badSelector}Invalid match operator "Equal" for selector "list.g"`],
  [{ Selector: 'list.g != ""' }, `${badSelector}Invalid match operator "Not Equal" for selector "list.g"`],
  [{ BindName: "" }, "Invalid Binding Rule: no BindName is set"],
  [{ BindType: "" }, "Invalid Binding Rule: no BindType is set"],
  [{ BindType: "zz" }, 'Invalid Binding Rule: unknown BindType "zz"'],
  [{ BindName: "A" }, badName],
  [{ BindName: "-a" }, badName],
  [{ BindName: "$${a}" }, badName],
  [{ BindName: "x".repeat(257) }, badName],
  [{ BindName: "${" }, `${badName}: parse error at 1:3: expected expression but found end of string`],
  [{ BindName: "${a b}" }, `${badName}: parse error at 1:5: expected "}" but found "b"`],
  [{ BindName: "${value.a}-${list.g}" }, `${badName}: 1:14: unknown variable accessed: list.g`],
  [{ BindName: "${upper(value.a)}" }, `${badName}: 1:3: unknown function called: upper`],
  [{ BindType: "role", BindName: "A b" }, badName],
  [{ BindType: "node", BindName: "n.x" }, badName],
  [{ BindType: "policy", BindName: "a b" }, badName],
  [{ BindVars: { Name: "a" } }, 'Invalid Binding Rule: BindVars requires the BindType "templated-policy"'],
  [template("builtin/node"), 'Invalid Binding Rule: "builtin/node" requires the variable Name'],
  [template("builtin/dns", "a"), 'Invalid Binding Rule: "builtin/dns" takes no variables'],
  [
    template("builtin/node", "${value.b}"),
    "Invalid Binding Rule: invalid BindVars: 1:3: unknown variable accessed: value.b",
  ],
])("a rule with %j is refused", (given, text) => {
  expect(() => checkBindingRule(rule(given), people.bindingSchema)).toThrow(new LoginError(text));
});

test.each<Partial<AclBindingRule>>([
  {},
  { Selector: "value.nope == 1" },
  { Selector: '"ops" in list.g and value.a != red' },
  { BindType: "role", BindName: "A${value.a}" },
  { BindType: "policy", BindName: "builtin/global-read-only" },
  template("builtin/service", "app-${value.a}"),
])("a rule with %j is accepted", (given) => {
  expect(() => checkBindingRule(rule(given), people.bindingSchema)).not.toThrow();
});

const ann = people.of({ value: { a: "Blue" }, list: { g: ["ops", "dev"] } });
const bindContext = {
  datacenter: "dc1",
  roleId: (name: string) => (name === "ops" ? "id-1" : undefined),
  policyId: (name: string) => (name === "p-blue" ? "id-2" : undefined),
};
const none = { Policies: [], TemplatedPolicies: [], Roles: [], ServiceIdentities: [], NodeIdentities: [] };

test("rules whose selectors match give identities and roles", () => {
  const rules = [
    rule({ BindName: "web-${value.a}", Selector: "value.a == Blue" }),
    rule({ BindType: "node", BindName: "n-${value.a}", Selector: '"ops" in list.g' }),
    rule({ BindType: "role", BindName: "ops" }),
    rule({ BindType: "role", BindName: "gone" }),
    rule({ BindName: "red", Selector: "value.a == red" }),
    // A missing claim does not equal the empty string.
    rule({ BindName: "nobody", Selector: 'value.mail == ""' }),
    // Stored by a newer version.
    rule({ BindName: "later", Selector: "what.is.this == 1" }),
  ];
  expect(evaluateBindingRules(rules, ann, bindContext)).toEqual({
    ...none,
    Roles: [{ ID: "id-1", Name: "" }],
    ServiceIdentities: [{ ServiceName: "web-blue", Datacenters: null }],
    NodeIdentities: [{ NodeName: "n-blue", Datacenter: "dc1" }],
  });
  expect(evaluateBindingRules([], ann, bindContext)).toEqual(none);
});

test.each([
  ['value.a != ""', "pay"],
  ['not value.a == ""', "pay"],
  ['not (not value.a != "")', "pay"],
  ['value.a != "guests" and value.a != ""', "pay"],
  ['not (value.a == "guests" or value.a == "")', "pay"],
  ['value.a != "" or "ops" in list.g', "pay"],
  ['value.a == ""', "empty"],
  ['not value.a != ""', "empty"],
  ['not ("ops" in list.g or value.a != "")', "empty"],
  ['value.a != "guests"', "pay empty absent"],
  ['not value.a == "guests"', "pay empty absent"],
  ['value.a not contains ""', "absent"],
  ['value.a != "" or "a" not in value', "pay absent"],
])("the selector %s admits: %s", (selector, admitted) => {
  const logins = Object.entries({ pay: { a: "pay" }, empty: { a: "" }, absent: {} });
  const matching = logins.filter(([, value]) => people.of({ value, list: {} }).matches(selector));
  expect(matching.map(([name]) => name).join(" ")).toBe(admitted);
});

test("a missing claim leads neither to a namespace rule's namespace nor past the rule", () => {
  const place = (Selector: string, value: Record<string, string>): string => {
    const NamespaceRules = [
      { Selector: "what.is.this == 1", BindNamespace: "later" },
      { Selector, BindNamespace: "staff" },
      { Selector: "", BindNamespace: "guests" },
    ];
    return loginNamespace(AclAuthMethod.make({ NamespaceRules }), people.of({ value, list: {} }));
  };

  expect(place('value.a != ""', { a: "pay" })).toBe("staff");
  expect(place('value.a != ""', { a: "" })).toBe("guests");
  expect(() => place('value.a != ""', {})).toThrow("its selector needs a missing claim");
  expect(place('"a" in value and value.a != ""', {})).toBe("guests");
});

test("an invalid computed bind name fails the login and is reported", () => {
  const odd = people.of({ value: { a: "a b" }, list: {} });
  expect(() => evaluateBindingRules([rule({ BindName: "${value.a}" })], odd, bindContext)).toThrow(
    new LoginError('computed "service" bind name for bind target is invalid: "a b"'),
  );
  expect(() => evaluateBindingRules([rule({ BindName: "${value.b}" })], odd, bindContext)).toThrow(
    'cannot compute "service" bind name for bind target: 1:3: unknown variable accessed: value.b',
  );
});

test("rules bind existing policies, and templates with their variables", () => {
  const rules = [
    rule({ BindType: "policy", BindName: "p-${value.a}" }),
    rule({ BindType: "policy", BindName: "gone" }),
    rule(template("builtin/service", "app-${value.a}")),
    rule(template("builtin/dns")),
    rule({ ...template("builtin/nomad-server"), Selector: "value.a == red" }),
  ];
  expect(evaluateBindingRules(rules, ann, bindContext)).toMatchObject({
    Policies: [{ ID: "id-2" }],
    TemplatedPolicies: [
      { TemplateName: "builtin/service", TemplateVariables: { Name: "app-blue" } },
      { TemplateName: "builtin/dns", TemplateVariables: null },
    ],
  });
});

test("a claim can neither inject rules nor choose the template", () => {
  const bind = (given: Partial<AclBindingRule>, a: string) => (): unknown =>
    evaluateBindingRules([rule(given)], people.of({ value: { a }, list: {} }), bindContext);
  expect(bind(template("builtin/service", "${value.a}"), 'x" {} acl = "write')).toThrow("is invalid");
  expect(bind(template("builtin/${value.a}"), "nomad-server")).toThrow("unknown template");
});
