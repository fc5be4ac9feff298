import { expect, test } from "bun:test";
import { silentLog, type Log, type LogLevel } from "../lib/log.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import type { AuditLog } from "../ports/audit.ts";
import { areas, entriesOf } from "../wire/api/table.ts";
import { auditedApp } from "./audit/audited-app.ts";
import { RequestLog, redactedUrl, withoutSecrets } from "./request-log.ts";
import { plainResponse } from "./respond.ts";
import type { HttpRequest } from "./types.ts";

test.each([
  ["/v1/kv/a?index=7&token=secret-1&stale", "/v1/kv/a?index=7&token=<hidden>&stale"],
  ["/v1/kv/a?token=", "/v1/kv/a?token=<hidden>"],
  ["/v1/kv/a?TOKEN=x&%74oken=secret%2B1", "/v1/kv/a?TOKEN=<hidden>&%74oken=<hidden>"],
  ["/v1/kv/token=a?mytoken=b", "/v1/kv/token=a?mytoken=<hidden>"],
  ["/v1/kv/a?X-Consul-Token=secret-1&ns=b&cas=7", "/v1/kv/a?X-Consul-Token=<hidden>&ns=b&cas=7"],
  ["/v1/kv/a?dc=b;access_token=secret-1&node-meta=a=b", "/v1/kv/a?dc=b;access_token=<hidden>&node-meta=a=b"],
  ["/v1/kv/a?3f2b7a1c-0000-4000-8000-000000000001", "/v1/kv/a?3f2b7a1c<hidden>"],
  ["/v1/kv/a?raw&3f2b7a1c-0000-4000-8000-000000000001=", "/v1/kv/a?raw&3f2b7a1c<hidden>=<hidden>"],
  ["/v1/kv/a?dc=b;token%3D3f2b7a1c-0000-4000-8000-000000000001", "/v1/kv/a?dc=b;token%3D3f2b7a1c<hidden>"],
  [
    "/v1/kv/a?acquire=3f2b7a1c-0000-4000-8000-000000000001",
    "/v1/kv/a?acquire=3f2b7a1c-0000-4000-8000-000000000001",
  ],
  ["/v1/acl/clone/secret-1?token=secret-2", "/v1/acl/clone/<hidden>?token=<hidden>"],
  ["/v1/queue/release/q/1?reason=secret-1&delay=1s", "/v1/queue/release/q/1?reason=<hidden>&delay=1s"],
  ["/v1/agent/maintenance?reason=disk", "/v1/agent/maintenance?reason=disk"],
  ["/v1/acl/token/secret-1", "/v1/acl/token/<hidden>"],
  ["/v1/acl/token/self", "/v1/acl/token/self"],
  ["/v1/acl/record/12345678-secret?for=1h", "/v1/acl/record/12345678<hidden>?for=1h"],
  ["/v1/acl/explain?%61ccessor=12345678-secret&dc=b", "/v1/acl/explain?%61ccessor=12345678<hidden>&dc=b"],
  ["/v1/acl/explain&accessor=12345678-secret", "/v1/acl/explain&accessor=12345678<hidden>"],
  ["/v1/acl/explain?accessor=12345678", "/v1/acl/explain?accessor=12345678"],
  ["/v1/acl/tokens", "/v1/acl/tokens"],
  ["/v1/acl/tokens?filter=SecretID==%22a;b%22&stale", "/v1/acl/tokens?filter=<hidden>&stale"],
  ["/v1/acl/tokens?dc=a;%46ilter=b&role=c", "/v1/acl/tokens?dc=a;%46ilter=<hidden>&role=c"],
  ["/v1/acl/tokens&filter=SecretID==a", "/v1/acl/tokens&filter=<hidden>"],
  ["/v1/acl/tokens?role=3f2b7a1c-0000-4000-8000-000000000001", "/v1/acl/tokens?role=3f2b7a1c<hidden>"],
  ["/v1/kv/a&match=b?match=secret-1&values", "/v1/kv/a&match=b?match=<hidden>&values"],
  ["/v1/activity?search=secret-1", "/v1/activity?search=<hidden>"],
  ["/v1/agent/check/fail/a?note=secret-1", "/v1/agent/check/fail/a?note=<hidden>"],
])("%s", (url, shown) => {
  const [path = "", search = ""] = url.split("?");
  expect(redactedUrl({ path, search })).toBe(shown);
});

function recordingLog(wanted: readonly LogLevel[]): { readonly log: Log; readonly lines: string[] } {
  const lines: string[] = [];
  const at =
    (level: LogLevel): Log["debug"] =>
    (message, fields = {}) =>
      void lines.push(
        [level, message, ...Object.entries(fields).map(([name, value]) => `${name}=${value}`)].join(" "),
      );
  const log: Log = {
    ...silentLog,
    debug: at("debug"),
    warn: at("warn"),
    error: at("error"),
    wants: (level) => wanted.includes(level),
  };
  return { log, lines };
}

function request(given: Partial<HttpRequest>): HttpRequest {
  return {
    method: "GET",
    path: "/v1/kv/a",
    search: "",
    header: () => undefined,
    body: () => Promise.resolve(new Uint8Array()),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
    remotePort: 4000,
    ...given,
  };
}

