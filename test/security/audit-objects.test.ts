/** An auditor finds out who read or changed what through a client agent, also after the token is gone. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sequenceDigits } from "../../src/domain/sequence-keys.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent, type HttpResult } from "../../tools/harness/cluster.ts";
import { network, outputs } from "../../tools/harness/server-cluster.ts";
import { intentions, jwtMethod, readRule, signedJwt, World } from "../config-sync/world.ts";

const slowMs = 120_000;
const root = "3f2b7a1c-0000-4000-8000-00000000beef";
const value = "hunter2-value";
const Value = btoa(value);
const cluster = new Cluster(network(2));
const files = { all: join(cluster.folder, "all.json"), secrets: join(cluster.folder, "sure/secrets.json") };
let client: ClusterAgent;

interface Token {
  readonly AccessorID: string;
  readonly SecretID: string;
  readonly CreateTime: string;
}

interface Payload {
  readonly stage: string;
  readonly auth: unknown;
  readonly request: { readonly user_agent: string; readonly objects?: readonly unknown[] };
  readonly response?: unknown;
}

interface Options {
  readonly body?: unknown;
  readonly token?: string;
}

let sentCount = 0;

/** Sends `METHOD /path`. The user agent identifies the request in the logs. */
async function send(
  line: string,
  { body, token = root }: Options = {},
): Promise<HttpResult & { id: string }> {
  const [method = "", path = ""] = line.split(" ");
  sentCount += 1;
  const id = `request-${sentCount}`;
  const headers = { "X-Consul-Token": token, "User-Agent": id };
  const text = typeof body === "string" || body === undefined ? body : JSON.stringify(body);
  const response = await fetch(client.url + path, { method, headers, body: text ?? null });
  // A stream never ends.
  const isStream = path.startsWith("/v1/stream");
  if (isStream) await response.body?.cancel();
  return {
    id,
    status: response.status,
    headers: response.headers,
    text: isStream ? "" : await response.text(),
  };
}

function linesOf(file: string, id: string): readonly Payload[] {
  return readFileSync(file, "utf8")
    .split("\n")
    .filter((line) => line.includes(`"${id}"`))
    .map((line) => (JSON.parse(line) as { readonly payload: Payload }).payload);
}

function completion({ id }: { readonly id: string }, file = files.all): Promise<Payload> {
  return until(`the line of ${id}`, () =>
    linesOf(file, id).find(({ stage }) => stage === "OperationComplete"),
  );
}

async function objectsOf(line: string, body?: unknown): Promise<unknown> {
  return (await completion(await send(line, { body }))).request.objects;
}

async function createToken(fields: object): Promise<Token> {
  return JSON.parse((await send("PUT /v1/acl/token", { body: fields })).text) as Token;
}

const kv = (Verb: string, Key: string): object => ({ KV: { Verb, Key, Value } });

beforeAll(async () => {
  const acl = { enabled: true, default_policy: "deny", tokens: { agent: root } };
  const sink = {
    all: { path: files.all },
    secrets: {
      path: files.secrets,
      endpoints: ["/v1/kv/secret/", "/v1/kv/密/"],
      delivery_guarantee: "enforced",
    },
  };
  const config = (name: string, settings: object): string => {
    writeFileSync(join(cluster.folder, name), JSON.stringify(settings));
    return `-config-file=${join(cluster.folder, name)}`;
  };
  const tokens = { initial_management: root, agent: root };
  const server = cluster.start({
    name: "s1",
    host: 1,
    args: ["-server", "-bootstrap-expect=1", config("s1.json", { acl: { ...acl, tokens } })],
  });
  client = cluster.start({
    name: "c1",
    host: 2,
    args: [
      `-retry-join=${server.address}`,
      "-retry-interval=1s",
      config("c1.json", { acl, audit: { enabled: true, sink } }),
    ],
  });
  await until("a write", async () => (await send("PUT /v1/kv/secret/a", { body: value })).status === 200, {
    explain: outputs([server, client]),
  });
  const Rules = 'key_prefix "app/" { policy = "write" }';
  await send("PUT /v1/acl/policy", { body: { Name: "app", Rules } });
}, slowMs);
afterAll(() => cluster[Symbol.asyncDispose]());

