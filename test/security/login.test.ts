/** ACL login on a running agent, as pods, users and consul-dataplane do it. The identity providers are mocks. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { Resolver } from "node:dns/promises";
import { messageOf } from "../../src/lib/errors.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { ProtoWriter } from "../../src/wire/protobuf/encode.ts";
import { ProtoMessage } from "../../src/wire/protobuf/testing/raw-message.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { GrpcClient } from "../support/grpc-client.ts";
import { startMockKubernetes, podToken, type MockKubernetes } from "../support/mocks/mock-kubernetes.ts";
import { eventually } from "../../tools/harness/programs.ts";
import { MockOidcProvider } from "../support/mocks/mock-oidc-provider.ts";

const management = "6f1e0c5a-3c1d-4c59-9d0a-0d4f3a1b2c3d";
let agent: AgentProcess;
let cluster: MockKubernetes;

interface Answer {
  readonly status: number;
  readonly text: string;
  /** The parsed body. */
  readonly json: Readonly<Record<string, unknown>>;
}

async function call(
  method: string,
  path: string,
  o: { body?: unknown; token?: string } = {},
): Promise<Answer> {
  const response = await fetch(agent.httpUrl + path, {
    method,
    headers: { "X-Consul-Token": o.token ?? "" },
    ...(o.body === undefined ? {} : { body: JSON.stringify(o.body) }),
  });
  const text = await response.text();
  return { status: response.status, text, json: response.ok ? (JSON.parse(text) as Answer["json"]) : {} };
}

async function set(path: string, body: unknown): Promise<void> {
  const { status, text } = await call("PUT", path, { body, token: management });
  expect([status, text]).toEqual([200, text]);
}

beforeAll(async () => {
  cluster = startMockKubernetes();
  cluster.users.set(podToken("web"), { username: "system:serviceaccount:shop:web", uid: "u1" });
  cluster.accounts.set("shop/web", {});
  const rules = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${management}" } }`;
  const audit = 'audit { enabled = true sink "console" { path = "/dev/stdout" rotate_bytes = 1 } }';
  agent = await startAgent(undefined, { extra: ["-hcl", rules, "-hcl", audit] });
  // The leader creates the token after its election.
  await eventually(
    () => call("GET", "/v1/acl/token/self", { token: management }),
    ({ status }) => status === 200,
  );
  await set("/v1/acl/auth-method", {
    Name: "pods",
    Type: "kubernetes",
    Config: cluster.config,
    MaxTokenTTL: "1h",
  });
  await set("/v1/acl/binding-rule", {
    AuthMethod: "pods",
    Selector: "serviceaccount.namespace==shop",
    BindType: "service",
    BindName: "${serviceaccount.name}",
  });
}, 120_000);
afterAll(async () => {
  cluster[Symbol.dispose]();
  await agent[Symbol.asyncDispose]();
});

test("a pod gets a token for its service and can log out", async () => {
  const body = { AuthMethod: "pods", BearerToken: podToken("web"), Meta: { pod: "web-1" } };
  const { json: token } = await call("POST", "/v1/acl/login", { body });
  expect(token).toMatchObject({
    Description: 'token created via login: {"pod":"web-1"}',
    ServiceIdentities: [{ ServiceName: "web" }],
    AuthMethod: "pods",
    Local: true,
  });
  const life = Date.parse(String(token["ExpirationTime"])) - Date.parse(String(token["CreateTime"]));
  expect(life).toBe(3_600_000);
  const secret = String(token["SecretID"]);
  expect(await call("POST", "/v1/acl/logout", { token: secret })).toMatchObject({
    status: 200,
    json: true,
  });
  expect(await call("POST", "/v1/acl/logout", { token: secret })).toMatchObject({
    status: 403,
    text: "ACL not found",
  });
}, 60_000);

