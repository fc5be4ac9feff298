import { describe, expect, test } from "bun:test";
import {
  runFake,
  type FakeOutcome,
  type FakeReply,
  type FakeWorld,
  type SentRequest,
} from "../../testing/fake-host.ts";

const policy = {
  ID: "aaaaaaaa-1111-4222-8333-444444444444",
  Name: "web-config",
  Description: "what web reads",
  Datacenters: ["dc1", "dc2"],
  Rules: 'key_prefix "web/" { policy = "read" }',
  Hash: "AQID",
  CreateIndex: 7,
  ModifyIndex: 9,
};
const role = {
  ID: "bbbbbbbb-1111-4222-8333-444444444444",
  Name: "web",
  Description: "",
  Policies: [{ ID: policy.ID, Name: policy.Name }],
  ServiceIdentities: [{ ServiceName: "web" }],
  NodeIdentities: [{ NodeName: "n1", Datacenter: "dc1" }],
  Hash: "AQID",
  CreateIndex: 7,
  ModifyIndex: 9,
};
const token = {
  AccessorID: "cccccccc-1111-4222-8333-444444444444",
  SecretID: "dddddddd-1111-4222-8333-444444444444",
  Description: "Web in Paris",
  Policies: [{ ID: policy.ID, Name: policy.Name }],
  Roles: [{ ID: role.ID, Name: role.Name }],
  ServiceIdentities: [{ ServiceName: "web", Datacenters: ["dc1"] }],
  NodeIdentities: [{ NodeName: "n1", Datacenter: "dc1" }],
  Local: false,
  ExpirationTime: "2026-12-23T09:00:00+01:00",
  CreateTime: "2026-12-22T02:30:00.25Z",
  Hash: "AQID",
  CreateIndex: 7,
  ModifyIndex: 9,
};
const rule = {
  ID: "eeeeeeee-1111-4222-8333-444444444444",
  Description: "staff",
  AuthMethod: "sso",
  Selector: "value.team==web",
  BindType: "role",
  BindName: "web",
  CreateIndex: 7,
  ModifyIndex: 9,
};
const method = {
  Name: "sso",
  Type: "jwt",
  Description: "staff",
  MaxTokenTTL: "10m0s",
  Config: { BoundIssuer: "idp", BoundAudiences: ["consul"] },
  CreateIndex: 7,
  ModifyIndex: 9,
};

const rows: Readonly<Record<string, object>> = {
  [`/v1/acl/policy/${policy.ID}`]: policy,
  "/v1/acl/policy/name/web-config": policy,
  "/v1/acl/policies": [policy],
  [`/v1/acl/role/${role.ID}`]: role,
  "/v1/acl/role/name/web": role,
  "/v1/acl/roles": [role],
  [`/v1/acl/token/${token.AccessorID}`]: token,
  "/v1/acl/tokens": [token, { ...token, AccessorID: "cccccccd-1111-4222-8333-444444444444" }],
  "/v1/acl/token/self": token,
  [`/v1/acl/binding-rule/${rule.ID}`]: rule,
  "/v1/acl/binding-rules": [rule],
  "/v1/acl/auth-method/sso": method,
  "/v1/acl/auth-methods": [method],
};

/** Fake agent that serves these rows and echoes writes. */
function respond({ method: verb, target, body }: SentRequest): FakeReply {
  if (verb === "PUT") return { body };
  if (verb === "DELETE") return { body: "true" };
  const row = rows[target.replace(/\?.*$/u, "")];
  return row === undefined ? { status: 404, body: "none" } : { body: JSON.stringify(row) };
}

async function run(line: string, world: FakeWorld = {}): Promise<FakeOutcome> {
  const words = line.match(/(?:'[^']*'|[^\s'])+/gu) ?? [];
  return runFake(
    words.map((word) => word.replaceAll("'", "")),
    { respond, ...world },
  );
}

