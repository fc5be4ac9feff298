/** Tests the flags and output for templated policies, token names and bind variables. */
import { expect, test } from "bun:test";
import { runFake, type FakeOutcome, type FakeReply, type SentRequest } from "../../testing/fake-host.ts";

const id = "cccccccc-1111-4222-8333-444444444444";
const service = (Name: string): object => ({ TemplateName: "builtin/service", TemplateVariables: { Name } });
const dns = { TemplateName: "builtin/dns" };
const template = {
  TemplateName: "builtin/service",
  Schema: "{}",
  Template: '\nservice "{{.Name}}" {}',
  Description: "d",
};
const synthetic = (name: string): object => ({
  Name: "synthetic-policy-1",
  Description: "synthetic policy generated from templated policy: builtin/service",
  Rules: `\nservice "${name}" {\n}\nservice "${name}-sidecar-proxy" {\n}`,
});
const TemplatedPolicies = [{ ...service("old"), Datacenters: ["dc1"] }];
const rule = {
  ID: id,
  AuthMethod: "m",
  BindType: "templated-policy",
  BindName: "builtin/node",
  BindVars: { Name: "n" },
};

const rows: Readonly<Record<string, object>> = {
  [`/v1/acl/token/${id}`]: {
    AccessorID: id,
    Name: "before",
    TemplatedPolicies,
    ExpandedPolicies: ["x", "old"].map(synthetic),
  },
  [`/v1/acl/role/${id}`]: { ID: id, Name: "r", TemplatedPolicies },
  [`/v1/acl/binding-rule/${id}`]: rule,
  "/v1/acl/auth-method/m": { Name: "m", Type: "jwt", TokenNameFormat: "f" },
  "/v1/acl/templated-policies": { "builtin/service": template, "builtin/dns": dns },
  "/v1/acl/templated-policy/name/builtin/service": template,
  "/v1/acl/templated-policy/preview/builtin/service": synthetic("web"),
};

function respond({ method, target, body }: SentRequest): FakeReply {
  return { body: method === "PUT" ? body : JSON.stringify(rows[target.replace(/\?.*$/u, "")]) };
}

const run = (line: string, stdin = ""): Promise<FakeOutcome> =>
  runFake(["acl", ...line.split(" ")], { respond, stdin });
const sentBy = async (line: string, stdin?: string): Promise<Record<string, unknown>> =>
  JSON.parse((await run(line, stdin)).sent.at(-1)?.body ?? "") as Record<string, unknown>;

const [updateToken, updateRole] = [`token update -accessor-id=${id}`, `role update -id=${id}`];

test.each<[string, object]>([
  [
    "token create -name=n -templated-policy=builtin/service -var=name:web",
    { Name: "n", TemplatedPolicies: [service("web")] },
  ],
  ["role create -name=r -templated-policy=builtin/dns", { TemplatedPolicies: [dns] }],
  [`${updateToken} -description=d`, { Name: "before", TemplatedPolicies }],
  [
    `${updateToken} -name=n -append-templated-policy=builtin/dns`,
    { Name: "n", TemplatedPolicies: [service("old"), dns] },
  ],
  [`${updateToken} -name=`, { Name: "", TemplatedPolicies }],
  [`${updateToken} -replace-templated-policy=builtin/dns`, { TemplatedPolicies: [dns] }],
  [`${updateRole} -description=d`, { TemplatedPolicies }],
  [
    `${updateRole} -append-templated-policy=builtin/service -var=name:old`,
    { TemplatedPolicies: [{ Datacenters: [] }] },
  ],
  [`${updateRole} -no-merge -append-templated-policy=builtin/dns`, { TemplatedPolicies: [dns] }],
  [
    "binding-rule create -method=m -bind-type=templated-policy -bind-name=t -bind-vars=name=${a}",
    { BindVars: { Name: "${a}" } },
  ],
  [`binding-rule update -id=${id} -description=d`, { BindVars: { Name: "n" } }],
  [`binding-rule update -id=${id} -bind-var=Name:x`, { BindVars: { Name: "x" } }],
  ["auth-method create -name=m -type=jwt -token-name-format=g", { TokenNameFormat: "g" }],
  ["auth-method update -name=m -description=d", { TokenNameFormat: "f" }],
  ["templated-policy preview -name=builtin/service -var=name:web", { Name: "web" }],
])("acl %s", async (line, body) => {
  expect(await sentBy(line)).toMatchObject(body);
});

