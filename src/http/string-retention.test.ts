/** Tests that strings taken from a request do not retain the whole request in memory. */
import { expect, test } from "bun:test";
import { RequestHeadParser } from "../wire/http/request-head.ts";
import { decodePath, QueryParams } from "./types.ts";

const count = 50;
/** Large enough that a retained request shows clearly in the process's RSS. */
const padding = "x".repeat(1_000_000);

const head = (index: number): string =>
  Buffer.from(
    `PUT /v1/kv/some/key/${index}?acquire=some-session-${index} HTTP/1.1\r\nHost: x\r\nX-Consul-Token: a-token-of-ordinary-length-${index}\r\nX-Pad: ${padding}`,
  ).toString("latin1");
const parse = (index: number): ReturnType<RequestHeadParser["parse"]> =>
  new RequestHeadParser().parse(head(index));
const search = (index: number): string => parse(index).target.split("?")[1] ?? "";

test.each([
  { what: "a key", take: (index: number) => decodePath(parse(index).target.split("?")[0] ?? "") },
  { what: "a parameter", take: (index: number) => new QueryParams(search(index)).get("acquire") },
  { what: "a header", take: (index: number) => parse(index).fields.get("x-consul-token") },
])("$what", ({ take }) => {
  Bun.gc(true);
  const before = process.memoryUsage().rss;
  const retained = Array.from({ length: count }, (_, index) => take(index));
  Bun.gc(true);
  expect((process.memoryUsage().rss - before) / padding.length).toBeLessThan(count / 3);
  expect(new Set(retained).size).toBe(count);
});