/** The bodies of all writes. */
function written({ sent }: FakeOutcome): readonly unknown[] {
  return sent
    .filter((one) => one.method === "PUT")
    .map((one) => JSON.parse(one.body === "" ? "null" : one.body));
}

describe("pretty format", () => {
  test.each([
    {
      line: "acl policy read -name=web-config -meta",
      shown: `ID:           ${policy.ID}
Name:         web-config
Description:  what web reads
Datacenters:  dc1, dc2
Hash:         010203
Create Index: 7
Modify Index: 9
Rules:
key_prefix "web/" { policy = "read" }
`,
    },
    {
      line: "acl role list",
      shown: `web:
   ID:           ${role.ID}
   Description:${"  "}
   Policies:
      ${policy.ID} - web-config
   Service Identities:
      web (Datacenters: all)
   Node Identities:
      n1 (Datacenter: dc1)

`,
    },
    {
      line: "acl token read -self",
      shown: `AccessorID:       ${token.AccessorID}
SecretID:         ${token.SecretID}
Description:      Web in Paris
Local:            false
Create Time:      2026-12-22 02:30:00.25 +0000 UTC
Expiration Time:  2026-12-23 09:00:00 +0100 +0100
Policies:
   ${policy.ID} - web-config
Roles:
   ${role.ID} - web
Service Identities:
   web (Datacenters: dc1)
Node Identities:
   n1 (Datacenter: dc1)

`,
    },
    {
      line: "acl binding-rule list -method=sso",
      shown: `${rule.ID}:
   AuthMethod:   sso
   Description:  staff
   BindType:     role
   BindName:     web
   Selector:     value.team==web

`,
    },
    {
      line: "acl auth-method read -name=sso",
      shown: `Name:          sso
Type:          jwt
Description:   staff
MaxTokenTTL:   10m0s
Config:
{
  "BoundAudiences": [
    "consul"
  ],
  "BoundIssuer": "idp"
}
`,
    },
  ])("$line", async ({ line, shown }) => {
    expect(await run(line)).toMatchObject({ exit: 0, stdout: shown, stderr: "" });
  });

  test("an empty list is silent", async () => {
    const none = { respond: (): FakeReply => ({ body: "[]" }) };
    expect(await run("acl auth-method list", none)).toMatchObject({ exit: 0, stdout: "", stderr: "" });
    expect(await run("acl auth-method list -format=json", none)).toMatchObject({ stdout: "[]\n" });
  });

  test("an expanded token shows the rules of all its policies, roles and identities", async () => {
    const synthetic = {
      ...policy,
      ID: "synthetic",
      Description: 'synthetic policy for service identity "web"',
      Rules: '\nservice "web" {\n\tpolicy = "write"\n}',
    };
    const expanded = {
      ...token,
      NodeIdentities: null,
      ExpandedPolicies: [policy, synthetic],
      ExpandedRoles: [{ ...role, ServiceIdentities: null, NodeIdentities: null }],
      AgentACLDefaultPolicy: "deny",
      AgentACLDownPolicy: "extend-cache",
      ResolvedByAgent: "n1",
    };
    const { stdout, sent } = await run(`acl token read -expanded -accessor-id=${token.AccessorID}`, {
      respond: () => ({ body: JSON.stringify(expanded) }),
    });
    expect(sent.map((one) => one.target)).toEqual([`/v1/acl/token/${token.AccessorID}?expanded=true`]);
    const rules = `\t\tDescription: what web reads\n\t\tRules:\n\t\t\t${policy.Rules}\n\n`;
    expect(stdout).toContain(`Policies:\n\tPolicy Name: web-config\n\t\tID: ${policy.ID}\n${rules}`);
    expect(stdout).toContain(
      `Service Identities:\n\tName: web (Datacenters: dc1)\n\t\tDescription: ${synthetic.Description}\n` +
        '\t\tRules:\n\t\t\tservice "web" {\n\t\t\t\tpolicy = "write"\n\t\t\t}\n\n',
    );
    expect(stdout).toContain(
      `Roles:\n\tRole Name: web\n\t\tID: ${role.ID}\n\t\tDescription: \n\t\tPolicies:\n`,
    );
    expect(stdout).toContain("Default Policy: deny\n");
  });
});