test(
  "a line names the token, the decoded key, and filtered results",
  async () => {
    const {
      AccessorID,
      CreateTime,
      SecretID: token,
    } = await createToken({
      Name: "ada",
      Description: "Ada's laptop",
      Policies: [{ Name: "app" }],
    });
    expect(
      await completion(await send("GET /v1/kv/secret%2F%C3%A9", { token }), files.secrets),
    ).toMatchObject({
      auth: { accessor_id: AccessorID, name: "ada", description: "Ada's laptop", create_time: CreateTime },
      request: { endpoint: "/v1/kv/secret/é" },
      response: { status: "403" },
    });

    const list = await send("GET /v1/kv/?recurse", { token });
    const txn = await send("PUT /v1/txn", { token, body: [kv("get", "secret/a")] });
    for (const one of [list, txn]) expect((await completion(one)).response).toHaveProperty("filtered", true);
    expect((await completion(await send("GET /v1/kv/?recurse"))).response).toEqual({ status: "200" });
  },
  slowMs,
);

test(
  "a transaction names its operations, and the branch that it skipped",
  async () => {
    const body = {
      If: [kv("check-exists", "secret/a")],
      Then: [kv("get-tree", "app/")],
      Else: [kv("set", "app/é")],
    };
    expect(await objectsOf("PUT /v1/txn", body)).toEqual([
      { verb: "check-exists", kind: "key", name: "secret/a", branch: "if" },
      { verb: "get-tree", kind: "key-prefix", name: "app/", branch: "then" },
      { verb: "set", kind: "key", name: "app/é", branch: "else", skipped: true },
    ]);

    await send("PUT /v1/namespace", { body: { Name: "team" } });
    const across = [
      { KV: { Verb: "set", Key: "a", Namespace: "team" } },
      { KV: { Verb: "set", Key: "b", Namespace: "default" } },
    ];
    expect(await objectsOf("PUT /v1/txn", across)).toMatchObject([
      { namespace: "team" },
      { namespace: "default" },
    ]);
  },
  slowMs,
);

test.each([
  ["PUT /v1/kv-batch", { Verb: "set", Key: "app/b", Value }, [{ verb: "set", kind: "key", name: "app/b" }]],
  [
    "PUT /v1/config",
    { Kind: "service-defaults", Name: "web", Meta: { value } },
    [{ verb: "write", kind: "service-defaults", name: "web" }],
  ],
  [
    "PUT /v1/txn",
    [
      { Node: { Verb: "get", Node: { Node: "db" } } },
      { Service: { Verb: "get", Node: "db", Service: { ID: "pg-1" } } },
      { Check: { Verb: "get", Check: { Node: "db", CheckID: "disk" } } },
    ],
    [
      { verb: "get", kind: "node", name: "db" },
      { verb: "get", kind: "service", id: "pg-1", node: "db" },
      { verb: "get", kind: "check", id: "disk", node: "db" },
    ],
  ],
  ["PUT /v1/config", { Kind: "mesh" }, [{ verb: "write", kind: "mesh", name: "mesh" }]],
  [
    "PUT /v1/agent/service/register",
    { Name: "web", ID: "web-1", Token: root },
    [{ verb: "register", kind: "service", name: "web", id: "web-1" }],
  ],
  [
    "PUT /v1/agent/check/register",
    { Name: "disk", TTL: "1h", Notes: value },
    [{ verb: "register", kind: "check", name: "disk" }],
  ],
  [
    "PUT /v1/catalog/register",
    { Node: "db", Address: "192.0.2.1", Service: { Service: "pg" } },
    [
      { verb: "register", kind: "node", name: "db" },
      { verb: "register", kind: "service", name: "pg", node: "db" },
    ],
  ],
  [
    "PUT /v1/catalog/deregister",
    { Node: "db", ServiceID: "pg" },
    [{ verb: "deregister", kind: "service", id: "pg", node: "db" }],
  ],
  [
    "PUT /v1/connect/intentions/exact?source=a&destination=b",
    { Action: "deny" },
    [{ verb: "upsert", kind: "intention", name: "a => b" }],
  ],
  [
    "PUT /v1/lease/register",
    {
      Node: "camera-7",
      Address: "192.0.2.7",
      TTL: "1h",
      Service: { Name: "camera", ID: "camera-1", Meta: { value } },
    },
    [{ verb: "register", kind: "service", name: "camera", id: "camera-1", node: "camera-7" }],
  ],
  [
    "PUT /v1/override/drain?service=camera&force",
    undefined,
    [{ verb: "drain", kind: "service", name: "camera" }],
  ],
  [
    "DELETE /v1/override/drain?node=camera-7&service-id=camera-1",
    undefined,
    [{ verb: "undrain", kind: "service", id: "camera-1", node: "camera-7" }],
  ],
  [
    "PUT /v1/override/node-drain/camera-7?force",
    undefined,
    [{ verb: "drain", kind: "node", name: "camera-7" }],
  ],
  [
    "POST /v1/peering/token",
    { PeerName: "east" },
    [{ verb: "generate-token", kind: "peering", name: "east" }],
  ],
  [
    "POST /v1/peering/establish",
    { PeerName: "west", PeeringToken: btoa(JSON.stringify({ EstablishmentSecret: value })) },
    [{ verb: "establish", kind: "peering", name: "west" }],
  ],
  [
    "PUT /v1/acl/auth-method",
    { Name: "sso", Type: "oidc", Config: { OIDCClientSecret: [value] } },
    [{ verb: "write", kind: "auth-method", name: "sso" }],
  ],
  // These IDs are secrets by mistake.
  [`PUT /v1/acl/token/${root}`, { Description: value }, [{ verb: "update", kind: "token" }]],
  [`DELETE /v1/acl/token/${root}`, undefined, [{ verb: "delete", kind: "token" }]],
  ["PUT /v1/acl/token", { AccessorID: root }, [{ verb: "create", kind: "token" }]],
])(
  "%s names its objects",
  async (line, body, objects) => {
    expect(await objectsOf(line, body)).toEqual(objects);
  },
  slowMs,
);