test("-name= fails at an agent that keeps the name", async () => {
  const outcome = await runFake(["acl", ...updateToken.split(" "), "-name="], {
    respond: (request) => respond({ ...request, method: "GET" }),
  });
  expect(outcome.exit).toBe(1);
  expect(outcome.stderr).toContain("the agent kept the token's name");
});

test("another bind type drops the variables, and an empty file the templated policies", async () => {
  expect(await sentBy(`binding-rule update -id=${id} -bind-type=role -bind-name=r`)).not.toHaveProperty(
    "BindVars",
  );
  expect(await sentBy(`${updateToken} -replace-templated-policy-file=-`)).not.toHaveProperty(
    "TemplatedPolicies",
  );
});

test.each([
  `TemplatedPolicy "builtin/service" { Name = "a" }
   TemplatedPolicy "builtin/service" { name = "b" Datacenters = ["dc2"] }
   TemplatedPolicy "builtin/dns" {}`,
  '{"TemplatedPolicy": {"builtin/service": [{"Name": "a"}, {"Name": "b", "Datacenters": ["dc2"]}], "builtin/dns": {}}}',
])("the file %s", async (file) => {
  expect(await sentBy("token create -templated-policy-file=-", file)).toMatchObject({
    TemplatedPolicies: [service("a"), { ...service("b"), Datacenters: ["dc2"] }, dns],
  });
});

test.each<[string, string, string?]>([
  ["token create -templated-policy=a -templated-policy-file=-", "Cannot combine"],
  [`${updateRole} -append-templated-policy=a -replace-templated-policy-file=-`, "Cannot combine"],
  ["token create -policy-name=p -var=name:a", "-var requires exactly one -templated-policy"],
  ["token create -templated-policy=a -var=nmae:a", 'Malformed -var argument: "nmae:a"'],
  ["token create -templated-policy=a -var=name:a -var=name:b", "more than once"],
  ["token create -templated-policy-file=-", 'unknown key "Policy"', 'Policy "a" {}'],
  ["token create -templated-policy-file=-", 'invalid key "Name" in "a"', 'TemplatedPolicy "a" { Name = 1 }'],
  ["token create -templated-policy-file=-", "TemplatedPolicy must be a block", 'TemplatedPolicy = "a"'],
  ["templated-policy preview -file=-", "exactly one templated policy"],
])("acl %s fails with %s", async (line, text, file = "") => {
  const { stderr, sent } = await run(line, file);
  expect(stderr).toContain(text);
  expect(sent.filter(({ method }) => method !== "GET")).toEqual([]);
});

test.each([
  ["templated-policy list", "builtin/dns\nbuiltin/service\n"],
  [
    "templated-policy read -name=builtin/service",
    "acl token create -templated-policy builtin/service -var name:api\n",
  ],
  ["templated-policy read -name=builtin/service -meta", 'Raw Template:\nservice "{{.Name}}" {}\n'],
  ["templated-policy preview -name=builtin/service -var=name:web", 'service "web" {'],
  [`token read -accessor-id=${id}`, "Name:             before\n"],
  [
    `role read -id=${id}`,
    "Templated Policies:\n   builtin/service\n      Name: old\n      Datacenters: dc1\n",
  ],
  [`token read -accessor-id=${id} -expanded`, '\t\tDatacenters: dc1\n\t\tRules:\n\t\t\tservice "old" {\n'],
  [`token read -accessor-id=${id} -format=json`, '"TemplateVariables": {\n                "Name": "old"'],
  [`binding-rule read -id=${id}`, "BindVars:     Name=n\n"],
  ["auth-method read -name=m", "TokenNameFormat: f\n"],
])("acl %s prints its fields", async (line, text) => {
  expect((await run(line)).stdout).toContain(text);
});
