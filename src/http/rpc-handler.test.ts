import { expect, test } from "bun:test";
import { silentLog } from "../lib/log.ts";
import { noMetrics } from "../lib/metrics.ts";
import { keylessArea, choice, duration, flag, integerParameter, texts } from "../wire/api/operation.ts";
import { datacenter } from "../wire/api/parameters.ts";
import { rpc } from "../wire/api/rpc-operation.ts";
import { RpcError, write } from "../wire/rpc/method.ts";
import { list } from "../wire/schema/collections.ts";
import { bool, str, uint } from "../wire/schema/scalars.ts";
import { struct } from "../wire/schema/struct.ts";
import { createApp } from "./app.ts";
import { routesOf } from "./table-routes.ts";

const Body = struct("Body", { Note: str });
const Request = struct("Request", {
  Datacenter: str,
  Token: str,
  Node: str,
  ID: str,
  Note: str,
  Tags: list(str),
  Limit: uint,
  Wait: uint,
  Force: bool,
  Local: bool,
});
const Reply = struct("Reply", { Rows: list(str), Total: uint });
const routes = routesOf(
  keylessArea("Test", "", {
    "/v1/test/{node}/{id}/run": {
      PUT: rpc(
        write("Test.Run", {
          writes: { none: "It is a fixture." },
          request: Request,
          reply: Reply,
          access: { open: "It is a fixture." },
          tenancy: "cluster",
        }),
        {
          summary: "",
          query: {
            ...datacenter,
            tag: texts(""),
            limit: integerParameter(""),
            wait: duration(""),
            force: flag(""),
            local: choice(""),
          },
          body: Body,
          response: list(str),
          request: {
            Node: "{node}",
            ID: "{id}",
            Tags: "?tag",
            Limit: "?limit",
            Wait: "?wait",
            Force: "?force",
            Local: "?local",
          },
          missing: "Missing name",
          reply: "Rows",
          headers: { "X-Total": "Total" },
          errors: [{ text: "Conflict", status: 409 }],
        },
      ),
    },
  }),
  {},
);

async function put(target: string, { body = '{"Note":"n"}', failure = "" } = {}) {
  const sent: unknown[] = [];
  const call = async <R>(_: unknown, request: unknown): Promise<R> => {
    if (failure !== "") throw new RpcError(failure);
    sent.push(request);
    return { Rows: null, Total: 3 } as R;
  };
  const context = {
    rpc: { call },
    datacenter: "dc1",
    nodeName: "n1",
    log: silentLog,
    metrics: noMetrics,
    kvValueBytesMax: 1,
    txnBytesMax: 1,
  };
  const app = createApp({
    routes,
    context,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const [path = "", search = ""] = `/v1/test/${target}`.split("?");
  const response = await app({
    method: "PUT",
    path,
    search,
    header: () => undefined,
    body: async () => new TextEncoder().encode(body),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  });
  return { ...response, sent };
}

test("fills the request from the path, the query and the body", async () => {
  const found = await put("a%20b/c/d/run?dc=dc2&token=t&tag=x&tag=y&limit=5&wait=2s&force&local=true");
  expect(found).toMatchObject({ status: 200, body: "[]", headers: { "X-Total": "3" } });
  expect(found.sent).toEqual([
    {
      Datacenter: "dc2",
      Token: "t",
      Node: "a b",
      ID: "c/d",
      Note: "n",
      Tags: ["x", "y"],
      Limit: 5,
      Wait: 2e9,
      Force: true,
      Local: true,
    },
  ]);
  expect((await put("a/b/run")).sent).toEqual([
    Request.make({ Datacenter: "dc1", Node: "a", ID: "b", Note: "n", Tags: [] }),
  ]);
});

test.each([
  ["a/run", "{}", "Missing name"],
  ["a/b/run?limit=-1", "{}", 'Invalid limit "-1"'],
  ["a/b/run?wait=2", "{}", 'Invalid wait "2"'],
  ["a/b/run?local=maybe", "{}", 'Invalid local "maybe"'],
  ["a/b/run", '{"Token":"t"}', 'Request decode failed: json: unknown field "Token"'],
])("rejects %s with the body %s", async (target, body, text) => {
  expect(await put(target, { body })).toMatchObject({ status: 400, body: text, sent: [] });
});

test.each([
  ["rpc error making call: Conflict: taken", 409, "Conflict: taken"],
  ["No Conflict", 500, "No Conflict"],
  [
    "rpc error making call: rpc: can't find method Test.Run",
    501,
    "requires servers that run a current Proconsul",
  ],
])("maps the error %p", async (failure, status, text) => {
  expect(await put("a/b/run", { failure })).toMatchObject({ status, body: expect.stringContaining(text) });
});
