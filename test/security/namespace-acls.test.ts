/** ACLs, DNS and prepared queries in namespaces: at a server, at its client agent and in a secondary datacenter. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { createSign, generateKeyPairSync, randomUUID } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { type AgentProcess, productionWanGossip, startAgent } from "../../tools/harness/agent-process.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { podToken, startMockKubernetes } from "../support/mocks/mock-kubernetes.ts";
import { program } from "../../tools/harness/program.ts";
import { run } from "../../tools/harness/programs.ts";

setDefaultTimeout(120_000);
const secret = "6f0c1c52-5d0e-4d3b-9a55-0d6a5c1f7e11";
const managing = { Policies: [{ Name: "namespace-management" }] };
let server: AgentProcess, client: AgentProcess, secondary: AgentProcess;
let root: ApiCaller;

beforeAll(async () => {
  const tokens = `tokens { initial_management = "${secret}", agent = "${secret}", replication = "${secret}", dns = "${secret}" }`;
  const common = [
    `-hcl=acl { enabled = true, default_policy = "deny", enable_token_replication = true, ${tokens} }`,
    '-hcl=primary_datacenter = "dc1"',
    ...["lan", "wan"].map((pool) => `-hcl=gossip_${pool} { probe_interval = "5s", probe_timeout = "3s" }`),
  ];
  server = await startAgent([program], { extra: [...common, productionWanGossip] });
  const port = Number(new URL(server.httpUrl).port);
  const preferring = "-hcl=dns_config { prefer_namespace = true }";
  client = await startAgent([program], {
    nodeName: "c",
    extra: [...common, preferring, "-server=false", `-retry-join=127.0.0.1:${port + 3}`],
  });
  secondary = await startAgent([program], {
    nodeName: "n2",
    extra: [...common, productionWanGossip, "-datacenter=dc2", `-retry-join-wan=127.0.0.1:${port + 4}`],
  });
  root = new ApiCaller(client, secret);
});

afterAll(async () => {
  for (const agent of [secondary, client, server]) await agent[Symbol.asyncDispose]();
});

async function administratorOf(Name: string): Promise<ApiCaller> {
  await root.json("PUT namespace", { Name });
  return root.withNewToken({ ...managing, Namespace: Name });
}

test("an administrator manages the namespace of the token, and finds no way out of it", async () => {
  const [a, b] = [await administratorOf("a"), await administratorOf("b")];
  const policy = { Name: "p", Rules: 'key_prefix "" { policy = "read" }' };
  const foreign = await b.json("PUT acl/policy", policy);
  expect(await a.json("PUT acl/policy", policy)).toMatchObject({ Namespace: "a" });
  await a.json("PUT acl/role", { Name: "r", Policies: [{ Name: "p" }] });
  await a.json("PUT kv/k", 1);
  const reader = await a.withNewToken({ Roles: [{ Name: "r" }] });
  expect(await reader.send("GET kv/k?raw")).toBe("200 1");
  expect(await reader.send("PUT kv/k", 2)).toEndWith('on "k" in namespace "a"');
  expect(await a.json<unknown>("GET acl/tokens?ns=*")).toMatchObject([
    { Namespace: "a" },
    { Namespace: "a" },
  ]);

  const { AccessorID } = await root.json("GET acl/token/self");
  const Policies = [{ ID: "00000000-0000-0000-0000-000000000001" }];
  const attempts: readonly (readonly [string, unknown, string])[] = [
    ["PUT acl/token", { Policies }, "No such ACL policy"],
    ["PUT acl/role", { Name: "x", Policies }, "No such policy"],
    ["PUT acl/token", { Namespace: "default" }, "403"],
    ["PUT acl/token", { SecretID: b.token }, "already in use"],
    ["PUT acl/token", { AccessorID }, "already in use"],
    [
      "PUT acl/token",
      { NodeIdentities: [{ NodeName: "n", Datacenter: "dc1" }] },
      "only in the default namespace",
    ],
    [
      "PUT acl/token",
      { TemplatedPolicies: [{ TemplateName: "builtin/dns" }] },
      "only in the default namespace",
    ],
    [`GET acl/token/${AccessorID}`, undefined, "ACL not found"],
    [`PUT acl/token/${AccessorID}/clone`, {}, "ACL not found"],
    [`DELETE acl/token/${AccessorID}`, undefined, "404"],
    [`GET acl/record/${AccessorID}`, undefined, "403"],
    [`PUT acl/policy/${foreign["ID"]}`, policy, "cannot find policy"],
    ["PUT acl/policy", { Name: "x", Rules: 'operator = "write"' }, "whole cluster"],
    ["PUT acl/policy", { Name: "x", Rules: 'namespace "b" { acl = "write" }' }, "other namespaces"],
    ["PUT namespace/a", { ACLs: { PolicyDefaults: Policies } }, "403"],
    ["GET acl/policies?ns=b", undefined, "403"],
    ["GET kv/k?ns=default", undefined, "403"],
    ["GET snapshot", undefined, "403"],
    ["GET agent/self", undefined, "403"],
  ];
  for (const [line, body, refusal] of attempts) expect(await a.send(line, body), line).toContain(refusal);
});

test("an administrator cannot name the author of a change in another namespace", async () => {
  const admin = await administratorOf("authors");
  const AccessorID = randomUUID();
  const author = await root.withNewToken({ AccessorID, Policies: [{ Name: "global-management" }] });
  await author.json("PUT kv/signed", 1);
  await root.json(`DELETE acl/token/${AccessorID}`);
  await (
    await admin.withNewToken({ ...managing, AccessorID, Description: "successor" })
  ).json("PUT kv/signed", 1);
  expect(await root.send("GET activity?search=signed")).not.toContain("successor");
  expect(await admin.send("GET activity?search=signed")).toContain("successor");
});

test("a login in a namespace does not quote the provider's error", async () => {
  using cluster = startMockKubernetes();
  cluster.users.set(podToken("web"), { username: "system:serviceaccount:shop:web", uid: "u1" });
  const admin = await administratorOf("logins");
  await admin.json("PUT acl/auth-method", { Name: "k", Type: "kubernetes", Config: cluster.config });
  const login = { AuthMethod: "k", BearerToken: podToken("web") };
  expect(await new ApiCaller(client).send("POST acl/login?ns=logins", login)).toEndWith(
    "Kubernetes refused: status 404",
  );
});

test("the rate counts a namespace's token that may read only nodes", async () => {
  const admin = await administratorOf("rated");
  await admin.json("PUT acl/policy", { Name: "nodes", Rules: 'node_prefix "" { policy = "read" }' });
  const reader = await admin.withNewToken({ Policies: [{ Name: "nodes" }] });
  await root.json("PUT namespace/rated", { Quota: { RequestsPerSecond: 1 } });
  await reader.until("GET health/state/any", /^429/u);
});

test("a quota bounds ACL objects and config entries, but not their replication", async () => {
  const admin = await administratorOf("full");
  await root.json("PUT namespace/full", { Quota: { Objects: 3 } });
  const there = new ApiCaller(secondary, admin.token);
  await there.until("GET namespace/full", /"Objects": ?3/u);
  await there.until("GET acl/tokens", /namespace-management/u);
  await there.json("PUT acl/token", { Local: true });
  expect(await there.send("PUT acl/token", { Local: true })).toStartWith("413");
  const entry = { Kind: "service-defaults", Name: "db" };
  for (const Protocol of ["tcp", "http"]) await admin.json("PUT config", { ...entry, Protocol });
  await there.until("GET config/service-defaults/db", /^200/u);
  expect(await admin.json<unknown>("GET namespace/full?usage")).toMatchObject({ Usage: { Objects: 3 } });
  for (const [line, body] of Object.entries({
    "PUT config": { ...entry, Name: "web" },
    "PUT connect/intentions/exact?source=web&destination=db": { Action: "allow" },
    "PUT acl/token": {},
    "PUT acl/policy": { Name: "p" },
    "PUT acl/role": { Name: "r" },
  }))
    expect(await admin.send(line, body), line).toStartWith("413 Namespace quota exceeded");
});

test("defaults apply below a token's own rules, and removing them ends a blocking query", async () => {
  const admin = await administratorOf("d");
  await root.json("PUT acl/policy", {
    Name: "shared",
    Rules: 'namespace_prefix "" { key_prefix "" { policy = "write" } }',
  });
  await root.json("PUT acl/role", { Name: "shared", Policies: [{ Name: "shared" }] });
  await root.json("PUT acl/policy", { Name: "operator", Rules: 'operator = "write"' });
  const ACLs = { RoleDefaults: [{ Name: "shared" }] };
  const operator = await root.withNewToken({ Policies: [{ Name: "operator" }] });
  expect(await operator.send("PUT namespace/d", { ACLs })).toContain("'acl:write'");
  expect(await root.json<unknown>("PUT namespace/d", { ACLs })).toMatchObject({ ACLs });
  await admin.json("PUT acl/policy", { Name: "own", Rules: 'key "x" { policy = "read" }' });
  const user = await admin.withNewToken({ Policies: [{ Name: "own" }] });
  const asked = [{ Segment: "x" }, { Segment: "y" }, { Segment: "x", Namespace: "default" }].map((one) => ({
    Resource: "key",
    Access: "write",
    ...one,
  }));
  expect(await user.json<unknown>("POST internal/acl/authorize", asked)).toMatchObject([
    { Allow: false },
    { Allow: true },
    { Allow: true },
  ]);
  expect(await user.json<unknown>("GET acl/explain?right=key:write&name=y")).toMatchObject({
    Rights: [{ DecidedBy: { PolicyName: "shared" } }],
  });
  expect(await operator.json<unknown>("GET acl/explain?right=acl:read&target-ns=d")).toMatchObject({
    Rights: [{ MissingRules: 'namespace "d" {\n  acl = "read"\n}' }],
  });
  const waiting = user.send("GET kv/y?index=999999");
  await user.json("PUT kv/z", 1);
  await root.json("PUT namespace/d", {});
  expect(await waiting).toStartWith("403");
});

test("namespace rules place a login's token, which goes with its auth method", async () => {
  const admin = await administratorOf("team-x");
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const login = (team: string): object => {
    const parts = [{ alg: "RS256" }, { team, exp: Math.floor(Date.now() / 1000) + 100 }];
    const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
    return {
      AuthMethod: "m",
      BearerToken: `${signed}.${createSign("sha256").update(signed).sign(privateKey, "base64url")}`,
    };
  };
  const Config = {
    JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" })],
    ClaimMappings: { team: "team" },
  };
  const method = { Name: "m", Type: "jwt", Config, NamespaceRules: [{ BindNamespace: "${value.team}" }] };
  expect(await admin.send("PUT acl/auth-method", method)).toContain("only in the default namespace");
  await root.json("PUT acl/auth-method", method);
  await admin.json("PUT acl/auth-method", { ...method, NamespaceRules: [] });
  for (const owner of [root, admin])
    await owner.json("PUT acl/binding-rule", { AuthMethod: "m", BindType: "service", BindName: "web" });
  const anonymous = new ApiCaller(client);
  expect(await anonymous.json("POST acl/login", login("team-x"))).toMatchObject({
    Namespace: "team-x",
    AuthMethodNamespace: "default",
  });
  const own = await anonymous.json("POST acl/login?ns=team-x", login("default"));
  expect(await anonymous.send("POST acl/login", login("none"))).toContain("does not exist");
  expect(await anonymous.send("POST acl/login", login(""))).toContain("the name is empty");
  expect(await admin.json("GET acl/tokens?authmethod=m&authmethod-ns=default")).toHaveLength(1);
  await root.json("DELETE acl/auth-method/m");
  expect(await admin.json<unknown>("GET acl/tokens?authmethod=m")).toMatchObject([
    { AuthMethodNamespace: "team-x" },
  ]);
  await new ApiCaller(client, own["SecretID"]).json("POST acl/logout");
  expect(await admin.json("GET acl/tokens?authmethod=m")).toHaveLength(0);
});

test("DNS names and prepared queries select a namespace", async () => {
  await root.json("PUT namespace", { Name: "ingress" });
  const stranger = await administratorOf("q");
  for (const [at, Namespace] of ["default", "q", "ingress"].entries())
    await root.json("PUT catalog/register", {
      Node: "x",
      Address: "10.0.0.9",
      Service: { Service: "web", Address: `10.0.0.${at}`, Namespace },
    });
  const Service = {
    Service: "web",
    Namespace: "${name.suffix}",
    Failover: { Targets: [{ Namespace: "q" }] },
  };
  await root.json("POST query", { Name: "in-", Template: { Type: "name_prefix_match" }, Service });
  const resolve = (name: string, { dnsPort } = server): Promise<string> => {
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${dnsPort}`]);
    return resolver
      .resolve4(`${name}.consul`)
      .then(String, (error: NodeJS.ErrnoException) => error.code ?? "");
  };
  const expected = Object.entries({
    "web.service": "10.0.0.0",
    "web.service.default.ns": "10.0.0.0",
    "web.service.q.ns": "10.0.0.1",
    "web.service.q.ns.default.ap.dc1.dc": "10.0.0.1",
    "web.service.q.dc1": "10.0.0.1",
    "web.service.ingress.ns": "10.0.0.2",
    "in-ingress.query": "10.0.0.2",
    "in-none.query": "10.0.0.1",
    "web.service.none.ns": "ENOTFOUND",
    "web.service.q.ns.other.ap": "ENOTFOUND",
    ns: "ENODATA",
    "service.q.ns": "ENODATA",
    "web.service.q": "ENOTFOUND",
  });
  // Repeated names are served from retained answers.
  for (const [name, address] of [expected, expected, expected].flat())
    expect(await resolve(name), name).toBe(address);
  expect(await resolve("web.service.q", client)).toBe("10.0.0.1");
  expect(await stranger.json<unknown>("GET query/in-ingress/execute")).toMatchObject({
    Namespace: "q",
    Failovers: 1,
  });
});

test("a secondary datacenter replicates a namespace with its ACLs, and its deletion", async () => {
  const there = new ApiCaller(secondary, secret);
  await there.until("GET acl/replication", /"ReplicatedTokenIndex": ?[1-9]/u);
  await there.json("PUT namespace", { Name: "far" });
  const admin = await there.withNewToken({ ...managing, Namespace: "far" });
  await admin.until("PUT kv/k", /^200/u);
  expect(await new ApiCaller(client, admin.token).send("GET kv/k")).toStartWith("404");
  expect(await admin.send("GET kv/k?ns=default")).toStartWith("403");
  const local = await admin.withNewToken({ ...managing, Local: true });
  await root.json("DELETE namespace/far");
  await root.until("GET namespace/far", /^404/u);
  await root.json("PUT namespace", { Name: "far" });
  await there.until("GET kv/k?ns=far", /^404/u);
  for (const gone of [admin, local, new ApiCaller(server, admin.token)])
    expect(await gone.send("GET kv/k")).toContain("ACL not found");
});

test("config entries, intentions and certificates stay with their namespace", async () => {
  const [m, n] = [await administratorOf("m"), await administratorOf("n")];
  const defaults = { Kind: "service-defaults", Name: "db", Protocol: "http" };
  for (const owner of [m, n]) await owner.json("PUT config", defaults);
  await root.json("PUT config", { ...defaults, Name: "m/db", Protocol: "grpc" });
  await n.json("PUT connect/intentions/exact?source=*/*&destination=db", { Action: "allow" });
  expect(await m.json<unknown>("GET config/service-defaults?ns=*")).toMatchObject([
    { ...defaults, Namespace: "m" },
  ]);
  expect(await root.json<unknown>("GET config/service-defaults")).toMatchObject([{ Name: "m/db" }]);
  expect(await m.json<unknown>("GET connect/intentions?ns=*")).toEqual([]);
  expect(await m.json<unknown>("GET connect/intentions/match?by=source&name=web")).toEqual({ web: null });
  expect(await n.json<unknown>("GET connect/intentions")).toMatchObject([
    { SourceNS: "*", DestinationNS: "n", Precedence: 7 },
  ]);
  const { ServiceURI: ClientCertURI } = await m.json("GET agent/connect/ca/leaf/web");
  expect(ClientCertURI).toEndWith("/ns/m/dc/dc1/svc/web");
  for (const [owner, Authorized] of [
    [n, true],
    [m, false],
  ] as const)
    expect(
      await owner.json<unknown>("POST agent/connect/authorize", { Target: "db", ClientCertURI }),
    ).toMatchObject({ Authorized });

  const redirect = { Kind: "service-resolver", Name: "db", Redirect: { Namespace: "n" } };
  const denied: readonly (readonly [string, unknown?])[] = [
    ["PUT config", { ...defaults, Namespace: "n" }],
    ["PUT config", redirect],
    ["PUT config?ns=default", { Kind: "proxy-defaults", Name: "global" }],
    ["PUT config", { Kind: "terminating-gateway", Name: "g" }],
    ["GET config/service-defaults/m/db?ns=default"],
    ["DELETE config/service-defaults/db?ns=n"],
    ["GET discovery-chain/db?ns=n"],
    ["GET agent/connect/ca/leaf/web?ns=default"],
    ["GET connect/intentions/exact?source=web&destination=n/db"],
    ["PUT connect/intentions/exact?source=web&destination=n/db", { Action: "allow" }],
    ["PUT connect/intentions/exact?source=web&destination=*/*", { Action: "allow" }],
  ];
  for (const [line, body] of denied) expect(await m.send(line, body), line).toStartWith("403");

  const virtualIps = async (caller: ApiCaller): Promise<unknown> =>
    (await caller.json<{ Chain: { AutoVirtualIPs: unknown } }>("GET discovery-chain/db")).Chain
      .AutoVirtualIPs;
  expect(await virtualIps(m)).not.toEqual(await virtualIps(n));
  await root.json("PUT config?ns=m", redirect);
  expect(await root.send("DELETE namespace/n")).toContain('service-resolver "m/db" routes to "n"');
  await root.json("DELETE namespace/m");
  await root.until("GET config/service-defaults/db?ns=m", /^404/u);
  expect(await root.send("PUT config?ns=m", defaults)).toBe('400 Namespace "m" does not exist');
  expect(await virtualIps(await administratorOf("m"))).toBeNull();
});

