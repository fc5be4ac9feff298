import { expect, test } from "bun:test";
import { gunzipSync } from "node:zlib";
import { Retention } from "../../lib/retention/retention.ts";
import { acceptsGzip, Gzip } from "./gzip.ts";

test.each([
  ["gzip", true],
  ["br, GZIP;q=0.5", true],
  ["Gzip; Q=0", false],
  ["pack200-gzip, gzip-x", false],
  ["identity", false],
])("Accept-Encoding: %s allows gzip: %s", (header, isAccepted) => {
  expect(acceptsGzip(header)).toBe(isAccepted);
});

test("a large body is compressed off the event loop, once for all its readers", async () => {
  const gzip = new Gzip(new Retention());
  const body = Buffer.alloc(2_000_000, "some text");
  expect(gzip.compressAtOnce(body)).toBeUndefined();
  const [first, second] = await Promise.all([gzip.compressLarge(body), gzip.compressLarge(body)]);
  expect(second).toBe(first);
  expect(gunzipSync(first).equals(body)).toBe(true);
});