test("deleting an auth method deletes its tokens", async () => {
  await set("/v1/acl/auth-method", { Name: "short", Type: "kubernetes", Config: cluster.config });
  await set("/v1/acl/binding-rule", { AuthMethod: "short", BindType: "node", BindName: "n1" });
  const body = { AuthMethod: "short", BearerToken: podToken("web") };
  const { json: token } = await call("POST", "/v1/acl/login", { body });
  const local = { token: String(token["SecretID"]) };
  expect((await call("GET", "/v1/acl/token/self", local)).status).toBe(200);
  expect((await call("DELETE", "/v1/acl/auth-method/short", { token: management })).status).toBe(200);
  expect((await call("GET", "/v1/acl/token/self", local)).status).toBe(403);
  const { text } = await call("GET", "/v1/acl/binding-rules?authmethod=short", { token: management });
  expect(JSON.parse(text)).toEqual([]);
}, 60_000);

test("a user logs in with a browser", async () => {
  using provider = new MockOidcProvider();
  provider.claims = { team: "Pay" };
  const callback = "http://localhost:8550/oidc/callback";
  await set("/v1/acl/auth-method", {
    Name: "people",
    Type: "oidc",
    DisplayName: "Staff",
    Config: {
      OIDCDiscoveryURL: provider.url,
      OIDCClientID: provider.clientId,
      OIDCClientSecret: provider.clientSecret,
      AllowedRedirectURIs: [callback],
      ClaimMappings: { team: "team" },
    },
  });
  await set("/v1/acl/binding-rule", { AuthMethod: "people", BindType: "service", BindName: "${value.team}" });
  const { text } = await call("GET", "/v1/internal/ui/oidc-auth-methods");
  expect(JSON.parse(text)).toEqual([{ Name: "people", DisplayName: "Staff", Kind: "" }]);
  const shared = { AuthMethod: "people", ClientNonce: "n" };
  const begun = await call("POST", "/v1/acl/oidc/auth-url", { body: { ...shared, RedirectURI: callback } });
  const back = (await provider.visit(String(begun.json["AuthURL"]))).searchParams;
  const body = { ...shared, State: back.get("state"), Code: back.get("code") };
  expect((await call("POST", "/v1/acl/oidc/callback", { body })).json).toMatchObject({
    AuthMethod: "people",
    ServiceIdentities: [{ ServiceName: "pay" }],
  });
  const again = await call("POST", "/v1/acl/oidc/callback", { body });
  expect([again.status, again.text]).toEqual([500, expect.stringMatching(/^Provider login failed: /u)]);
}, 60_000);

const service = "/hashicorp.consul.acl.ACLService";

function message(fields: Readonly<Record<number, string>>): Uint8Array {
  const writer = new ProtoWriter();
  for (const [fieldNumber, value] of Object.entries(fields)) writer.text(Number(fieldNumber), value);
  return writer.bytes();
}

test("login over gRPC", async () => {
  using client = new GrpcClient(agent.grpcPort);
  const login = (method: string, token: string): Promise<Uint8Array> =>
    client.call(`${service}/Login`, message({ 1: method, 2: token }));
  const refusalOf = (made: Promise<unknown>): Promise<string> =>
    made.then(
      () => "answered",
      (error: unknown) => messageOf(error),
    );
  const token = new ProtoMessage(new ProtoMessage(await login("pods", podToken("web"))).bytes(1));
  const self = await call("GET", "/v1/acl/token/self", { token: token.text(2) });
  expect(self.json["AccessorID"]).toBe(token.text(1));
  // The agent's stdout is a socket, as under systemd.
  const line = await until("the audit line", () =>
    agent
      .output()
      .split("\n")
      .slice(0, -1)
      .find((one) => one.includes("GRPCEvent") && one.includes(token.text(1))),
  );
  expect(JSON.parse(line)).toHaveProperty("payload.request.objects", [
    {
      verb: "create",
      kind: "token",
      id: token.text(1),
      auth_method: "pods",
      subject: "system:serviceaccount:shop:web",
    },
  ]);
  // Logout is idempotent.
  for (let time = 0; time < 2; time += 1)
    expect(await client.call(`${service}/Logout`, message({ 1: token.text(2) }))).toHaveLength(0);
  expect((await call("GET", "/v1/acl/token/self", { token: token.text(2) })).status).toBe(403);
  expect(await refusalOf(login("none", "x"))).toBe('status 3: auth method "none" not found');
  expect(await refusalOf(login("pods", podToken("who")))).toBe(
    "status 16: lookup failed: invalid bearer token",
  );
  expect(await refusalOf(client.call(`${service}/Logout`, message({ 1: management })))).toBe(
    "status 7: Permission denied: token wasn't created via login",
  );
}, 60_000);