test.each([
  { line: "acl policy read -name=web-config", fields: { ...policy } },
  { line: "acl policy list", fields: [{ ...policy, Rules: undefined }] },
  { line: "acl role read -name=web", fields: { ...role } },
  { line: "acl token read -self", fields: { ...token } },
  { line: `acl binding-rule read -id=${rule.ID}`, fields: { ...rule } },
  { line: "acl auth-method read -name=sso", fields: { ...method } },
  { line: "acl auth-method list", fields: [{ ...method, Config: undefined }] },
])("JSON output has every field: $line", async ({ line, fields }) => {
  const { exit, stdout } = await run(`${line} -format=json`);
  expect(exit).toBe(0);
  expect(JSON.parse(stdout)).toEqual(JSON.parse(JSON.stringify(fields)));
});

describe("rules source", () => {
  const rules = 'key "ä" { policy = "read" }\r\n';
  const utf16 = Uint8Array.from([
    0xff,
    0xfe,
    ...new Uint8Array(Uint16Array.from(rules, (unit) => unit.charCodeAt(0)).buffer),
  ]);
  test.each([
    {
      way: "a file with a byte-order mark",
      argument: "@r.hcl",
      world: { files: { "r.hcl": `\ufeff${rules}` } },
    },
    { way: "a file in UTF-16", argument: "@r.hcl", world: { files: { "r.hcl": utf16 } } },
    { way: "standard input", argument: "-", world: { stdin: rules } },
  ])("$way", async ({ argument, world }) => {
    const outcome = await run(`acl policy create -name=p -valid-datacenter=dc1 -rules=${argument}`, world);
    expect(written(outcome)).toEqual([{ Name: "p", Datacenters: ["dc1"], Rules: rules }]);
    expect(outcome.exit).toBe(0);
  });
});

describe("an update sends the complete row", () => {
  async function expectUpdate(line: string, path: string, body: object): Promise<void> {
    const outcome = await run(line);

    expect(outcome.stderr.replace(/^merge-policies is deprecated.*\n/u, "")).toBe("");
    const writes = outcome.sent.filter((one) => one.method !== "GET");
    expect(writes.map(({ target }) => target)).toEqual([`/v1/acl/${path}`]);
    expect(written(outcome)).toEqual([body]);
  }

  test.each([
    {
      line: "acl policy update -id=aaaa -name=better",
      path: `policy/${policy.ID}`,
      body: { ...policy, Name: "better", Hash: undefined, CreateIndex: undefined, ModifyIndex: undefined },
    },
    {
      line: "acl policy update -name=web-config -no-merge",
      path: `policy/${policy.ID}`,
      body: { ID: policy.ID, Name: "web-config" },
    },
    {
      line: "acl role update -id=bbbb -service-identity=web:dc2 -node-identity=n2:dc1 -policy-name=more",
      path: `role/${role.ID}`,
      body: {
        ...role,
        Description: undefined,
        Policies: [...role.Policies, { Name: "more" }],
        ServiceIdentities: [{ ServiceName: "web", Datacenters: ["dc2"] }],
        NodeIdentities: [...role.NodeIdentities, { NodeName: "n2", Datacenter: "dc1" }],
      },
    },
    {
      line: "acl binding-rule update -id=eeee -description=new",
      path: `binding-rule/${rule.ID}`,
      body: { ...rule, Description: "new" },
    },
    {
      line: "acl auth-method update -name=sso -max-token-ttl=1h",
      path: "auth-method/sso",
      body: { ...method, MaxTokenTTL: "1h0m0s" },
    },
  ])("$line", ({ line, path, body }) => expectUpdate(line, path, body));

  const service = { ServiceName: "db", Datacenters: [] };
  const node = { NodeName: "n2", Datacenter: "dc2" };
  test.each([
    { flags: "-description=new", changed: { Description: "new" } },
    {
      flags: "-policy-name=other -append-role-name=more",
      changed: { Policies: [{ Name: "other" }], Roles: [...token.Roles, { Name: "more" }] },
    },
    {
      flags: "-merge-policies -policy-name=web-config -policy-name=more",
      changed: { Policies: [...token.Policies, { Name: "more" }] },
    },
    { flags: "-service-identity=db", changed: { ServiceIdentities: [service] } },
    { flags: "-node-identity=n2:dc2", changed: { NodeIdentities: [node] } },
    {
      flags: "-service-identity=db -append-node-identity=n2:dc2",
      changed: { ServiceIdentities: [service], NodeIdentities: [...token.NodeIdentities, node] },
    },
    {
      flags: "-append-service-identity=db -node-identity=n2:dc2",
      changed: { ServiceIdentities: [...token.ServiceIdentities, service], NodeIdentities: [node] },
    },
  ])("acl token update $flags", ({ flags, changed }) => {
    const line = `acl token update -accessor-id=${token.AccessorID} ${flags}`;
    return expectUpdate(line, `token/${token.AccessorID}`, { ...token, ...changed });
  });
});

