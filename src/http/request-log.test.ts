import { expect, test } from "bun:test";
import { silentLog, type Log, type LogLevel } from "../lib/log.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import type { AuditLog } from "../ports/audit.ts";
import { areas, entriesOf } from "../wire/api/table.ts";
import { auditedApp } from "./audit/audited-app.ts";
import { RequestLog } from "./request-log.ts";
import { plainResponse } from "./respond.ts";
import type { HttpRequest } from "./types.ts";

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
  [
    "dc=a&token=secret-1",
    [
      "warn This request used the token query parameter, which is deprecated logUrl=/v1/kv/a?dc=a&token=<hidden>",
    ],
  ],
  ["mytoken=secret-1", []],
])("the query %s logs %j", (search, expected) => {
  const { log, lines } = recordingLog(["warn"]);
  new RequestLog(log, undefined).begin(request({ search }));
  expect(lines).toEqual(expected);
});
