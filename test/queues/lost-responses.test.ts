/** A proxy drops the first response to each write. Either the proxy or its client then repeats the write. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul, type ConsulError } from "../../src/sdk/client.ts";
import { runCommand } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";
import { sharedAgent } from "../support/shared-agent.ts";
import { startTestProxy, type TestProxy } from "../support/test-proxy.ts";

const slowMs = 120_000;
let proxy: TestProxy;
let consul: Consul;

beforeAll(async () => {
  const { httpUrl } = await sharedAgent();
  proxy = startTestProxy(httpUrl);
  consul = new Consul(httpUrl);
}, slowMs);
afterAll(() => proxy[Symbol.asyncDispose]());

const run = (line: string) => runCommand(program, line.split(" "), { CONSUL_HTTP_ADDR: proxy.url });

/** Returns the paths whose response was dropped. */
function dropResponses(repeater: "proxy" | "client", spared = /session/u): Set<string> {
  const dropped = new Set<string>();
  const deliver = async (url: URL, request: Request): Promise<Response> => {
    const body = await request.bytes();
    const send = () => fetch(proxy.target + url.pathname + url.search, { method: "PUT", body });
    await (await send()).text();
    return repeater === "proxy" ? send() : new Response("Bad Gateway", { status: 502 });
  };
  proxy.answer = (url, request) => {
    if (request.method !== "PUT" || spared.test(url.pathname) || dropped.has(url.pathname)) return undefined;
    dropped.add(url.pathname);
    return deliver(url, request);
  };
  return dropped;
}

async function expectOnce(name: string): Promise<void> {
  expect(await consul.queue(`${name}/now`).status()).toMatchObject({ ready: 1, delayed: 0 });
  expect(await consul.queue(`${name}/later`).status()).toMatchObject({ ready: 0, delayed: 1 });
  expect(await consul.counter(`${name}/count`).get()).toBe(5);
}

const repeaters = ["proxy", "client"] as const;

test.each(repeaters)("a push, delayed push or addition that the %s repeats counts once", async (repeater) => {
  const dropped = dropResponses(repeater);
  const name = `lost-client-${repeater}`;
  const lossy = new Consul(proxy.url);
  await lossy.queue(`${name}/now`).push(1);
  await lossy.queue(`${name}/later`).push(1, { delayMs: 3_600_000 });
  expect([await lossy.counter(`${name}/count`).add(5), dropped.size]).toEqual([5, 3]);
  await expectOnce(name);
});

test.each(repeaters)("a pushAll that the %s repeats counts once, and returns its keys", async (repeater) => {
  const dropped = dropResponses(repeater);
  const name = `lost-all-${repeater}`;

  const keys = await new Consul(proxy.url).queue(name).pushAll(Array.from({ length: 128 }, (_, at) => at));
  expect([keys.length, dropped.size]).toEqual([128, 1]);
  expect(await consul.kv.keys(`${name}/`)).toEqual(keys);
});

test.each(repeaters)(
  "so do those of the CLI that the %s repeats",
  async (repeater) => {
    const dropped = dropResponses(repeater);
    const name = `lost-cli-${repeater}`;
    for (const line of [
      `queue push ${name}/now 1`,
      `queue push -delay=1h ${name}/later 1`,
      `kv add ${name}/count 5`,
    ])
      expect(await run(line)).toMatchObject({ code: 0, stderr: "" });
    expect(dropped.size).toBe(3);
    await expectOnce(name);
  },
  slowMs,
);

test("a put, a check-and-set and a transaction get their first result", async () => {
  const dropped = dropResponses("client");
  const { kv } = new Consul(proxy.url);
  expect(await kv.put("lost-put/plain", "1", { idempotencyKey: "lost-put" })).toBe(true);
  expect(await kv.put("lost-put/cas", "1", { cas: 0 })).toBe(true);
  await new Consul(proxy.url).txn([{ verb: "add", key: "lost-put/sum", delta: 2 }]);
  expect([await consul.kv.get("lost-put/sum"), dropped.size]).toEqual(["2", 3]);
});

