/** A proxy drops the first response to each write. Either the proxy or its client then repeats the write. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/client.ts";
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
function dropResponses(repeater: "proxy" | "client"): Set<string> {
  const dropped = new Set<string>();
  const deliver = async (url: URL, request: Request): Promise<Response> => {
    const body = await request.bytes();
    const send = () => fetch(proxy.target + url.pathname + url.search, { method: "PUT", body });
    await (await send()).text();
    return repeater === "proxy" ? send() : new Response("Bad Gateway", { status: 502 });
  };
  proxy.answer = (url, request) => {
    if (request.method !== "PUT" || url.pathname.includes("/session/") || dropped.has(url.pathname))
      return undefined;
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

test("a repeated push, delayed push or addition of the client counts once", async () => {
  const dropped = dropResponses("proxy");
  const lossy = new Consul(proxy.url);
  await lossy.queue("lost-client/now").push(1);
  await lossy.queue("lost-client/later").push(1, { delayMs: 3_600_000 });
  expect([await lossy.counter("lost-client/count").add(5), dropped.size]).toEqual([5, 3]);
  await expectOnce("lost-client");
});

test(
  "so do those of the CLI",
  async () => {
    const dropped = dropResponses("proxy");
    for (const line of [
      "queue push lost-cli/now 1",
      "queue push -delay=1h lost-cli/later 1",
      "kv add lost-cli/count 5",
    ])
      expect(await run(line)).toMatchObject({ code: 0, stderr: "" });
    expect(dropped.size).toBe(3);
    await expectOnce("lost-cli");
  },
  slowMs,
);

test("a caller repeats a failed delayed push with its idempotency key", async () => {
  dropResponses("client");
  const push = () =>
    new Consul(proxy.url).queue("lost-key").push(1, { delayMs: 3_600_000, idempotencyKey: "lost-key" });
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
    const dropped = dropResponses(repeater);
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