test("the intention commands keep namespaces apart", async () => {
  await root.json("PUT namespace", { Name: "cli" });
  const intention = (command: string, ...args: string[]): Promise<string> =>
    run(program, [
      "intention",
      command,
      `-http-addr=${server.httpUrl}`,
      `-token=${secret}`,
      "-namespace=cli",
      ...args,
    ]);
  for (const source of ["web", "default/web"]) await intention("create", source, "db");
  await intention("create", "-replace", "-deny", "default/web", "db");
  expect((await intention("match", "db")).trim().split("\n").sort()).toEqual([
    "cli/web => cli/db (allow)",
    "default/web => cli/db (deny)",
  ]);
});

test("a snapshot restores a namespace's tokens and config entries", async () => {
  const admin = await administratorOf("saved");
  await admin.json("PUT config", { Kind: "service-defaults", Name: "db" });
  const [url, headers] = [`${server.httpUrl}/v1/snapshot`, { "X-Consul-Token": secret }];
  const body = await (await fetch(url, { headers })).arrayBuffer();
  const later = await admin.withNewToken({ ...managing, SecretID: randomUUID() });
  expect((await fetch(url, { method: "PUT", headers, body })).status).toBe(200);
  await admin.json("PUT kv/k", 1);
  expect(await admin.json("GET config/service-defaults")).toHaveLength(1);
  expect(await later.send("GET kv/k")).toContain("ACL not found");
});

