import { describe, expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import { silentLog } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { createMetricsProxyRoutes, type MetricsProxySettings } from "./metrics-proxy.ts";
import { HttpError, QueryParams, type HttpContext, type HttpResponse, type RoutedRequest } from "../types.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";
import { byteStream } from "../../lib/bytes/byte-stream.ts";

interface Received {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

const settings: MetricsProxySettings = {
  baseUrl: "http://metrics.example:9090/some/prefix/",
  headers: [
    { name: "Authorization", value: "Bearer of the server" },
    { name: "X-Scope-OrgID", value: "one" },
  ],
  pathAllowlist: [],
};

/** Sends a request through the proxy, and returns the response and the upstream requests. */
async function send(
  rest: string,
  overrides: Partial<MetricsProxySettings> = {},
  { search = "", isUiOn = true } = {},
): Promise<{ readonly answer: HttpResponse; readonly requests: readonly Received[] }> {
  const requests: Received[] = [];
  const [route] = createMetricsProxyRoutes({
    isUiOn,
    settings: () => ({ ...settings, ...overrides }),
    query: (url, headers) => {
      requests.push({ url, headers });
      return Promise.resolve({
        status: 200,
        headers: { "content-type": "text/html", "x-random": "a", "set-cookie": "a=b", "content-length": "2" },
        body: "OK",
      });
    },
    log: silentLog,
  });
  assert(route !== undefined, "there is a route");
  const given: Readonly<Record<string, string>> = {
    accept: "application/json",
    authorization: "Bearer for-this-agent",
    cookie: "c",
    "x-consul-token": "for-this-agent",
  };
  const request: RoutedRequest = {
    method: "GET",
    path: `${route.pattern}${rest}`,
    search,
    rest,
    query: new QueryParams(search),
    job: untimedSlicer(),
    warnOnce: () => undefined,
    openWrite: () => undefined,
    announceWrite: () => Object.assign(new DisposableStack(), { stopRecording: () => undefined }),
    endWrite: () => undefined,
    bodyParts: () => byteStream([], 0),
    isPretty: false,
    namespace: "",
    tenancy: "namespace",
    context: {} as HttpContext,
    in: () => request,
    auditNamespaces: () => undefined,
    agentToken: "",
    header: (name) => given[name],
    body: () => Promise.resolve(new Uint8Array()),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  };
  return { answer: await route.handle(request, request.context), requests };
}

test("forwards the path and query, with the configured headers", async () => {
  const search = "foo=bar&encoded=test%5B0%5D%26%26%3D%21%40%C2%A3%24%25%5E";
  const { answer: response, requests } = await send("api/a%20b%3Fc", {}, { search });
  expect(requests).toEqual([
    {
      url: `http://metrics.example:9090/some/prefix/api/a%20b%3Fc?${search}`,
      headers: {
        accept: "application/json",
        authorization: "Bearer of the server",
        "x-scope-orgid": "one",
        "x-forwarded-for": "127.0.0.1",
      },
    },
  ]);
  expect(response).toEqual({
    status: 200,
    headers: {
      "Content-Type": "text/html",
      "X-Random": "a",
      "Content-Security-Policy": "sandbox; default-src 'none'",
      "X-Content-Type-Options": "nosniff",
    },
    body: "OK",
  });
});

test("a token parameter is forwarded unless it is this agent's ACL token", async () => {
  const { requests } = await send("q", {}, { search: "token=of%2Dthe-server&a=1&t%6Fken=for%2Dthis-agent" });
  expect(requests[0]?.url).toEndWith("/q?token=of%2Dthe-server&a=1");
});

describe("requests cannot escape the base URL", () => {
  test.each(["..%2F.passwd", "a%2f..%2F..%2f.passwd", "%FF"])("by %s", async (rest) => {
    expect(await rejection(send(rest))).toThrow(new HttpError(400, "Invalid path."));
  });

  test.each([
    ["%2F%2Fother.example%2Fa", "/some/prefix/other.example/a"],
    ["@other.example", "/some/prefix/%40other.example"],
    ["a%5C..%5C..%5Cb", "/some/prefix/a%5C..%5C..%5Cb"],
    ["%252e%252e%2Fb", "/some/prefix/%252e%252e/b"],
    ["a/%2E%2E/b", "/some/prefix/b"],
  ])("by %s", async (rest, path) => {
    expect((await send(rest)).requests[0]?.url).toBe(`http://metrics.example:9090${path}`);
  });
});

test.each([
  { pathAllowlist: ["/some/prefix/ok"], status: 200 },
  { pathAllowlist: ["/ok"], status: 403 },
  { pathAllowlist: ["/some/prefix/other"], status: 403 },
])("only allowlisted paths are forwarded: $pathAllowlist", async ({ pathAllowlist, status }) => {
  const { answer: response, requests } = await send("ok", { pathAllowlist });
  expect([response.status, requests.length]).toEqual([status, status === 200 ? 1 : 0]);
});

test("returns 404 without a base URL or with the UI disabled", async () => {
  expect(await rejection(send("ok", { baseUrl: undefined }))).toThrow(
    new HttpError(404, "Metrics proxy is not enabled"),
  );
  expect(await rejection(send("ok", {}, { isUiOn: false }))).toThrow(new HttpError(404, "UI is not enabled"));
});
