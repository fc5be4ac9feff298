import { beforeEach, describe, expect, test } from "bun:test";
import type { HttpTransport } from "../../client/http/transport.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { AgentQueries } from "./agent-queries.ts";
import { parseUpstream } from "./plan.ts";
import { testClient } from "./testing/kit.ts";

let isGone = false;
let count = 0;
let clock = new ManualClock();

/** Fake agent that authorizes everyone and has one instance of `db`. */
const agent: HttpTransport = {
  send: async ({ method }) => {
    count += 1;
    if (isGone) {
      throw new NetworkError("connection refused", {
        errno: "ECONNREFUSED",
        address: undefined,
        cause: undefined,
      });
    }
    const instance = {
      Node: { Address: "10.0.0.2", Datacenter: "dc1" },
      Service: { Service: "db", Port: 1 },
    };
    async function* bytes(): AsyncGenerator<Uint8Array> {
      yield new TextEncoder().encode(JSON.stringify(method === "POST" ? { Authorized: true } : [instance]));
    }
    return { status: 200, header: () => undefined, body: bytes() };
  },
  close: () => undefined,
};

async function openQueries(): Promise<AgentQueries> {
  return new AgentQueries({ client: await testClient(agent), clock, signal: new AbortController().signal });
}

beforeEach(() => {
  [isGone, count, clock] = [false, 0, new ManualClock()];
});

describe("agent queries", () => {
  const upstream = parseUpstream("db:5432");
  const peer = { uri: "spiffe://1.consul/ns/default/dc/dc1/svc/web", serial: "01" };

  test("coalesces identical concurrent requests", async () => {
    const request = await openQueries();
    const responses = Array.from({ length: 50 }, () => request.refusal("db", peer, 1_000));
    expect(new Set(await Promise.all(responses))).toEqual(new Set([undefined]));
    expect(count).toBe(1);
  });

  test("serves cached instances while the agent is down", async () => {
    const request = await openQueries();
    const before = await request.targets(upstream, "1.consul");
    isGone = true;
    expect(await request.targets(upstream, "1.consul")).toBe(before);
    expect(await rejection(request.targets(parseUpstream("other:1"), ""))).toThrow("refused");
  });

  test("serves recent instances while the agent hangs, but none after a denial", async () => {
    let { send } = agent;
    const client = await testClient({ ...agent, send: (request) => send(request) });
    const queries = new AgentQueries({ client, clock, signal: new AbortController().signal });
    const before = await queries.targets(upstream, "1.consul");

    const resumed = Promise.withResolvers<void>();
    send = (request) => resumed.promise.then(async () => ({ ...(await agent.send(request)), status: 403 }));
    const waiting = queries.targets(upstream, "1.consul");
    await clock.pass(2_000);
    expect(await waiting).toBe(before);
    expect(await queries.targets(upstream, "1.consul")).toBe(before);

    resumed.resolve();
    await clock.pass(0);
    isGone = true;
    expect(await rejection(queries.targets(upstream, "1.consul"))).toThrow("refused");
  });

  test("retries authorization through a brief outage, then fails closed", async () => {
    const request = await openQueries();
    isGone = true;
    const waiting = request.refusal("db", peer, 1_000);
    await clock.pass(500);
    isGone = false;
    await clock.pass(500);
    expect(await waiting).toBeUndefined();
    isGone = true;
    const tooLong = rejection(request.refusal("db", peer, 1_000));
    await clock.pass(2_000);
    expect(await tooLong).toThrow("refused");
  });
});