test("a secondary datacenter keeps the keys of a namespace that the primary loses in a restore", async () => {
  const [here, there] = [new ApiCaller(server, secret), new ApiCaller(secondary, secret)];
  const [url, headers] = [`${server.httpUrl}/v1/snapshot`, { "X-Consul-Token": secret }];
  const body = await (await fetch(url, { headers })).bytes();
  for (const Name of ["kept", "dropped"]) {
    await here.json("PUT namespace", { Name });
    await there.until(`PUT kv/k?ns=${Name}`, /^200/u);
  }
  expect((await fetch(url, { method: "PUT", headers, body })).status).toBe(200);
  await here.json("PUT namespace", { Name: "kept", Description: "again" });
  await there.until("GET namespace/kept", /again/u);
  for (const name of ["kept", "dropped"]) expect(await there.send(`GET kv/k?ns=${name}`)).toStartWith("200");
  await here.json("DELETE namespace/kept");
  await there.json("DELETE namespace/dropped");
  for (const name of ["kept", "dropped"]) await there.until(`GET namespace/${name}`, /^404/u);
});

test("the rules of a namespace's token are bounded, also if its policies grow later", async () => {
  const admin = await administratorOf("wordy");
  const policy = (Name: string, bytes: number) => ({ Name, Rules: "# ".padEnd(bytes, "x") });
  expect(await admin.send("PUT acl/policy", policy("p", 140_000))).toStartWith("413");
  await admin.json("PUT acl/policy", policy("p", 100_000));
  const { ID } = await admin.json<{ ID: string }>("PUT acl/policy", policy("q", 10));
  await admin.json("PUT acl/role", { Name: "r", Policies: [{ Name: "q" }] });
  const grants = { Policies: [{ Name: "p" }], Roles: [{ Name: "r" }] };
  const holder = await admin.withNewToken(grants);
  await admin.json(`PUT acl/policy/${ID}`, policy("q", 100_000));
  expect(await admin.send("PUT acl/token", grants)).toStartWith("413");
  for (const line of ["GET kv/k", "GET agent/services"])
    expect(await holder.send(line)).toMatch(/^403 .*bytes of rules/u);
  const ServiceIdentities = Array.from({ length: 513 }, (_, at) => ({ ServiceName: `s${at}` }));
  for (const kind of ["token", "role"])
    expect(await admin.send(`PUT acl/${kind}`, { Name: "many", ServiceIdentities })).toStartWith("413");
});

