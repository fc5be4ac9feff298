import { describe, expect, test } from "bun:test";
import type { Access } from "../../acl/access.ts";
import { probing } from "../../acl/authorizer.ts";
import { AclRecorder } from "../../acl/recorder.ts";
import { mayOnly } from "../../acl/testing/kit.ts";
import { testAgent } from "../../agent/testing/kit.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import { AclTokenGetRequest, AclTokenResponse } from "../../wire/structs/acl-requests.ts";
import { AclRecordRequest, AclRecordResponse } from "../../wire/structs/acl-recording.ts";
import { createAclRecordRoutes } from "./acl-record-routes.ts";
import { createApp } from "../app.ts";
import type { HttpContext, HttpResponse } from "../types.ts";

interface Fixture {
  /** Commands sent to the servers. */
  readonly orders: string[];
  readonly recorder: AclRecorder;
  send(method: string, url: string): Promise<HttpResponse>;
}

/** Creates a client agent and a fake server that has recorded two key reads by token a1. */
function setup(): Fixture {
  const orders: string[] = [];
  const seen = ["app/a", "app/b"].map((Name) => ({
    Right: "key:read",
    Name,
    Names: "one",
    Allowed: true,
    IsProbe: undefined,
  }));
  const respond = (method: string, args: object): unknown => {
    if (method === "ACL.TokenRead") {
      const isKnown = AclTokenGetRequest.make(args).TokenID === "a1";
      return AclTokenResponse.make({ Token: isKnown ? AclToken.make({ AccessorID: "a1" }) : null });
    }
    const { Order, AccessorID, DurationMs } = AclRecordRequest.make(args);
    if (AccessorID === "foreign") {
      throw new RpcError("rpc error making call: rpc: can't find method ACL.Record");
    }
    orders.push(`${Order} ${AccessorID} ${DurationMs}`);
    const isRunning = orders.some((order) => order.startsWith("start"));
    const recording = { Node: "s1", Running: true, Notes: seen, Dropped: 0 };
    return AclRecordResponse.make({ Tapes: isRunning ? [recording] : [], Missing: ["old"] });
  };
  const rpc = {
    call: async (method: { readonly name: string }, args: object) => respond(method.name, args),
  } as unknown as Rpc;
  const { agent } = testAgent();
  const recorder = new AclRecorder(new ManualClock());
  const access = { settings: { keyListPolicy: false }, recorder } as unknown as Access;
  const app = createApp({
    routes: createAclRecordRoutes({ settings: agent.settings, access }),
    context: { rpc, datacenter: "dc1", nodeName: "n1", log: silentLog, metrics: noMetrics } as HttpContext,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const send = async (method: string, url: string): Promise<HttpResponse> => {
    const [path = "", search = ""] = url.split("?");
    return app({
      method,
      path,
      search,
      header: () => undefined,
      body: () => Promise.resolve(new Uint8Array()),
      signal: new AbortController().signal,
      remoteAddress: "127.0.0.1",
    });
  };
  return { orders, recorder, send };
}

test("recordings of the servers and this agent are merged into one policy", async () => {
  const { orders, recorder, send } = setup();
  expect((await send("PUT", "/v1/acl/record/a1?for=30m")).status).toBe(200);
  const token = { ...mayOnly((permission) => permission === "agent:read"), accessor: "a1" };
  const watched = recorder.watched(token);
  watched.may("agent:read", "n1");
  watched.may("agent:write", "n1");
  const { body } = await send("GET", "/v1/acl/record/a1?join=2");
  expect(JSON.parse(body as string)).toMatchObject({
    AccessorID: "a1",
    Running: true,
    Nodes: ["n1", "s1"],
    Missing: ["old"],
    Rules: 'agent "n1" { policy = "read" }\nkey_prefix "app/" { policy = "read" }',
    Notes: [
      { Right: "agent:read", Name: "n1", Allowed: true },
      { Right: "agent:write", Name: "n1", Allowed: false },
      { Right: "key:read", Name: "app/a" },
      { Right: "key:read", Name: "app/b" },
    ],
  });
  expect((await send("DELETE", "/v1/acl/record/a1")).status).toBe(200);
  expect(recorder.of("a1")).toBeUndefined();
  expect(orders).toEqual(["start a1 1800000", "read a1 0", "stop a1 0"]);
});

describe("invalid requests", () => {
  test.each([
    ["GET", "/v1/acl/record/a1", 404, "No recording exists for token a1"],
    [
      "GET",
      "/v1/acl/record/foreign",
      501,
      "Recording requires Proconsul servers: the server that was queried is not one",
    ],
    ["PUT", "/v1/acl/record/other", 404, "Supplied token does not exist"],
    ["PUT", "/v1/acl/record/", 400, "Missing accessor ID of a token"],
    [
      "PUT",
      "/v1/acl/record/a1?for=900h",
      400,
      "Invalid value for ?for: use a duration such as 30m, up to 168h",
    ],
    ["GET", "/v1/acl/record/a1?join=x", 400, "Invalid value for ?join: use an integer"],
  ] as const)("%s %s", async (...[method, url, status, body]) => {
    expect(await setup().send(method, url)).toMatchObject({ status, body });
  });
});

test("a failed probe is no denial, but keeps names from being merged across it", async () => {
  const { recorder, send } = setup();
  await send("PUT", "/v1/acl/record/a1");
  const watched = recorder.watched({ ...mayOnly(() => false), accessor: "a1" });
  probing(watched).may("key:read", "app/secret");
  watched.may("agent:write", "n1");
  probing(watched).may("agent:write", "n1");

  const { body } = await send("GET", "/v1/acl/record/a1?join=2");

  expect(JSON.parse(body as string)).toMatchObject({
    Rules: 'key "app/a" { policy = "read" }\nkey "app/b" { policy = "read" }',
    Notes: [{ Name: "n1", Allowed: false }, { Name: "app/a" }, { Name: "app/b" }],
  });
});