test("token create sends links, identities and TTL", async () => {
  const outcome = await run(
    "acl token create -policy-id=aaaa -role-name=web -service-identity=web:dc1,dc2 -node-identity=n1:dc1 -expires-ttl=90m -local",
  );
  expect(written(outcome)).toEqual([
    {
      Local: true,
      ExpirationTTL: "1h30m0s",
      ServiceIdentities: [{ ServiceName: "web", Datacenters: ["dc1", "dc2"] }],
      NodeIdentities: [{ NodeName: "n1", Datacenter: "dc1" }],
      Policies: [{ ID: policy.ID }],
      Roles: [{ Name: "web" }],
    },
  ]);
});

test("a Kubernetes auth method is configured from flags", async () => {
  const line =
    "acl auth-method create -name=k -type=kubernetes -kubernetes-host=https://h -kubernetes-ca-cert=@ca -kubernetes-service-account-jwt=j";
  const Config = { Host: "https://h", CACert: "PEM", ServiceAccountJWT: "j" };
  expect(written(await run(line, { files: { ca: "\ufeffPEM" } }))).toEqual([
    { Type: "kubernetes", Name: "k", Config },
  ]);
});

test("set-agent-token strips a file's trailing newline", async () => {
  const outcome = await run("acl set-agent-token recovery @t", { files: { t: "secret\r\n" } });
  expect(outcome.sent).toMatchObject([
    { method: "PUT", target: "/v1/agent/token/agent_recovery", body: '{"Token":"secret"}\n' },
  ]);
  expect(outcome.stdout).toBe('ACL token "recovery" set successfully\n');
});

test.each([
  [token.SecretID, ""],
  ["typo", "Warning: the servers know no token with this SecretID.\n"],
])("set-agent-token checks the secret %s", async (secret, stderr) => {
  const respond = ({ target, headers }: SentRequest): FakeReply =>
    target === "/v1/acl/token/self" && headers["X-Consul-Token"] !== token.SecretID
      ? { status: 403, body: "token does not exist: ACL not found" }
      : { body: JSON.stringify(token) };
  expect(await runFake(["acl", "set-agent-token", "agent", secret], { respond })).toMatchObject({
    exit: 0,
    stdout: 'ACL token "agent" set successfully\n',
    stderr,
  });
});