test("concurrent registrations at several agents stay within the quota", async () => {
  const { token } = await administratorOf("crowded");
  await root.json("PUT namespace/crowded", { Quota: { Instances: 3 } });
  const callers = [client, server].map((agent) => new ApiCaller(agent, token));
  const replies = await Promise.all(
    callers.flatMap((caller) =>
      Array.from({ length: 15 }, (_, at) => caller.send("PUT agent/service/register", { Name: `s${at}` })),
    ),
  );
  expect(replies.filter((reply) => reply.startsWith("413"))).toHaveLength(27);
  const lists = await Promise.all(callers.map((caller) => caller.json("GET agent/services")));
  expect(lists.flatMap((list) => Object.keys(list))).toHaveLength(3);
});

test("single intentions cannot grow an entry without bound", async () => {
  const admin = await administratorOf("growing");
  const add = (source: string): Promise<string> =>
    admin.send(`PUT connect/intentions/exact?source=${source}&destination=db`, {
      Permissions: [{ Action: "allow", HTTP: { PathExact: "/".repeat(300_000) } }],
    });
  await admin.json("PUT config", { Kind: "service-defaults", Name: "db", Protocol: "http" });
  expect(await add("a")).toStartWith("200");
  expect(await add("b")).toStartWith("413");
});

