import { describe, expect, test } from "bun:test";
import type { Access } from "../../acl/access.ts";
import { testAgent } from "../../agent/testing/kit.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { AclTokenGetRequest, AclTokenResponse } from "../../wire/structs/acl-requests.ts";
import { createAclExplainRoutes } from "./acl-explain-routes.ts";
import { createApp } from "../app.ts";
import type { HttpContext, HttpResponse } from "../types.ts";

const policies = [
  AclPolicy.make({ ID: "p1", Name: "app", Rules: 'key_prefix "app/" { policy = "read" }' }),
  AclPolicy.make({ ID: "p2", Name: "far", Rules: 'operator = "write"', Datacenters: ["dc2"] }),
  AclPolicy.make({
    ID: "p3",
    Name: "hide",
    Rules: 'node "hidden" { policy = "deny" }',
  }),
];

/** Creates an app backed by a fake server with one token. `reads` records how the token was looked up. */
function setup(aclEnabled = true): {
  readonly reads: string[];
  send(method: string, url: string, body?: string): Promise<HttpResponse>;
} {
  const reads: string[] = [];
  const respond = (method: string, args: unknown): unknown => {
    expect(method).toBe(aclTokenRead.name);
    const { TokenID, TokenIDType, Expanded } = AclTokenGetRequest.make(args as object);
    expect(Expanded).toBe(true);
    reads.push(`${TokenIDType} ${TokenID}`);
    return AclTokenResponse.make({
      Token: AclToken.make({
        AccessorID: "a1",
        Policies: policies,
        ServiceIdentities: [{ ServiceName: "web", Datacenters: null }],
      }),
      ExpandedPolicies: policies,
      AgentACLDefaultPolicy: "deny",
    });
  };
  const rpc = {
    call: async (method: { name: string }, args: unknown) => respond(method.name, args),
  } as unknown as Rpc;
  const { agent } = testAgent();
  const access = aclEnabled
    ? ({ settings: { datacenter: "dc1", keyListPolicy: false } } as Access)
    : undefined;
  const app = createApp({
    routes: createAclExplainRoutes({ state: agent.state, settings: agent.settings, access }),
    context: {
      rpc,
      datacenter: "dc1",
      nodeName: "n1",
      log: silentLog,
      metrics: noMetrics,
      kvValueBytesMax: 1024,
      txnBytesMax: 1024,
    } as HttpContext,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const send = async (method: string, url: string, body = ""): Promise<HttpResponse> => {
    const [path = "", search = ""] = url.split("?");
    return app({
      method,
      path,
      search,
      header: (name) => (name === "x-consul-token" ? "s1" : undefined),
      body: () => Promise.resolve(new TextEncoder().encode(body)),
      signal: new AbortController().signal,
      remoteAddress: "127.0.0.1",
    });
  };
  return { reads, send };
}

function json({ body }: HttpResponse): unknown {
  return JSON.parse(typeof body === "string" ? body : "null");
}

const request = (method: string, path: string): string =>
  `/v1/acl/explain?method=${method}&path=${encodeURIComponent(path)}`;

test("a request is explained for the caller's own token", async () => {
  const { reads, send } = setup();
  expect(json(await send("GET", request("put", "/v1/kv/app/x?cas=1")))).toEqual({
    AccessorID: "a1",
    Asked: "put /v1/kv/app/x?cas=1",
    Allowed: "no",
    DefaultPolicy: "deny",
    Rights: [
      {
        Right: "key:write",
        Name: "app/x",
        Names: "one",
        Allowed: "no",
        DecidedBy: { Rule: 'key_prefix "app/" { policy = "read" }', PolicyID: "p1", PolicyName: "app" },
        MissingRules: 'key "app/x" { policy = "write" }',
      },
    ],
  });
  expect(reads).toEqual(["secret s1"]);
});

test("services imported from peers are readable with service:write on any local service", async () => {
  const explained = async (path: string): Promise<unknown> =>
    json(await setup().send("GET", request("GET", path)));
  expect(await explained("/v1/health/service/db?peer=east")).toMatchObject({
    Allowed: "yes",
    Rights: [
      {
        Right: "service:write",
        Names: "any",
        DecidedBy: { Rule: 'service "web" { policy = "write" }' },
      },
    ],
  });
  expect(await explained("/v1/health/service/db?peer=")).toMatchObject({ Allowed: "partly" });
});

test("another token is read by its accessor", async () => {
  const { reads, send } = setup();
  const respond = json(await send("GET", "/v1/acl/explain?right=service:write&name=web&accessor=a1"));
  expect(respond).toMatchObject({
    Allowed: "yes",
    Rights: [{ DecidedBy: { PolicyID: "", PolicyName: 'service identity "web"' }, MissingRules: "" }],
  });
  expect(reads).toEqual(["accessor a1"]);
});

describe("permissions required by requests", () => {
  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ["GET /v1/kv/app/?recurse", "yes", ["key:read all app/ yes"]],
    ["DELETE /v1/kv/a%20b?recurse", "no", ["key:write all a b no"]],
    ["GET /v1/health/service/web", "partly", ["node:read all  partly", "service:read one web yes"]],
    ["PUT /v1/agent/maintenance", "no", ["node:write one n1 no"]],
    ["GET /v1/agent/self", "no", ["agent:read one n1 no"]],
    ["GET /v1/operator/raft/configuration", "no", ["operator:read one  no"]],
    ["PUT /v1/agent/service/register", "yes", ["service:write any  yes"]],
    ["PUT /v1/event/fire/deploy", "no", ["event:write one deploy no"]],
    ["GET /v1/status/leader", "yes", []],
    ["PUT /v1/acl/policy/p1", "no", ["acl:write one  no"]],
  ];
  test.each(cases)("%s", async (requested, allowed, permissions) => {
    const [method = "", path = ""] = requested.split(" ");
    const respond = json(await setup().send("GET", request(method, path))) as {
      readonly Allowed: string;
      readonly Rights: readonly Readonly<Record<string, string>>[] | null;
    };
    expect(respond.Allowed).toBe(allowed);
    const seen = (respond.Rights ?? []).map(
      (one) => `${one["Right"]} ${one["Names"]} ${one["Name"]} ${one["Allowed"]}`,
    );
    expect(seen).toEqual([...permissions]);
  });
});

test("?name supplies the name that the request body would contain", async () => {
  const register = request("PUT", "/v1/agent/service/register");
  const respond = json(await setup().send("GET", `${register}&name=db`));
  expect(respond).toMatchObject({
    Allowed: "no",
    Rights: [{ Names: "one", MissingRules: 'service "db" { policy = "write" }' }],
  });
  const session = json(await setup().send("GET", request("PUT", "/v1/session/destroy/x")));
  expect(session).toMatchObject({
    Rights: [{ Names: "any", MissingRules: 'session "NAME" { policy = "write" }' }],
  });
});

test("a batch of questions reads the token once", async () => {
  const { reads, send } = setup();
  const body = '[{"Right":"key:read","Name":"app/x"},{"Method":"GET","Path":"/v1/operator/usage"}]';
  expect(json(await send("POST", "/v1/acl/explain", body))).toMatchObject([
    { Allowed: "yes" },
    { Allowed: "no" },
  ]);
  expect(reads).toHaveLength(1);
});

describe("invalid requests", () => {
  test.each([
    ["/v1/acl/explain", 400, "Specify what to explain"],
    ["/v1/acl/explain?right=key:wirte", 400, 'Unknown right "key:wirte": did you mean key:write?'],
    [request("GET", "/v1/nothing"), 400, "No such request: GET /v1/nothing"],
    [request("PATCH", "/v1/kv/x"), 400, "No such request: PATCH /v1/kv/x"],
  ])("%s", async (url, status, message) => {
    const response = await setup().send("GET", url);
    expect(response.status).toBe(status);
    expect(response.body).toContain(message);
  });

  test("ACLs are disabled", async () => {
    expect(await setup(false).send("GET", "/v1/acl/explain")).toMatchObject({
      status: 401,
      body: "ACL support disabled",
    });
  });
});