test.each([
  ["GET /v1/kv/sec?recurse", undefined, true],
  ["GET /v1/kv/?keys=false", undefined, true],
  ["GET /v1/kv/sec?raw", undefined, false],
  ["GET /v1/kv/app/?recurse", undefined, false],
  ["PUT /v1/txn", [kv("get", "app/a"), kv("get", "secret/a")], true],
  ["PUT /v1/txn", [kv("get-tree", "")], true],
  ["PUT /v1/txn", [kv("set", "app/a")], false],
  ["PUT /v1/kv-batch", { Verb: "set", Key: "secret/b", Value }, true],
  ["PUT /v1/kv-history/purge?key=secret/b", undefined, true],
  ["PUT /v1/kv-history/purge?k%65y=app/a&key=secret/b", undefined, true],
  ["PUT /v1/kv-history/purge?key=secret%2F%FF", undefined, true],
  // These prefixes end within the first character of the sink's other prefix.
  ["GET /v1/kv/%E5?recurse", undefined, true],
  ["GET /v1/kv/%E5%AF?keys", undefined, true],
  ["PUT /v1/kv-history/purge?key=%E5&recurse", undefined, true],
  ["GET /v1/kv/app/%E5?recurse", undefined, false],
  ["GET /v1/queue/dead/secret/jobs/", undefined, true],
  ["GET /v1/queue/status/?recurse", undefined, true],
  ["GET /v1/queue/dead/jobs/", undefined, false],
  ["GET /v1/stream?topic=services&topic=kv:s", undefined, true],
  ["GET /v1/stream?topic=key:s", undefined, false],
  ["GET /v1/snapshot", undefined, true],
  ["PUT /v1/kv-history/limits", {}, true],
  ["GET /v1/kv-history/limits", undefined, false],
  // No mirror has an empty list of sources, or this name.
  ["PUT /v1/mirror/m", { Prefix: "app/", TargetPrefix: "/secret/" }, true],
  ["PUT /v1/mirror/m", { Prefix: "secret/", TargetPrefix: "app/" }, false],
  ["PUT /v1/mirror/m/resume", undefined, true],
  // The items of this queue are not under the sink's prefix.
  ["GET /v1/queue/dead/sec", undefined, false],
])(
  "the sink for secret/ gets %s %j: %p",
  async (line, body, isLogged) => {
    const { id } = await send(line, { body });
    // Lines are written in order.
    await completion(await send("GET /v1/kv/secret/a"), files.secrets);
    expect(linesOf(files.secrets, id).map(({ stage }) => stage)).toEqual(
      isLogged ? ["OperationStart", "OperationComplete"] : [],
    );
  },
  slowMs,
);

