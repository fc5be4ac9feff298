/** A worker with several slots acknowledges its items together, whatever becomes of the shared request. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/client.ts";
import { sharedAgent } from "../support/shared-agent.ts";
import { startTestProxy, type TestProxy } from "../support/test-proxy.ts";

const slowMs = 120_000;
const concurrency = 8;
let proxy: TestProxy;
let consul: Consul;

beforeAll(async () => {
  const { httpUrl } = await sharedAgent();
  proxy = startTestProxy(httpUrl);
  consul = new Consul(httpUrl);
}, slowMs);
afterAll(() => proxy[Symbol.asyncDispose]());

const forward = (url: URL): Promise<Response> =>
  fetch(proxy.target + url.pathname + url.search, { method: "PUT" });
const without = (url: URL, ...names: string[]): URL => {
  for (const name of names) url.searchParams.delete(name);
  return url;
};
const dropResponse = async (url: URL): Promise<Response> => {
  await (await forward(url)).text();
  return new Response("Bad Gateway", { status: 502 });
};

/** Runs two jobs in each slot. The first ones end together, after `beforeEnd`. `deliver` gets the shared requests. */
async function work(
  deliver: (url: URL, count: number) => Promise<Response>,
  beforeEnd: (keys: readonly string[]) => Promise<unknown> = async () => {},
) {
  const name = `shared-${crypto.randomUUID()}`;
  const jobs = Array.from({ length: 2 * concurrency }, (_, at) => at);
  const keys = await consul.queue(name).pushAll(jobs);
  const shared: string[] = [];
  proxy.answer = (url) => (url.searchParams.has("also") ? deliver(url, shared.push(url.search)) : undefined);

  const [seen, lost, running] = [[] as number[], [] as unknown[], Promise.withResolvers<void>()];
  const worker = new Consul({ address: proxy.url, backoff: { initialMs: 5 } }).queue<number>(name).work(
    async (job) => {
      if (seen.push(job) === concurrency) void beforeEnd(keys).then(() => running.resolve());
      await running.promise;
    },
    { concurrency, onError: (_, key) => void (key === undefined || lost.push(keys.indexOf(key))) },
  );
  await until("the queue is empty", async () => (await consul.kv.keys(`${name}/`)).length === 0);
  await worker.stop();

  expect(seen.toSorted((a, b) => a - b)).toEqual(jobs);
  return { shared, lost };
}

const deliveries: Readonly<Record<string, (url: URL, count: number) => Promise<Response>>> = {
  "a current agent": forward,
  "an agent that ignores ?also": (url) => forward(without(url, "also")),
  "an agent that ignores ?next": (url) => forward(without(url, "also", "next")),
  "a refusal": async () => new Response("URI Too Long", { status: 414 }),
  "a proxy that repeats": async (url) => (await dropResponse(url), forward(url)),
  "a lost response": (url, count) => (count === 1 ? dropResponse(url) : forward(url)),
};

test.each(Object.entries(deliveries))(
  "with %s, each job runs once, and only a lost claim is reported",
  async (_, deliver) => {
    const { shared, lost } = await work(deliver, (keys) => consul.kv.delete(keys[3] ?? ""));
    expect(new URLSearchParams(shared[0]).getAll("also")).toHaveLength(concurrency - 1);
    // After a lost response, a deleted item of a live session counts as acknowledged.
    expect(lost).toEqual(deliver === deliveries["a lost response"] ? [] : [3]);
  },
  slowMs,
);

test.each([
  [
    "a lost response, then an older agent",
    (url: URL, count: number) => (count === 1 ? dropResponse(url) : forward(without(url, "also"))),
  ],
  [
    "an older agent's lost response",
    (url: URL, count: number) => (count === 1 ? dropResponse(without(url, "also")) : forward(url)),
  ],
])(
  "after %s, no job is reported as lost",
  async (_, deliver) => {
    expect((await work(deliver)).lost).toEqual([]);
  },
  slowMs,
);

test(
  "a repetition is the same request, and its receipt outlasts the sessions",
  async () => {
    const { shared, lost } = await work(async (url, count) => {
      if (count > 1) return forward(url);
      const response = await dropResponse(url);
      const session = url.searchParams.getAll("also")[0]?.split(".")[1];
      const { Key } = ((await (await forward(new URL(url))).json()) as { Also: [{ Next: { Key: string } }] })
        .Also[0].Next;
      await forward(new URL(`/v1/queue/release/${Key}?session=${session}&uncounted`, url));
      await forward(new URL(`/v1/session/destroy/${session}`, url));
      return response;
    });
    expect([shared[1], lost]).toEqual([shared[0], []]);
  },
  slowMs,
);