test("a stranger learns nothing from a check's registration, or from the headers of mesh lists", async () => {
  const [owner, stranger] = [await administratorOf("owner"), await administratorOf("stranger")];
  const lists = ["config/service-defaults", "connect/intentions"].flatMap((path) => [
    `${path}?ns=owner`,
    `${path}?ns=*`,
  ]);
  const header = async (path: string, name: string): Promise<string | null> =>
    (
      await fetch(`${client.httpUrl}/v1/${path}`, { headers: { "X-Consul-Token": stranger.token } })
    ).headers.get(name);
  const observe = (): Promise<unknown> =>
    Promise.all([
      stranger.send("PUT agent/check/register?ns=owner", { Name: "c", ServiceID: "id", TTL: "1h" }),
      header("internal/ui/gateway-intentions/out", "X-Consul-Index"),
    ]);
  const before = await observe();
  await owner.send("PUT agent/service/register", { ID: "id", Name: "db" });
  await owner.json("PUT config", { Kind: "service-defaults", Name: "db" });
  await owner.json("PUT connect/intentions/exact?source=web&destination=db", { Action: "deny" });
  expect(await observe()).toEqual(before);
  for (const path of lists) expect(await header(path, "X-Consul-Results-Filtered-By-ACLs")).toBeNull();
});