test(
  "a failed enforced sink stops only the transactions on its keys",
  async () => {
    const folder = join(cluster.folder, "sure");
    renameSync(folder, `${folder}.away`);
    writeFileSync(folder, "in the way");
    const refused = await send("PUT /v1/txn", { body: [kv("set", "secret/unseen")] });
    const served = await send("PUT /v1/txn", { body: [kv("set", "app/seen")] });
    rmSync(folder);
    renameSync(`${folder}.away`, folder);
    expect([refused.status, served.status]).toEqual([503, 200]);
    expect((await send("GET /v1/kv/secret/unseen")).status).toBe(404);
  },
  slowMs,
);

test(
  "a token keeps its name in an update without one, and its accessor finds its changes after its deletion",
  async () => {
    const creation = await send("PUT /v1/acl/token", { body: { Name: "bob", Policies: [{ Name: "app" }] } });
    const { AccessorID: id, SecretID: token } = JSON.parse(creation.text) as Token;
    const object = { kind: "token", name: "bob", id };
    expect((await completion(creation)).request.objects).toEqual([{ verb: "create", ...object }]);
    const update = { Policies: [{ Name: "app" }] };
    expect(await objectsOf(`PUT /v1/acl/token/${id}`, update)).toEqual([{ verb: "update", ...object }]);

    await send("PUT /v1/kv/app/by-bob", { token, body: value });
    expect(await objectsOf(`DELETE /v1/acl/token/${id}`)).toEqual([{ verb: "delete", kind: "token", id }]);
    const finds = async (word: string): Promise<boolean> =>
      (await send(`GET /v1/activity?search=${word}`)).text.includes("by-bob");
    expect([await finds(id), await finds(id.slice(0, 8)), await finds(id.slice(0, 7))]).toEqual([
      true,
      true,
      false,
    ]);
    expect(await finds(`app/+-${id}`)).toBe(false);
    expect(readFileSync(files.all, "utf8")).not.toContain(token);
  },
  slowMs,
);

test(
  "an author's description needs acl:read, and its name does not",
  async () => {
    const Policies = [{ Name: "app" }];
    const named = await createToken({ Name: "carol", Policies });
    const described = await createToken({ Description: "contractor-dave", Policies });
    for (const { SecretID: token } of [described, named])
      await send("PUT /v1/kv/app/shared", { token, body: value + sentCount });

    const streamed = async (token: string): Promise<string> => {
      const response = await fetch(`${client.url}/v1/stream?topic=activity`, {
        headers: { "X-Consul-Token": token },
      });
      let text = "";
      for await (const part of response.body ?? []) {
        text += new TextDecoder().decode(part);
        if (text.includes("carol")) break;
      }
      return text;
    };
    for (const token of [root, named.SecretID, root]) {
      const paths = ["/v1/kv/app/shared?versions", "/v1/activity"];
      const texts = await Promise.all(paths.map(async (path) => (await send(`GET ${path}`, { token })).text));
      for (const text of [...texts, await streamed(token)]) {
        expect([text.includes("carol"), text.includes("contractor")]).toEqual([true, token === root]);
      }
      const found = await send("GET /v1/activity?search=contractor", { token });
      expect(found.text.includes("app/shared")).toBe(token === root);
    }
  },
  slowMs,
);