describe("set-agent-token with a secret that the servers do not know", () => {
  const setTo = (type: string, read: FakeReply): Promise<FakeOutcome> =>
    runFake(["acl", "set-agent-token", type, token.AccessorID], {
      respond: ({ method, target }) => {
        if (method === "PUT") return {};
        return target === "/v1/acl/token/self" ? { status: 403, body: "ACL not found" } : read;
      },
    });
  const found = { body: JSON.stringify(token) };

  test.each(["agent", "default", "replication"])("refuses an AccessorID for %s", async (type) => {
    const outcome = await setTo(type, found);
    expect([outcome.exit, written(outcome)]).toEqual([1, []]);
    expect(outcome.stderr).toContain("this is the AccessorID of a token");
  });

  test.each<[string, FakeReply]>([
    ["recovery", found],
    ["agent", { status: 403, body: "ACL not found" }],
    ["agent", { status: 403, body: "Permission denied" }],
    ["replication", { status: 500, body: "No cluster leader" }],
  ])("sets it for %s if the read gets %j", async (type, read) => {
    const outcome = await setTo(type, read);
    expect([outcome.exit, written(outcome)]).toEqual([0, [{ Token: token.AccessorID }]]);
  });
});

test.each([403, 404])(
  "only a merge needs the policy that a secondary datacenter withholds with %d",
  async (status) => {
    const line = `acl policy update -id=${policy.ID} -name=better`;
    const world: FakeWorld = { respond: (sent) => (sent.method === "GET" ? { status } : respond(sent)) };

    const replaced = await run(`${line} -no-merge`, world);
    expect([replaced.exit, written(replaced)]).toEqual([0, [{ ID: policy.ID, Name: "better" }]]);
    const merged = await run(line, world);
    expect([merged.exit, written(merged)]).toEqual([1, []]);
  },
);

test("a refused bootstrap names the reset file", async () => {
  const body = "Permission denied: ACL bootstrap no longer allowed (reset index: 17)";
  const { stderr } = await runFake(["acl", "bootstrap"], { respond: () => ({ status: 403, body }) });
  expect(stderr).toContain("write the reset index to the file acl-bootstrap-reset");
});

test("bootstrap accepts a custom secret", async () => {
  expect(written(await run("acl bootstrap"))).toEqual([null]);
  expect(written(await run("acl bootstrap -", { stdin: "s\n" }))).toEqual([{ BootstrapSecret: "s" }]);
});

test.each([
  { line: "acl policy create -name=p -format=xml", stderr: "Unknown format: xml\n" },
  {
    line: "acl token read -accessor-id=cccc",
    stderr: "Error determining token ID: Partial token ID is not unique\n",
  },
  {
    line: "acl policy read -id=ffff",
    stderr: "Error determining policy ID: No such policy ID with prefix: ffff\n",
  },
  { line: "acl policy read -name=none", stderr: "Error policy not found: none\n" },
  { line: "acl role delete -name=none", stderr: "Error determining role ID: No such role with name none\n" },
  {
    line: "acl role create -name=r -service-identity=a:b:c",
    stderr: 'Malformed -service-identity argument: "a:b:c"\n',
  },
  { line: "acl role create -name=r -node-identity=a", stderr: 'Malformed -node-identity argument: "a"\n' },
  { line: "acl set-agent-token other x", stderr: "Unknown token type\n" },
  { line: "acl set-agent-token default", stderr: "Error! Missing TOKEN argument\n" },
  { line: "acl auth-method delete", stderr: "Must specify the -name parameter\n" },
  {
    line: "acl auth-method create -name=m -type=jwt -config={x",
    stderr:
      "Error parsing JSON configuration file: invalid character 'x' looking for beginning of object key string at line 1, column 2\n",
  },
])("refuses $line and changes nothing", async ({ line, stderr }) => {
  const outcome = await run(line);
  expect(outcome).toMatchObject({ exit: 1, stdout: "", stderr });
  expect(outcome.sent.filter((one) => one.method !== "GET")).toEqual([]);
});
