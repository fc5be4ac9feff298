import { expect, test } from "bun:test";
import { silentLog, type Log, type LogLevel } from "../lib/log.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { RequestLog, redactedUrl } from "./request-log.ts";
import type { HttpRequest } from "./types.ts";

test.each([
  ["/v1/kv/a?index=7&token=secret-1&stale", "/v1/kv/a?index=7&token=<hidden>&stale"],
  ["/v1/kv/a?token=", "/v1/kv/a?token=<hidden>"],
  ["/v1/kv/a?TOKEN=x&%74oken=secret%2B1", "/v1/kv/a?TOKEN=<hidden>&%74oken=<hidden>"],
  ["/v1/kv/token=a?mytoken=b", "/v1/kv/token=a?mytoken=b"],
  ["/v1/acl/clone/secret-1?token=secret-2", "/v1/acl/clone/<hidden>?token=<hidden>"],
  ["/v1/queue/release/q/1?reason=secret-1&delay=1s", "/v1/queue/release/q/1?reason=<hidden>&delay=1s"],
  ["/v1/agent/maintenance?reason=disk", "/v1/agent/maintenance?reason=disk"],
  ["/v1/acl/token/secret-1", "/v1/acl/token/<hidden>"],
  ["/v1/acl/token/self", "/v1/acl/token/self"],
  ["/v1/acl/tokens", "/v1/acl/tokens"],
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
