/** The client library's `pushAll`, against a real agent, and a proxy that plays Consul. */
import { beforeAll, expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/client.ts";
import { sharedAgent } from "../support/shared-agent.ts";
import { startTestProxy } from "../support/test-proxy.ts";

let httpUrl: string;
let consul: Consul;

beforeAll(async () => {
  ({ httpUrl } = await sharedAgent());
  consul = new Consul(httpUrl);
}, 120_000);

test("items are delivered in order, between single pushes", async () => {
  const queue = consul.queue<number>("all-order");
  const keys = [await queue.push(0), ...(await queue.pushAll([1, 2, 3])), await queue.push(4)];

  for (const [value, key] of keys.entries()) {
    const item = await queue.claim();
    expect([item.key, item.value]).toEqual([key, value]);
    await item.ack();
  }
});

test("the delay, the TTL and the idempotency key cover all items", async () => {
  const queue = consul.queue("all-options");
  const options = { delayMs: 3_600_000, idempotencyKey: "all-options" };
  expect(await queue.pushAll([1, 2], options)).toEqual(await queue.pushAll([1, 2], options));

  await queue.pushAll([3, 4], { ttlMs: 1 });
  await until("the items expire", async () => (await queue.status()).ready === 0);
  expect(await queue.status()).toMatchObject({ delayed: 2 });
});

test.each<[string, unknown, object, object]>([
  ["too many items", Array.from({ length: 129 }, () => 1), {}, { code: "BAD_REQUEST", status: 413 }],
  ["too many bytes", [1, "a".repeat(400_000)], {}, { code: "BAD_REQUEST", status: 413 }],
  ["an item without a JSON form", [1, undefined], {}, { name: "TypeError" }],
  ["a string for the list", "ab", {}, { name: "TypeError" }],
  ["a TTL of 0", [1], { ttlMs: 0 }, { code: "BAD_REQUEST" }],
  ["a delay beyond the TTL", [1], { ttlMs: 60_000, delayMs: 90_000 }, { code: "CONFLICT" }],
])("a call with %s stores nothing", async (...[, values, options, expected]) => {
  const queue = consul.queue("all-refused");
  expect(await queue.pushAll(values as unknown[], options).catch((error: unknown) => error)).toMatchObject(
    expected,
  );
  expect(await queue.status()).toMatchObject({ ready: 0, delayed: 0 });
});

test.each([
  [409, JSON.stringify({ Errors: [{ OpIndex: 0, What: 'unknown KV verb "sequence"' }] })],
  [400, 'Failed to parse body: json: unknown field "TTL"'],
  [400, 'Failed to parse body: json: unknown field "Delay"'],
  [501, "a Consul server"],
])("the refusal %i %s is NOT_SUPPORTED, and an empty list sends nothing", async (status, body) => {
  await using proxy = startTestProxy(httpUrl);
  proxy.answer = ({ pathname }) => (pathname === "/v1/txn" ? new Response(body, { status }) : undefined);
  const queue = new Consul(proxy.url).queue("all-unsupported");

  expect(await queue.pushAll([1]).catch((error: unknown) => error)).toMatchObject({ code: "NOT_SUPPORTED" });
  expect(await queue.pushAll([])).toEqual([]);
});
