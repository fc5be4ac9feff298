import { expect, test } from "bun:test";
import type { Check } from "../../../client/catalog/rows.ts";
import { groupFaults } from "./faults.ts";
import { failureOf, summarizeOutput, sameReasonKey, targetOf } from "./reason.ts";

const refused = 'Get "http://10.0.0.5:80/health": dial tcp 10.0.0.5:80: connect: connection refused';

test.each([
  [refused, "connection refused", "refused"],
  ["dial tcp 10.0.0.5:80: connect: connection refused", "connection refused", "refused"],
  ["dial tcp 10.0.0.5:80: i/o timeout", "i/o timeout", "late"],
  [
    'Get "http://a/": context deadline exceeded (Client.Timeout exceeded while awaiting headers)',
    "context deadline exceeded (Client.Timeout exceeded while awaiting headers)",
    "late",
  ],
  [
    'Get "http://db/": dial tcp: lookup db on 10.0.0.2:53: no such host',
    "lookup db on 10.0.0.2:53: no such host",
    "name",
  ],
  [
    'HTTP GET http://a/health: 503 Service Unavailable Output: {\r\n  "db": "read-only"\r\n}',
    '503 Service Unavailable: { "db": "read-only" }',
    "unhealthy",
  ],
  ["HTTP GET http://a/health: 404 Not Found Output: ", "404 Not Found", "path"],
  ["TTL expired (last output before timeout follows): fine", undefined, "expired"],
  ["\n\n  CRITICAL: 3 workers of 8  \n details", "CRITICAL: 3 workers of 8", "other"],
  ["No space left on device", undefined, "full"],
  ["", "", "other"],
  ["-----\n", "-----", "other"],
])("%j", (output, gist, failure) => {
  expect([summarizeOutput(output), failureOf(output)]).toEqual([gist ?? output, failure]);
});

test.each([
  [refused, "10.0.0.5:80"],
  ["HTTP GET http://a/health: 404 Not Found Output: ", "http://a/health"],
  ['Get "http://a/": context deadline exceeded', "http://a/"],
  ["all is lost", ""],
])("%j has the target %j", (output, target) => {
  expect(targetOf(output)).toBe(target);
});

test.each([
  ["HTTP GET http://a/health: 503 Service Unavailable Output: bank gateway timed out", "unhealthy"],
  ["HTTP GET http://a/health: 500 Internal Server Error Output: db: connection refused", "unhealthy"],
  ["HTTP GET http://a/health: 504 Gateway Timeout Output: ", "late"],
  ["HTTP GET http://a/health: 500 Internal Server Error Output: no space left on device", "full"],
  ["Disk usage 86 % of 500 GB", "other"],
] as const)("%j is classified as %s", (output, failure) => {
  expect(failureOf(output)).toBe(failure);
});

test("a long output is summarized and truncated", () => {
  const long = `HTTP GET http://a: 500 Internal Server Error Output: ${"x ".repeat(500_000)}`;
  expect(summarizeOutput(long).length).toBeLessThan(400);
  expect(sameReasonKey(long)).toBe(sameReasonKey(long));
});

test("node-specific values do not affect the grouping key", () => {
  const key = sameReasonKey(refused);
  expect(sameReasonKey(refused.replaceAll("10.0.0.5:80", "10.0.0.6:81"))).toBe(key);
  expect(sameReasonKey('HTTP GET http://a: 503 Unwell Output: {"shard":1}')).toBe(
    sameReasonKey('HTTP GET http://a: 503 Unwell Output: {"shard":12}'),
  );
  expect(sameReasonKey("disk 97.5% used at 2026-12-22T03:12:00Z")).toBe(
    sameReasonKey("disk 98% used at 2026-12-22T03:14:10Z"),
  );
  expect(sameReasonKey("HTTP GET http://a: 500 Internal Server Error")).not.toBe(
    sameReasonKey("HTTP GET http://a: 503 Service Unavailable"),
  );
});

test.each([
  ["", "other"],
  ["TTL expired", "expired"],
])("a TTL check with the output %p is classified as %s", (Output, failure) => {
  const check = { CheckID: "c", Type: "ttl", Status: "critical", Output } as Check;
  expect(groupFaults([check])).toMatchObject([{ failure }]);
});
