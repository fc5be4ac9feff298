/** Tests locks in an outage, against a `fetch` that leads to a fake agent. */
import { expect, test } from "bun:test";
import { readAll } from "../../client/http/http-client.ts";
import { FakeAgent } from "../../client/testing/fake-agent.ts";
import { until } from "../../runtime/testing/until.ts";
import { Consul } from "../consul.ts";
import { backgroundClock } from "../runtime.ts";

function connect(agent: FakeAgent): Consul {
  const fetch = async (url: string, { method = "GET", body, signal }: RequestInit): Promise<Response> => {
    const { pathname, search } = new URL(url);
    const bytes = new Uint8Array(await new Response(body).arrayBuffer());
    const request = { method, target: pathname + search, headers: {}, body: bytes };
    const reply = await agent.send({ ...request, signal: signal ?? undefined });
    const headers = { "x-consul-index": reply.header("x-consul-index") ?? "1" };
    return new Response(await readAll(reply.body), { status: reply.status, headers });
  };
  return new Consul({ address: "a:1", fetch, backoff: { initialMs: 1, maxMs: 5 } });
}

test("withLock waits for a leader", async () => {
  const agent = new FakeAgent(backgroundClock);
  await using consul = connect(agent);
  agent.fault = "no-leader";
  expect(await consul.withLock("job", () => 7, { onError: () => void (agent.fault = "none") })).toBe(7);
});

test("withLock waits for an agent only if it has responded before", async () => {
  const agent = new FakeAgent(backgroundClock);
  await using consul = connect(agent);
  const run = () => consul.withLock("job", () => 7, { onError: () => void (agent.fault = "none") });
  agent.fault = "refused";
  expect(await run().catch((error: unknown) => error)).toMatchObject({ retryable: true });
  agent.fault = "none";
  await run();
  agent.fault = "refused";
  expect(await run()).toBe(7);
});

test("a waiter that gives up in an outage ends its session afterwards", async () => {
  const agent = new FakeAgent(backgroundClock);
  await using consul = connect(agent);
  await consul.lock("job");
  const stop = new AbortController();
  const waiting = consul.lock("job", { signal: stop.signal }).catch(() => undefined);
  await until("it waits", () => agent.waitingCount === 2);
  agent.fault = "refused";
  stop.abort();
  await waiting;
  agent.fault = "none";
  await until("its session has ended", () => agent.sessions.size === 1);
});
