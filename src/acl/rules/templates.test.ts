import { expect, test } from "bun:test";
import { parseStoredRules } from "./parse.ts";
import { ruleAuthorizer } from "./authorizer.ts";
import { serviceIdentityPolicy } from "./built-in.ts";
import { templatedPolicy, templateUseProblem, type TemplateUse } from "./templates.ts";

const use = (name: string, Name?: string): TemplateUse => ({
  TemplateName: `builtin/${name}`,
  TemplateVariables: Name === undefined ? null : { Name },
});

const requests = [
  ["acl:write", ""],
  ["agent:read", "x"],
  ["key:read", "x"],
  ["mesh:read", ""],
  ["node:read", "x"],
  ["node:write", "a"],
  ["query:read", "x"],
  ["service:read", "x"],
  ["service:write", "a"],
  ["service:write", "x"],
] as const;

test.each<[TemplateUse, string]>([
  // A service's sidecar is covered by the comparison with the identity below.
  [use("service", "a"), "node:read x, service:read x, service:write a"],
  [use("node", "a"), "node:write a, service:read x"],
  [use("dns"), "node:read x, query:read x, service:read x"],
  [use("api-gateway", "a"), "mesh:read, node:read x, service:read x, service:write a"],
  [use("nomad-client"), "agent:read x, node:read x, service:read x, service:write a, service:write x"],
  [
    use("nomad-server"),
    "acl:write, agent:read x, node:read x, service:read x, service:write a, service:write x",
  ],
])("%j grants %s", (given, granted) => {
  expect(templateUseProblem(given)).toBeUndefined();
  const policies = [{ id: "", name: "", rules: parseStoredRules(templatedPolicy(given)?.rules ?? "") }];
  const authorizer = ruleAuthorizer({ accessor: "", policies, defaultPolicy: "deny", keyListPolicy: false });
  const allowed = requests.filter(([permission, name]) => authorizer.may(permission, name));
  expect(allowed.map((one) => one.join(" ").trim()).join(", ")).toBe(granted);
});

test("builtin/service has the ID and rules of a service identity", () => {
  const { id, rules } = serviceIdentityPolicy("web");
  expect(templatedPolicy(use("service", "web"))).toMatchObject({ id, rules });
});

test.each<[TemplateUse, string]>([
  [use("constructor"), 'unknown template "builtin/constructor": use one of builtin/api-gateway, '],
  [use("service"), "requires the variable Name"],
  [use("node", ""), "requires the variable Name"],
  [use("dns", "a"), "takes no variables"],
  [use("service", "Web"), "is invalid"],
])("%j is refused", (given, text) => {
  expect(templateUseProblem(given)).toContain(text);
});

test.each(['a" { policy = "write" }\nacl = "write"\nservice "b', "a\\", "${a}", "a\n", ""])(
  "the name %j is refused, and grants nothing if it is stored",
  (name) => {
    expect(templateUseProblem(use("service", name))).toBeDefined();
    expect(templatedPolicy(use("service", name))).toBeUndefined();
  },
);

test("a stored host name with dots and capitals still grants", () => {
  expect(templatedPolicy(use("node", "Db-1.example"))?.rules).toContain('node "Db-1.example"');
});