test("a cached token of a deleted namespace has no say in the next one of that name", async () => {
  const former = await administratorOf("reused");
  await former.json("GET agent/services");
  await root.send("DELETE namespace/reused");
  await root.until("GET namespace/reused", /^404/u);
  const admin = await administratorOf("reused");
  expect(await admin.send("PUT agent/service/register", { Name: "web" })).toStartWith("200");
  expect(await former.send("PUT agent/service/deregister/web")).toStartWith("403");
});

test("acl explain finds the services and checks that the real request finds", async () => {
  const admin = await administratorOf("explained");
  const Check = { CheckID: "health", TTL: "1h" };
  await root.json("PUT agent/service/register", { ID: "one", Name: "payroll", Check });
  await root.json("PUT agent/check/register", { ID: "disk", Name: "disk", TTL: "1h" });
  await admin.json("PUT agent/service/register", { ID: "one", Name: "cart", Check });
  const user = await admin.withNewToken({ ServiceIdentities: [{ ServiceName: "cart" }] });
  const explain = (caller: ApiCaller, path: string): Promise<unknown> =>
    caller.json(`GET acl/explain?method=PUT&path=${encodeURIComponent(`/v1/${path}`)}`);

  for (const path of ["agent/check/pass/health?", "agent/service/maintenance/one?enable=false"]) {
    const allowed = (Name: string): object => ({ Allowed: "yes", Rights: [{ Name }] });
    await user.json(`PUT ${path}`);
    expect(await explain(user, path)).toMatchObject(allowed("cart"));
    expect(await explain(root, path)).toMatchObject(allowed("payroll"));
    expect(await explain(root, `${path}&ns=explained`)).toMatchObject(allowed("cart"));
    expect(await user.send(`PUT ${path}&ns=default`)).toStartWith("404");
    expect(JSON.stringify(await explain(user, `${path}&ns=default`))).not.toContain("payroll");
  }

  expect(await user.send("PUT agent/check/pass/disk")).toContain("node:write");
  expect(await explain(user, "agent/check/pass/disk")).toMatchObject({
    Allowed: "no",
    Rights: [{ Right: "node:write" }],
  });
});