test("requests are logged with their latency at debug level only", async () => {
  const { log, lines } = recordingLog(["debug", "warn"]);
  const clock = new ManualClock();
  const finished = new RequestLog(log, clock).begin(request({ search: "index=1" }));
  await clock.pass(1500);
  finished?.();
  expect(lines).toEqual([
    "debug Request finished method=GET url=/v1/kv/a?index=1 from=127.0.0.1:4000 latency=1.5s",
  ]);
  expect(new RequestLog(recordingLog(["warn"]).log, clock).begin(request({}))).toBeUndefined();
});

test("logged errors have the request's secrets redacted", () => {
  const { log, lines } = recordingLog([]);
  const header = (name: string): string | undefined => (name === "x-consul-token" ? "secret-1" : undefined);
  const requests = new RequestLog(log, undefined);
  requests.failed(request({ header, search: "token=secret%2D2" }), "secret-1 and secret-2 are no tokens");
  requests.failed(request({ path: "/v1/acl/info/secret-3", remoteAddress: "::1" }), "no secret-3");
  expect(lines).toEqual([
    "error Request error method=GET url=/v1/kv/a?token=<hidden> from=127.0.0.1:4000 error=<hidden> and <hidden> are no tokens",
    "error Request error method=GET url=/v1/acl/info/<hidden> from=[::1]:4000 error=no <hidden>",
  ]);
});

test("a long URL and error are cut, but not within a secret", () => {
  const { log, lines } = recordingLog([]);
  const secret = "s3cret-s3cret-s3cret";
  const search = `token=${secret}&wait=${"x".repeat(100_000)}`;
  new RequestLog(log, undefined).failed(request({ search }), `${"x ".repeat(2_043)}${secret}`.repeat(10));
  const [line = ""] = lines;
  expect(line).toEndWith("x ... (41060 characters)");
  expect(line).not.toContain("s3cret");
  expect(line.length).toBeLessThan(9_000);
});

test("a cancelled request is not logged as an error", () => {
  const { log, lines } = recordingLog([]);
  new RequestLog(log, undefined).failed(request({ signal: AbortSignal.abort() }), "canceled");
  expect(lines).toEqual([
    "debug Request cancelled method=GET url=/v1/kv/a from=127.0.0.1:4000 error=canceled",
  ]);
});

test("no log has a secret given as an accessor parameter of the route table", async () => {
  const secret = "3f2b7a1c-aaaa-bbbb-cccc-dddddddddddd";
  const error = `No such token: ${secret}`;
  const sent = areas.flatMap(entriesOf).flatMap(({ method, path, operation }) => {
    const names = Object.keys(operation.query ?? {}).filter((name) => /accessor/iu.test(name));
    const filled = path.replace(/\{[^}]*accessor[^}]*\}/iu, secret);
    const inPath = filled === path ? [] : [request({ method, path: filled })];
    return [...inPath, ...names.map((name) => request({ method, path, search: `${name}=${secret}` }))];
  });
  expect(sent.map(({ path }) => path)).toContainValues(["/v1/acl/explain", `/v1/acl/record/${secret}`]);

  const { log, lines } = recordingLog(["debug"]);
  const audit: AuditLog = {
    wants: () => true,
    begin: ({ endpoint, query }) => ({
      admitted: undefined,
      include: () => undefined,
      end: (_, text) => void lines.push(`audit ${endpoint} ${query} ${text}`),
    }),
  };
  const requests = new RequestLog(log, undefined);
  for (const one of sent) {
    requests.begin(one)?.();
    requests.failed(one, error);
    await auditedApp(() => plainResponse(404, error), audit)(one);
  }

  expect(lines).toHaveLength(3 * sent.length);
  expect(lines.filter((line) => line.includes(secret.slice(0, 9)))).toEqual([]);
  expect(lines.filter((line) => line.startsWith("audit") && !line.includes("3f2b7a1c<hidden>"))).toEqual([]);
});

test.each([
  ["token=AAAAAA&token=hidden&token=%3Chidde", "AAAAAAAAAAAA", "<hidden><hidden>"],
  ["accessor=AAAAAAAAA&accessor=A%3Chidden%3E", "AAAAAAAAA", "AAAAAAAA<hidden>"],
  ["token=a.c(e[g&token=a.c(e[g-2", "a.c(e[g-2 abc(e[g", "<hidden> abc(e[g"],
  ["token=secret-one&accessor=secret-one", "no secret-one", "no <hidden>"],
  [Array.from({ length: 65 }, (_, at) => `token=secret${at}`).join("&"), "any text", "<hidden>"],
])("the values of a request never match their own replacements: %#", (search, text, expected) => {
  const request = { path: "/v1/x", search, header: () => undefined } as unknown as HttpRequest;
  expect(withoutSecrets(text, request)).toBe(expected);
});

test("an error of an ACL route shows only the start of an ID, which may be a secret", () => {
  const text = 'No such ACL policy with ID "3f2b7a1c-0000-4000-8000-000000000001"';
  const shown = (path: string): string => withoutSecrets(text, { path, search: "", header: () => undefined });
  expect([shown("/v1/acl/role"), shown("/v1/session/create")]).toEqual([
    'No such ACL policy with ID "3f2b7a1c<hidden>"',
    text,
  ]);
});