test("MapNamespaces puts a pod's token where its dataplane finds its proxy", async () => {
  const [AuthMethod, Namespace] = ["mirrored", "k8s-shop"];
  const Config = { ...cluster.config, MapNamespaces: true, ConsulNamespacePrefix: "k8s-" };
  await set("/v1/acl/auth-method", { Name: AuthMethod, Type: "kubernetes", Config });
  await set("/v1/acl/binding-rule", { AuthMethod, BindType: "service", BindName: "${serviceaccount.name}" });
  using client = new GrpcClient(agent.grpcPort);
  const login = (): Promise<Uint8Array> =>
    client.call(`${service}/Login`, message({ 1: AuthMethod, 2: podToken("web"), 4: "default" }));
  expect(await login().catch(messageOf)).toContain(Namespace);

  await set("/v1/namespace", { Name: Namespace });
  const token = new ProtoMessage(new ProtoMessage(await login()).bytes(1)).text(2);
  expect((await call("GET", "/v1/acl/token/self", { token })).json).toMatchObject({ Namespace });
  const Service = {
    Service: "web-sidecar-proxy",
    Kind: "connect-proxy",
    Port: 20_000,
    Proxy: { DestinationServiceName: "web" },
  };
  for (const ns of [Namespace, "default"])
    await set(`/v1/catalog/register?ns=${ns}`, { Node: "pod", Address: "127.0.0.1", Service });
  using dataplane = new GrpcClient(agent.grpcPort, { "x-consul-token": token });
  const bootstrap = (namespace: string): Promise<Uint8Array> =>
    dataplane.call(
      "/hashicorp.consul.dataplane.DataplaneService/GetEnvoyBootstrapParams",
      message({ 2: "pod", 5: namespace, 6: Service.Service }),
    );
  expect(new ProtoMessage(await bootstrap(Namespace)).text(3)).toBe(Namespace);
  expect(await bootstrap("default").catch(messageOf)).toBe("status 5: node not found");
  await client.call(`${service}/Logout`, message({ 1: token }));
  expect((await call("GET", "/v1/acl/token/self", { token })).status).toBe(403);
}, 60_000);

test("a gRPC login binds a policy and builtin/dns, and its token then serves DNS queries", async () => {
  const AuthMethod = "resolvers";
  const TokenNameFormat = "dns of ${serviceaccount.name}";
  await set("/v1/acl/auth-method", {
    Name: AuthMethod,
    Type: "kubernetes",
    Config: cluster.config,
    TokenNameFormat,
  });
  await set("/v1/acl/policy", { Name: "for-web" });
  await set("/v1/acl/binding-rule", {
    AuthMethod,
    BindType: "policy",
    BindName: "for-${serviceaccount.name}",
  });
  await set("/v1/acl/binding-rule", { AuthMethod, BindType: "templated-policy", BindName: "builtin/dns" });
  using client = new GrpcClient(agent.grpcPort);
  const reply = await client.call(`${service}/Login`, message({ 1: AuthMethod, 2: podToken("web") }));
  const token = new ProtoMessage(new ProtoMessage(reply).bytes(1)).text(2);
  expect((await call("GET", "/v1/acl/token/self", { token })).json).toMatchObject({
    Name: "dns of web",
    Policies: [{ Name: "for-web" }],
    TemplatedPolicies: [{ TemplateName: "builtin/dns" }],
  });

  await set("/v1/catalog/register", { Node: "db-1", Address: "192.0.2.7", Service: { Service: "db" } });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${agent.dnsPort}`]);
  const addresses = (): Promise<readonly string[]> => resolver.resolve4("db.service.consul").catch(() => []);
  expect(await addresses()).toEqual([]);
  const update = {
    method: "PUT",
    headers: { "X-Consul-Token": management },
    body: JSON.stringify({ Token: token }),
  };
  expect((await fetch(`${agent.httpUrl}/v1/agent/token/dns`, update)).status).toBe(200);
  expect(await addresses()).toEqual(["192.0.2.7"]);
  expect((await call("GET", "/v1/catalog/service/db")).json).toHaveLength(0);
}, 60_000);
