/** `config sync` fails rather than leave access that the files do not grant, and names grants without effect. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rootCertificates } from "node:tls";
import { jwtMethod, noRules, readRule, signedJwt, World, type Files, type Token } from "./world.ts";

const world = new World();
beforeAll(() => world.startAlone());
afterAll(() => world[Symbol.asyncDispose]());

const rule = (BindName: string, Selector: string | null = "", BindType = "role"): object => ({
  BindType,
  BindName,
  Selector,
});
const addMethod = (Name: string, more: object = {}): Promise<unknown> =>
  world.call("PUT acl/auth-method", { ...jwtMethod, Name, ...more });
const addRule = async (AuthMethod: string, body: object): Promise<string> =>
  (await world.call<{ ID: string }>("PUT acl/binding-rule", { AuthMethod, ...body })).ID;
const failure = (part: string): { exit: number; text: string } => ({
  exit: 1,
  text: expect.stringContaining(part),
});

test("an unmapped claim fails the plan under a negation, and otherwise warns", async () => {
  await addMethod("claims");
  await world.call("PUT acl/auth-method", {
    Name: "aws",
    Type: "aws-iam",
    Config: {
      BoundIAMPrincipalARNs: ["arn:aws:iam::123456789012:role/a"],
      EnableIAMEntityDetails: true,
      IAMEntityTags: ["team"],
    },
  });
  await world.call("PUT acl/auth-method", {
    Name: "aws-plain",
    Type: "aws-iam",
    Config: { BoundIAMPrincipalARNs: ["arn:aws:iam::123456789012:role/a"] },
  });
  const outcome = async (method: string, selector: string): Promise<string> => {
    const rules = [rule("a", "", "service"), rule("b", selector, "service")];
    const { exit, text } = await world.sync(
      { [`binding-rules/${method}.json`]: rules },
      "claims",
      "-dry-run",
    );
    if (exit === 0) return text.includes("maps no claim") ? "warns" : "passes";
    return /Nothing was written:\n.*json:7: the auth method maps no claim/u.test(text) ? "fails" : text;
  };
  for (const [method, selector, expected] of [
    ["claims", 'value.teem != "a"', "fails"],
    ["claims", 'value.team == "a" and not (value.team == "b" or value.teem == "c")', "fails"],
    ["claims", '"a" not in list.groups', "fails"],
    ["claims", "list.groups is empty", "fails"],
    ["claims", '"teem" not in value', "fails"],
    ["claims", 'value.team != "a" and value.teem == "b"', "warns"],
    ["claims", 'not (value.team == "a") and "team" in value and value is not empty', "passes"],
    ["aws", 'entity_tags.teem != "a"', "fails"],
    ["aws", 'entity_tags.team != "a" and "b" not in entity_name', "passes"],
    ["aws", 'entity_path != "/contractors/"', "passes"],
    ["aws-plain", 'entity_path != "/contractors/"', "fails"],
    ["aws-plain", '"staff" in entity_path', "warns"],
  ] as const) {
    expect(await outcome(method, selector), selector).toBe(expected);
  }
});

test("an unchanged rule with an unmapped claim warns, also with a read-only token", async () => {
  await addMethod("remapped");
  const files = { "binding-rules/remapped.json": [rule("a", 'value.team != "c"', "service")] };
  await world.apply(files, "remapped");
  const { SecretID } = await world.tokenWith("acl-reader", 'acl = "read"');
  const check = (): Promise<string> => world.apply(files, "remapped", `-check -kind=acl -token=${SecretID}`);
  expect(await check()).not.toContain("Warning");

  const Config = { ...jwtMethod.Config, ClaimMappings: { team: "group" } };
  await world.call("PUT acl/auth-method/remapped", { ...jwtMethod, Name: "remapped", Config });
  expect(await check()).toContain("Warning: binding-rules/remapped.json: the auth method maps no claim");
});

test("a selector of null is refused, and an absent one matches every login", async () => {
  await addMethod("open");
  const files = (one: object): Files => ({ "binding-rules/open.json": [one] });
  expect(await world.sync(files(rule("a", null)), "open")).toEqual(failure("open.json:5: Selector is null"));
  const absent = { BindType: "service", BindName: "a", BindVars: null };
  expect(await world.apply(files(absent), "open", "-dry-run")).toContain("1 to create");
});

test("an unmarked rule with a new rule's target fails the first sync of its method, and later ones warn", async () => {
  await Promise.all([addMethod("first"), addMethod("second")]);
  const files = (...rules: readonly object[]): Files => ({ "binding-rules/first.json": rules });
  const [wide, narrow] = [rule("ops", "", "service"), rule("ops", 'value.team == "ops"', "service")];
  const id = await addRule("first", wide);
  await addRule("second", rule("dev", "", "service"));
  await addRule("first", rule("dev", "", "node"));
  // The owner's rules of another method do not count.
  await world.apply({ "binding-rules/second.json": [narrow] }, "ops");

  expect(await world.sync(files(narrow), "ops")).toEqual({
    exit: 1,
    text: expect.stringMatching(
      new RegExp(`^Error! Nothing was written:\\n.*${id}.*To keep it, add it`, "u"),
    ),
  });
  expect(await world.apply(files(narrow, wide), "ops", "-dry-run")).not.toContain("Warning");
  const describe = (text: string): Promise<unknown> =>
    world.run(["acl", "binding-rule", "update", `-id=${id}`, `-description=${text}`]);
  await describe("[managed-by: terraform]");
  expect(await world.apply(files(narrow), "ops", "-dry-run")).not.toContain("Warning");
  await describe("[managed-by: ]");

  const other = rule("dev", 'value.team == "dev"', "service");
  expect(await world.apply(files(other), "ops")).not.toContain("Warning");
  for (const flag of ["", "-check"]) {
    expect(await world.apply(files(other, narrow), "ops", flag)).toContain(
      `Warning: binding-rules/first.json: the binding rule ${id}`,
    );
  }
});

test("a rule that is only adopted warns of an unmarked one with its target", async () => {
  await addMethod("adopted");
  const [filed, unfiled] = [
    rule("a", 'value.team == "a"', "service"),
    rule("a", 'value.team == "b"', "service"),
  ];
  await addRule("adopted", filed);
  const id = await addRule("adopted", unfiled);
  expect(await world.apply({ "binding-rules/adopted.json": [filed] }, "adopted")).toContain(id);
});

test("the plan names an unknown datacenter, and a policy without a rule", async () => {
  const terraform = `resource "consul_acl_policy" "a" {\n  rules = <<EOT\n${readRule}EOT\n}\n`;
  const files = {
    "policies/comma.hcl": readRule,
    "policies/comma.meta.json": { Datacenters: "dc1,dc2" },
    "policies/here.hcl": readRule,
    "policies/here.meta.json": { Datacenters: "dc1" },
    "policies/none.hcl": noRules,
    "policies/pasted.hcl": terraform,
    "policies/tenant.hcl": 'namespace "team" { policy = "read" }',
    "roles/far.json": {
      ServiceIdentities: [{ ServiceName: "a", Datacenters: ["dc1", "dc3"] }],
      TemplatedPolicies: [{ TemplateName: "builtin/dns", Datacenters: ["dc4"] }],
      NodeIdentities: [{ NodeName: "a", Datacenter: "dc5" }],
    },
  };
  expect<unknown>((await world.apply(files, "void")).match(/(?<=Warning: ).*?(?=, )/gu)).toEqual([
    'policies/comma.hcl: it is limited to the datacenter "dc1,dc2"',
    "policies/pasted.hcl: the file has no ACL rule",
    ...["dc3", "dc4", "dc5"].map((name) => `roles/far.json: it is limited to the datacenter "${name}"`),
  ]);
});

test("-prune fails while a rule can bind a remaining role that links a deleted policy", async () => {
  await addMethod("teams");
  const role = { "roles/t-a.json": { Policies: [{ Name: "gone" }] } };
  await world.apply({ ...role, "policies/gone.hcl": readRule }, "teams");
  await addRule("teams", rule("u-${value.team}"));
  expect(await world.apply(role, "teams", "-prune")).toContain("keep    acl-policy gone");

  const id = await addRule("teams", rule("t-${value.team}"));
  expect(await world.sync(role, "teams", "-prune")).toEqual(
    failure(`acl-policy gone: the binding rule ${id} holds it`),
  );
  expect(await world.apply({}, "teams", "-prune -allow-empty")).toContain("2 to delete");
});

test("-prune fails while a rule names a deleted role, and passes once the rule goes or the role is renamed", async () => {
  await addMethod("named");
  const files = (role: string, bound = role): Files => ({
    [`roles/${role}.json`]: { Description: "a" },
    "binding-rules/named.json": [rule(bound)],
  });
  await world.apply(files("old"), "named");
  const held = await world.sync(files("new", "old"), "named", "-prune -dry-run");
  expect(held).toEqual(failure('acl role update -id=ID -name=NAME" before the sync'));
  expect((await world.sync(files("new", "old"), "named", "-prune -check")).exit).toBe(2);
  expect(await world.apply(files("new"), "named", "-prune -dry-run")).toContain("delete  acl-role old");

  const { ID } = await world.call<{ ID: string }>("GET acl/role/name/old");
  await world.call("PUT acl/token", { Roles: [{ ID }] });
  await world.run(`acl role update -id=${ID} -name=new`);
  await world.apply(files("new"), "named", "-prune");
});

const pruneAll = "-kind=acl -prune -allow-empty";

test("-prune keeps a denial that a variable binds while a deleted role still reaches logins", async () => {
  await addMethod("limits");
  const kept = { "policies/reader.hcl": readRule };
  const dropped = {
    "policies/no-db.hcl": 'key "db" { policy = "deny" }',
    "roles/everyone.json": { Policies: [{ Name: "reader" }] },
    "roles/limit-ops.json": { Policies: [{ Name: "no-db" }] },
  };
  await world.apply({ ...kept, ...dropped }, "limits");
  const naming = await addRule("limits", rule("everyone"));
  await addRule("limits", rule("limit-${value.team}"));
  expect(await world.sync(kept, "limits", "-prune")).toEqual(failure("0 to delete"));

  const token = await world.call<Token>("POST acl/login", { AuthMethod: "limits", BearerToken: signedJwt() });
  expect(await world.run(`kv get -token=${token.SecretID} db`)).toEqual(failure("Permission denied"));
  await world.call(`DELETE acl/token/${token.AccessorID}`);
  await world.call(`DELETE acl/binding-rule/${naming}`);
  expect(await world.apply(kept, "limits", "-prune")).toContain("3 to delete");
});

test("-prune fails while a login can get a role that a namespace without tokens keeps", async () => {
  const role = { Description: "a" };
  await world.apply({ "roles/v-ops.json": role, "roles/w-ops.json": role }, "vendor");
  await world.call("PUT namespace", { Name: "empty", ACLs: { RoleDefaults: [{ Name: "v-ops" }] } });
  await addMethod("vendors");
  await addRule("vendors", rule("w-${value.team}"));
  // A kept role that reaches nobody holds up no other deletion.
  expect(await world.apply({}, "vendor", pruneAll)).toMatch(
    /^keep +acl-role v-ops .*\ndelete +acl-role w-ops/u,
  );

  const expectHeldBy = async (id: string, query = ""): Promise<void> => {
    expect(await world.sync({}, "vendor", pruneAll)).toEqual(
      failure(`v-ops: the binding rule ${id} holds it`),
    );
    expect((await world.sync({}, "vendor", `${pruneAll} -check`)).exit).toBe(2);
    await world.call(`DELETE acl/binding-rule/${id}${query}`);
    await world.apply({}, "vendor", `${pruneAll} -check`);
  };
  await expectHeldBy(await addRule("vendors", rule("v-${value.team}")));

  const service = rule("a", "", "service");
  await addMethod("entering", { NamespaceRules: [{ BindNamespace: "empty" }] });
  await expectHeldBy(await addRule("entering", service));

  await world.call("PUT acl/auth-method?ns=empty", jwtMethod);
  const body = { AuthMethod: jwtMethod.Name, ...service };
  await expectHeldBy(
    (await world.call<{ ID: string }>("PUT acl/binding-rule?ns=empty", body)).ID,
    "?ns=empty",
  );

  // The plan's own rules count as it leaves them.
  const files = (...rules: readonly object[]): Files => ({ "binding-rules/entering.json": rules });
  await world.apply(files(service), "vendor");
  expect(await world.sync(files(service), "vendor", "-prune")).toEqual(failure("holds it"));
  await world.apply(files(), "vendor", "-prune -allow-empty");
});

test("a rule of the default namespace holds a namespace's role only if its method can log in there", async () => {
  await world.call("PUT namespace", { Name: "tenant" });
  const binding = (BindNamespace: string): object => ({ NamespaceRules: [{ BindNamespace }] });
  const kubernetes = (more: object): object => ({
    Type: "kubernetes",
    Config: { Host: world.url, CACert: rootCertificates[0], ServiceAccountJWT: signedJwt(), ...more },
  });
  const prefixed = { MapNamespaces: true, ConsulNamespacePrefix: "k-" };
  const methods = {
    "in-exact": binding("Tenant"),
    "in-mapped": kubernetes({ MapNamespaces: true }),
    "in-overridden": kubernetes({ ...prefixed, ConsulNamespaceOverrides: { a: "tenant" } }),
    "in-variable": binding("ten${value.team}"),
    "out-exact": binding("other"),
    "out-plain": {},
    "out-prefixed": kubernetes(prefixed),
    "out-unmapped": kubernetes({}),
    "out-variable": binding("x-${value.team}"),
  };
  for (const [name, method] of Object.entries(methods)) {
    await addMethod(name, method);
    await addRule(name, rule(name));
  }

  const names = Object.keys(methods);
  const flags = `-namespace=tenant ${pruneAll}`;
  await world.apply(
    Object.fromEntries(names.map((name) => [`roles/${name}.json`, { Description: "a" }])),
    "t",
    flags,
  );
  const { exit, text } = await world.sync({}, "t", flags);
  expect<unknown>([exit, text.match(/(?<=^keep +acl-role )\S+/gmu)]).toEqual([
    1,
    names.filter((name) => name.startsWith("in-")),
  ]);
});

test("-hidden skips the .gitkeep of an export, and -strict still checks its folder", async () => {
  await world.call("POST query", { Name: "stray", Service: { Service: "web" } });
  const flags = "-hidden -check -strict -allow-empty -kind=prepared-query";
  expect(await world.sync({ "queries/.gitkeep": "" }, "keep", flags)).toEqual({
    exit: 2,
    text: expect.stringContaining("extra   prepared-query stray"),
  });
});
