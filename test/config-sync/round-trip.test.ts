/** An export and a sync of every kind leave `-check` clean, and no secret reaches a file or a plan. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readdirSync, rmSync } from "node:fs";
import { syncKinds } from "../../src/client/config-sync/objects.ts";
import { defaults, intentions, jwtMethod, readRule, rootToken, World } from "./world.ts";

const world = new World();
beforeAll(() => world.start());
afterAll(() => world[Symbol.asyncDispose]());

const keySet = (key: object): object => ({ Local: { JWKS: btoa(JSON.stringify({ keys: [key] })) } });
const entries: readonly object[] = [
  {
    Kind: "proxy-defaults",
    Name: "global",
    Config: { protocol: "http", limit: 0, nested: { list: [1, 2] } },
  },
  { Kind: "mesh", TransparentProxy: { MeshDestinationsOnly: true } },
  {
    ...defaults("web"),
    Meta: { team: "shop", empty: "" },
    UpstreamConfig: { Defaults: { Limits: { MaxConnections: 0 } } },
  },
  defaults("db", "tcp"),
  defaults("con"),
  {
    Kind: "service-resolver",
    Name: "web",
    ConnectTimeout: "90s",
    Subsets: { v1: { Filter: "Service.Meta.v == 1" }, all: {} },
  },
  {
    Kind: "service-splitter",
    Name: "web",
    Splits: [
      { Weight: 33.33, ServiceSubset: "v1" },
      { Weight: 66.67, ServiceSubset: "all" },
    ],
  },
  {
    Kind: "service-router",
    Name: "web",
    Routes: [
      {
        Match: { HTTP: { PathPrefix: "/a", Methods: ["get"] } },
        Destination: { Service: "api", RequestTimeout: "1500ms" },
      },
    ],
  },
  {
    Kind: "jwt-provider",
    Name: "login",
    Issuer: "me",
    JSONWebKeySet: keySet({ kty: "RSA", n: "AQAB", e: "AQAB" }),
  },
  intentions(
    "web",
    { Name: "*", Action: "deny" },
    { Name: "z", Action: "allow" },
    { Name: "api", Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/" } }] },
  ),
  intentions("*", { Name: "*", Action: "deny" }),
  {
    Kind: "ingress-gateway",
    Name: "in",
    Listeners: [{ Port: 8080, Protocol: "HTTP", Services: [{ Name: "web" }] }],
  },
  {
    Kind: "terminating-gateway",
    Name: "out",
    Services: [{ Name: "old", CAFile: "/ca", CertFile: "/c", KeyFile: "/k" }],
  },
  { Kind: "exported-services", Name: "default", Services: [{ Name: "db", Consumers: [{ Peer: "east" }] }] },
  {
    Kind: "api-gateway",
    Name: "edge",
    Listeners: [
      { Name: "a", Port: 80, Protocol: "http" },
      { Name: "b", Port: 81, Protocol: "tcp" },
    ],
  },
  {
    Kind: "http-route",
    Name: "site",
    Parents: [{ Name: "edge", SectionName: "a" }],
    Rules: [{ Services: [{ Name: "web" }] }],
  },
  {
    Kind: "tcp-route",
    Name: "sql",
    Parents: [{ Name: "edge", SectionName: "b" }],
    Services: [{ Name: "db" }],
  },
  { Kind: "file-system-certificate", Name: "cert", Certificate: "/c.pem", PrivateKey: "/k.pem" },
];

async function seed(): Promise<void> {
  for (const entry of entries) await world.call("PUT config", entry);
  await world.call("PUT acl/policy", {
    Name: "team/read",
    Description: "Reads ü",
    Datacenters: ["dc2", "dc1"],
    Rules: `# all\r\n${readRule}`,
  });
  await world.call("PUT acl/policy", { Name: "empty" });
  await world.call("PUT acl/role", {
    Name: "r".repeat(256),
    Policies: [{ Name: "team/read" }, { Name: "global-management" }, { Name: "empty" }],
    ServiceIdentities: [{ ServiceName: "web", Datacenters: ["dc2", "dc1"] }, { ServiceName: "api" }],
    NodeIdentities: [{ NodeName: "n", Datacenter: "dc1" }],
    TemplatedPolicies: [
      { TemplateName: "builtin/service", TemplateVariables: { Name: "db" } },
      { TemplateName: "builtin/dns" },
    ],
  });
  await world.call("PUT acl/role", { Name: "r".repeat(255) });
  await world.call("PUT acl/auth-method", jwtMethod);
  for (const Selector of ['value.team == "ops"', 'value.team == "OPS"']) {
    await world.call("PUT acl/binding-rule", {
      AuthMethod: "staff",
      Selector,
      BindType: "service",
      BindName: "${value.team}",
    });
  }
  await world.call("POST query", {
    Template: { Type: "name_prefix_match" },
    Service: { Service: "${name.full}" },
  });
  await world.call("POST query", {
    Name: "near",
    Service: { Service: "web", Tags: ["b", "a"], Failover: { NearestN: 2 }, NodeMeta: { a: "" } },
    DNS: { TTL: "10s" },
  });
  await world.call("POST query", {
    Name: "geo-",
    Template: { Type: "name_prefix_match" },
    Service: { Service: "${name.suffix}" },
  });
}

test("the first sync of an export adds only marks, and its files recreate the objects", async () => {
  await seed();
  const { files, text } = await world.export();
  expect(text).toStartWith("Exported 27 objects");
  expect(Object.keys(files)).toContainValues([
    "policies/team%2Fread.hcl",
    "binding-rules/staff.json",
    "config/service-intentions/%2A.json",
    "config/service-defaults/%63on.json",
  ]);

  const lines = (await world.apply(files, "all")).split("\n");
  const steps = lines.filter((line) => !line.includes('is limited to the datacenter "dc2"')).slice(0, -3);
  expect(steps.filter((line) => !/^adopt {3}\S+ (?:\S+|staff: .*")$/u.test(line))).toEqual([]);
  expect(new Set([...steps.map((line) => line.split(/ +/u)[1]), "prepared-query"])).toEqual(
    new Set(syncKinds("")),
  );
  const clean = { exit: 0, text: "Plan: 0 to create, 0 to update, 0 to adopt, 0 to delete, 27 unchanged\n" };
  expect(await world.sync(files, "all", "-check -prune -strict")).toEqual(clean);
  expect(await world.call("GET acl/policy/name/team%2Fread")).toMatchObject({
    Description: "Reads ü [managed-by: all]",
    Rules: `# all\r\n${readRule}`,
  });
  expect((await world.call("GET config/service-defaults/web"))["Meta"]).toEqual({
    team: "shop",
    empty: "",
    "managed-by": "all",
  });
  expect((await world.export()).text).toContain("Skipped service-defaults web: it is managed by all\n");

  expect(await world.apply({}, "all", "-prune -allow-empty")).toContain("24 to delete");
  for (const { ID } of await world.call<{ ID: string }[]>("GET query")) {
    await world.call(`DELETE query/${ID}`);
  }
  expect(await world.apply(files, "all")).toContain("27 to create");
  expect(await world.sync(files, "all", "-check -prune -strict")).toEqual(clean);
});

test("hand-written files equal their normalized objects", async () => {
  const files = Object.fromEntries(entries.map((entry, at) => [`config/${at}.json`, entry]));
  expect(await world.apply(files, "all", "-check -prune -kind=config")).toContain("18 unchanged");
  const hcl = 'kind = "service-defaults"\nname = "db"\nprotocol = "TCP"\nmeta { a = "b" }';
  expect(await world.apply({ "config/db.hcl": hcl }, "all")).toContain(
    "update  service-defaults db (Meta.a)\n",
  );
});

test("an export skips secrets and foreign objects, and a plan hides secrets", async () => {
  const secret = "s3cr3t-value";
  const router = (value: string): object => ({
    Kind: "service-router",
    Name: "billing",
    Routes: [{ Destination: { RequestHeaders: { Set: { Authorization: value } } } }],
  });
  await world.call("PUT config", router(secret));
  await world.call("PUT config", {
    Kind: "jwt-provider",
    Name: "hmac",
    JSONWebKeySet: keySet({ kty: "oct", k: secret }),
  });
  await world.call("PUT config", { ...defaults("pod"), Meta: { "external-source": "kubernetes" } });
  await world.call("POST query", { Name: "private", Token: rootToken, Service: { Service: "web" } });
  const { ID: Session } = await world.call("PUT session/create", { Node: "server", NodeChecks: [] });
  await world.call("POST query", { Name: "bound", Session, Service: { Service: "web" } });
  const { ID } = await world.call<{ ID: string }>("POST query", { Session, Service: { Service: "web" } });

  const { files, text } = await world.export();
  expect(Object.keys(files).sort()).toEqual([
    "queries/catch-all.json",
    "queries/geo-.json",
    "queries/near.json",
  ]);
  expect(text.split("\n")).toContainValues([
    "Skipped service-router billing: Routes[0].Destination.RequestHeaders.Set.Authorization looks secret",
    "Skipped jwt-provider hmac: JSONWebKeySet.Local.JWKS looks secret",
    "Skipped service-defaults pod: it is managed by kubernetes",
    "Skipped prepared-query private: it has a token",
    "Skipped prepared-query bound: it has a session",
    "Skipped prepared-query: it has no name",
  ]);

  const changed = await world.apply(
    { "config/a.json": router(`${secret}-2`), "admins.txt": "" },
    "secrets",
    "-diff",
  );
  expect(changed).toContain('Set.Authorization: "hidden" -> "hidden"');
  const pruned = await world.apply({}, "secrets", "-prune -allow-empty -diff -strict");
  const refused = await world.sync(
    { "queries/private.json": { Service: { Service: "db" } } },
    "secrets",
    "-diff",
  );
  expect(refused.text).toContain(
    "queries/private.json:1: cannot write the cluster's prepared-query private: it has a token",
  );
  for (const hidden of [secret, rootToken, ID]) {
    expect(text + changed + pruned + refused.text).not.toContain(hidden);
  }
});

test("an export writes Lua scripts only on request, and never a condition on cookies", async () => {
  const lua = (Name: string, Script: string): object => ({
    ...defaults(Name),
    EnvoyExtensions: [
      { Name: "builtin/lua", Arguments: { ProxyType: "connect-proxy", Listener: "inbound", Script } },
    ],
  });
  const written = [
    lua("region", 'function envoy_on_request(h) h:headers():add("x-region", "eu-west-1") end'),
    lua("pin", "login(4711)"),
    { ...lua("keyed", "login(4711)"), Meta: { password: "abc" } },
    {
      Kind: "service-router",
      Name: "cookie",
      Routes: [{ Match: { HTTP: { Header: [{ Name: "Cookie", Regex: "id=4711" }] } } }],
    },
  ];
  for (const entry of written) await world.call("PUT config", entry);

  const { files, text } = await world.export("-kind=config");
  expect(files).toEqual({});
  expect(text.split("\n")).toContainValues([
    "Skipped service-defaults pin: EnvoyExtensions[0].Arguments.Script may hold a secret. Add -scripts to export it",
    "Skipped service-router cookie: Routes[0].Match.HTTP.Header[0].Regex looks secret",
  ]);
  expect(Object.keys((await world.export("-kind=config -scripts")).files).sort()).toEqual([
    "config/service-defaults/pin.json",
    "config/service-defaults/region.json",
  ]);
});

test("an export needs an empty directory", async () => {
  for (const path of ["a", "queries/a.json", "other/.gitkeep"]) {
    expect(await world.run(`config export ${world.folder({ [path]: "" })}`)).toMatchObject({
      exit: 1,
      text: expect.stringContaining("is not empty"),
    });
  }
  expect((await world.run(`config export ${world.folder({ ".git/HEAD": "" })}`)).exit).toBe(0);
  expect((await world.run(`config export ${world.folder()}/new/folder`)).exit).toBe(0);
});

test("an export keeps its folder of queries in git, so that -strict still checks them once it is emptied", async () => {
  const folder = world.folder();
  const exportQueries = () => world.run(`config export -kind=prepared-query ${folder}`);
  const check = () => world.run(`config sync -kind=prepared-query -check -strict -allow-empty ${folder} all`);
  await exportQueries();
  expect(readdirSync(folder)).toEqual(["queries"]);
  expect((await check()).text).toContain("3 unchanged");

  for (const name of ["catch-all", "geo-", "near"]) rmSync(`${folder}/queries/${name}.json`);
  expect(readdirSync(`${folder}/queries`)).toEqual([".gitkeep"]);
  expect(await check()).toMatchObject({ exit: 2, text: expect.stringContaining("prepared-query near") });
  expect(await exportQueries()).toMatchObject({
    exit: 0,
    text: expect.stringContaining("Exported 3 objects"),
  });
});

test("a run covers one namespace, by default that of its token", async () => {
  await world.call("PUT namespace", { Name: "team" });
  const admin = await world.call("PUT acl/token?ns=team", { Policies: [{ Name: "namespace-management" }] });
  await world.call(
    "PUT config?ns=team",
    intentions("web", { Name: "a", Namespace: "default", Action: "deny" }, { Name: "a", Action: "allow" }),
  );
  await world.call("PUT acl/policy?ns=team", { Name: "empty", Rules: readRule });
  await world.call("PUT acl/role?ns=team", { Name: "dev", Policies: [{ Name: "empty" }] });

  const token = `-token=${String(admin["SecretID"])}`;
  const flags = `${token} -kind=acl,intentions`;
  const { files } = await world.export(flags);
  expect(Object.keys(files).sort()).toEqual([
    "config/service-intentions/web.json",
    "policies/empty.hcl",
    "roles/dev.json",
  ]);
  expect(await world.apply(files, "all", flags)).toContain("3 to adopt");
  expect(await world.apply(files, "all", "-namespace=team -check -prune -strict")).toContain("3 unchanged");
  expect((await world.sync({ "admins.txt": "" }, "all", `${flags} -check`)).text).toContain(
    `the token ${String(admin["AccessorID"])} has`,
  );

  expect((await world.sync({ "config/m.json": { Kind: "mesh" } }, "all", token)).text).toContain(
    "belong to the default namespace",
  );
  expect((await world.sync(files, "all", "-namespace=*")).text).toContain("One run covers one namespace");
  expect(await world.apply({}, "all", `${flags} -prune -allow-empty`)).toContain(
    "keep    acl-role dev (the token cannot read the binding rules",
  );

  expect(await world.apply({}, "all", "-namespace=team -prune -allow-empty")).toContain(
    "delete  acl-role dev",
  );
  expect(await world.call("GET config/service-intentions/web")).toMatchObject({ Name: "web" });
});

test("an export fits the file systems of macOS and Windows", async () => {
  const policy = `con/${"p".repeat(124)}`;
  await world.call("PUT acl/policy", { Name: policy, Description: "longest" });
  for (const Name of [`${"r".repeat(250)}1`, `${"R".repeat(250)}2`])
    await world.call("PUT acl/role", { Name });

  const { files } = await world.export("-kind=acl");
  const paths = Object.keys(files);
  expect(new Set(paths.map((path) => path.toLowerCase())).size).toBe(paths.length);
  expect(paths.filter((path) => path.length > 170)).toEqual([]);
  const plan = await world.apply(files, "long", "-dry-run");
  expect(plan).toContain(`adopt   acl-policy ${policy}\n`);
  expect(plan.match(/adopt +acl-role r{250}/giu)).toHaveLength(2);

  const opened = world.folder({ ".DS_Store": "", "desktop.ini": "" });
  expect(await world.run(`config export -kind=acl ${opened}`)).toMatchObject({ exit: 0 });
});