test(
  "a login names its method, subject and token, and neither its secret nor the bearer token",
  async () => {
    await send("PUT /v1/acl/auth-method", { body: jwtMethod });
    const rule = { AuthMethod: jwtMethod.Name, BindType: "policy", BindName: "app" };
    await send("PUT /v1/acl/binding-rule", { body: rule });
    const body = { AuthMethod: jwtMethod.Name, BearerToken: signedJwt() };
    const login = await send("POST /v1/acl/login", { body, token: "" });
    const { AccessorID: id, SecretID } = JSON.parse(login.text) as Token;
    expect((await completion(login)).request.objects).toEqual([
      { verb: "create", kind: "token", id, auth_method: jwtMethod.Name, subject: "ann" },
    ]);
    expect(login.text).not.toContain("Subject");

    const forged = { ...body, BearerToken: `${body.BearerToken}AA` };
    expect(await objectsOf("POST /v1/acl/login", forged)).toBeUndefined();
    const text = readFileSync(files.all, "utf8");
    expect([SecretID, body.BearerToken].filter((one) => text.includes(one))).toEqual([]);
  },
  slowMs,
);

test(
  "a shared acknowledgement names each item, and those that it left",
  async () => {
    const json = async <T>(line: string, body?: unknown): Promise<T> =>
      JSON.parse((await send(line, { body })).text) as T;
    const claim = async (): Promise<{ readonly key: string; readonly session: string }> => {
      const key = await json<string>("PUT /v1/kv/secret/jobs/?sequence", value);
      const { ID } = await json<{ ID: string }>("PUT /v1/session/create", { Node: "s1", NodeChecks: [] });
      await send(`PUT /v1/queue/claim/secret/jobs/?session=${ID}`);
      return { key, session: ID };
    };
    const [first, second, third] = [await claim(), await claim(), await claim()];
    const also = (key: string, session: string): string => `&also=${key.slice(-sequenceDigits)}.${session}`;
    const shared = await send(
      `PUT /v1/queue/ack/${first.key}?session=${first.session}&next` +
        also(second.key, second.session) +
        also(third.key, crypto.randomUUID()),
    );
    expect((await completion(shared, files.secrets)).request.objects).toEqual([
      { verb: "ack", kind: "key", name: first.key },
      { verb: "ack", kind: "key", name: second.key },
      { verb: "ack", kind: "key", name: third.key, skipped: true },
    ]);
  },
  slowMs,
);

test(
  "each write of config sync names its object and the token",
  async () => {
    await using world = new World();
    world.url = client.url;
    const { SecretID } = await createToken({ Name: "ci", Policies: [{ Name: "global-management" }] });
    const flags = `-token=${SecretID} -prune -allow-empty`;
    const objects = {
      "policies/git.hcl": readRule,
      "roles/git.json": { Policies: [{ Name: "git" }] },
      "config/git.json": intentions("git", { Name: "web", Action: "deny" }),
      "queries/git.json": { Service: { Service: "web" } },
    };
    await world.apply(objects, "platform", flags);
    await world.apply({ ...objects, "policies/git.hcl": "# none" }, "platform", flags);
    await world.apply({}, "platform", flags);

    await completion(await send("GET /v1/kv/secret/a"));
    const written = linesOf(files.all, "ci")
      .filter(({ auth }) => JSON.stringify(auth).includes('"ci"'))
      .flatMap(({ request }) => request.objects ?? []);
    expect(written).toMatchObject(
      [
        ["create", "policy"],
        ["create", "role"],
        ["write", "service-intentions"],
        ["create", "query"],
        ["update", "policy"],
        ["delete", "service-intentions"],
        ["delete", "role"],
        ["delete", "policy"],
      ].map(([verb, kind]) => ({ verb, kind, name: "git" })),
    );
  },
  slowMs,
);

test("no line has a value or a secret", async () => {
  await completion(await send("GET /v1/kv/secret/a"));
  for (const file of Object.values(files)) {
    const text = readFileSync(file, "utf8");
    expect([root, value, Value].filter((one) => text.includes(one))).toEqual([]);
  }
});

test.each([
  ["/v1/acl/tokens", "SecretID == `hunter2`"],
  ["/v1/catalog/nodes", "Meta.pass == hunter2"],
  ["/v1/catalog/nodes", "Meta.pass matches `(hunter2`"],
  ["/v1/health/service/consul", "Service.Port == hunter2"],
])(
  "no line has a literal of a filter: %s %s",
  async (path, filter) => {
    const line = await completion(await send(`GET ${path}?filter=${encodeURIComponent(filter)}`), files.all);
    expect(line).toMatchObject({ request: { query: "filter=<hidden>" } });
    expect(JSON.stringify(line)).not.toContain("hunter2");
  },
  slowMs,
);