test(
  "an unknown outcome names the key with which the call can be repeated",
  async () => {
    dropResponses("client");
    const counter = new Consul({ address: proxy.url, retries: 0 }).counter("lost-unknown/client");
    const { idempotencyKey } = (await counter.add(5).catch((error: unknown) => error)) as ConsulError;
    expect(await counter.add(5, { idempotencyKey })).toBe(5);

    // As beside a Consul server, this one does not vouch for receipts.
    const { answer } = proxy;
    proxy.answer = (url, request) =>
      url.pathname === "/v1/status/coordination"
        ? Promise.resolve(Response.json(true))
        : answer?.(url, request);
    const { code, stderr } = await run("kv add lost-unknown/cli 5");
    expect(code).toBe(1);
    const flag = /-idempotency-key=\S+/u.exec(stderr)?.[0];
    expect(await run(`kv add ${flag} lost-unknown/cli 5`)).toMatchObject({ code: 0, stdout: "5\n" });
  },
  slowMs,
);

test("a caller repeats a failed delayed push with its idempotency key", async () => {
  dropResponses("client");
  const options = { delayMs: 3_600_000, idempotencyKey: "lost-key", retries: 0 };
  const push = () => new Consul(proxy.url).queue("lost-key").push(1, options);
  expect(await rejection(push())).toThrow("502");
  await push();
  expect(await consul.queue("lost-key").status()).toMatchObject({ ready: 0, delayed: 1 });
});

test.each(["proxy", "client"] as const)(
  "a claim, release or acknowledgement that the %s repeats costs no attempt",
  async (repeater) => {
    const name = `lost-attempts-${repeater}`;
    const queue = consul.queue(name);
    await queue.configure({ maxAttempts: 2, backoffMs: 0 });
    await queue.push(1);
    // A slow job is checked with a transaction.
    const dropped = dropResponses(repeater, /session|txn/u);
    const seen: unknown[] = [];
    const worker = new Consul(proxy.url).queue(name).work((_, { attempts, reason }) => {
      if (seen.push([attempts, reason]) === 1) throw new Error("once");
    });
    await until("the item is gone", async () => (await consul.kv.keys(`${name}/`)).length === 0);
    await worker.stop();
    expect([seen, dropped.size]).toEqual([
      [
        [1, undefined],
        [2, "once"],
      ],
      3,
    ]);

    await queue.push(2);
    expect([await run(`queue run ${name} false`), dropped.size]).toMatchObject([{ code: 2 }, 4]);
    await using item = await queue.claim();
    expect([item.attempts, item.reason]).toEqual([2, "exit status 1"]);
  },
  slowMs,
);

test.each([
  ["no fault", "claim ack ack ack"],
  ["a lost response", "claim ack ack ack ack"],
])("with %s, a worker runs three jobs once by the requests %s", async (setting, expected) => {
  const name = `advance-${setting.replaceAll(" ", "-")}`;
  for (const job of [1, 2, 3]) await consul.queue(name).push(job);
  const requests: string[] = [];
  proxy.answer = (url) => {
    const [, verb] = /^\/v1\/queue\/(claim|ack)\//u.exec(url.pathname) ?? [];
    if (verb !== undefined) requests.push(verb);
    if (verb !== "ack") return undefined;
    const isLost = setting.includes("lost") && requests.length === 2;
    return fetch(proxy.target + url.pathname + url.search, { method: "PUT" }).then(
      async (reply) => new Response(await reply.text(), { status: isLost ? 502 : 200 }),
    );
  };
  const seen: string[] = [];
  const queue = new Consul({ address: proxy.url, backoff: { initialMs: 5 } }).queue<number>(name);
  const worker = queue.work((job, { attempts }) => void seen.push(`${job}:${attempts}`));
  await until("the queue is empty", async () => (await consul.kv.keys(`${name}/`)).length === 0);
  await worker.stop();
  expect(seen).toEqual(["1:1", "2:1", "3:1"]);
  expect(requests.join(" ")).toStartWith(expected);
});
