import { describe, expect, test } from "bun:test";
import { readText } from "../../client/http/http-client.ts";
import type { HttpReply, HttpRequest } from "../../client/http/transport.ts";
import { orAborted } from "../../lib/async/or-aborted.ts";
import { pause } from "../../lib/async/pause.ts";
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { Consul } from "../consul.ts";
import { replay } from "../../client/http/http-client.ts";
import { ConnectionBudget } from "./budget.ts";
import { Scheduler } from "./scheduler.ts";
import { classify } from "../../client/http/request-traits.ts";

/** An agent behind a proxy with a timeout of 60 s. Calls take a second, and waits end at `changeAtMs`. */
class World {
  readonly clock = new ManualClock();
  readonly budget = new ConnectionBudget(16);
  readonly targets: string[] = [];
  readonly #scheduler = new Scheduler(this, this.clock);
  changeAtMs = Infinity;
  freeConnections = 16;

  linkFor(): this {
    return this;
  }

  async send({ target, signal }: HttpRequest): Promise<HttpReply> {
    if (this.freeConnections === 0) return replyOf(429, "Your IP is issuing too many concurrent connections");
    this.targets.push(target);
    const waitMs = parseGoDurationMs(/wait=(\w+)/u.exec(target)?.[1] ?? "1s");
    if ((waitMs * 17) / 16 >= 60_000) return replyOf(504, "timeout");
    const delayMs = Math.max(0, Math.min(waitMs, this.changeAtMs - this.clock.monotonicMs()));
    this.freeConnections -= 1;
    await orAborted(pause(this.clock, delayMs), signal).finally(() => (this.freeConnections += 1));
    if (this.clock.monotonicMs() >= this.changeAtMs) return replyOf(200, "changed");
    return replyOf(200, target.includes("claim") ? "[]" : "false");
  }

  start(line: string, signal = new AbortController().signal): { text?: string } {
    const [method = "", target = ""] = line.split(" ");
    const [path = "", query] = target.split("?");
    const route = { path, query: Object.fromEntries(new URLSearchParams(query)) };
    const pending: { text?: string } = {};
    void this.#scheduler
      .send({ ...classify({ method, target, route, signal, headers: {}, body: undefined }), signal })
      .then(
        ({ body }) => readText(body),
        () => "rejected",
      )
      .then((text) => (pending.text = text));
    return pending;
  }
}

function replyOf(status: number, text: string): HttpReply {
  return {
    status,
    header: () => (text === "changed" ? "8" : "7"),
    body: replay([new TextEncoder().encode(text)]),
  };
}

describe.each([
  "GET /v1/kv/a?index=7&wait=130s",
  "GET /v1/agent/service/a?hash=7&wait=130s",
  "PUT /v1/kv/a?acquire=s&queue=130s",
  "PUT /v1/queue/claim/a?wait=130s",
  "PUT /v1/barrier/a?count=2&wait=130s",
])("%s", (line) => {
  test.each([110_000, Infinity])(
    "waits with and without a connection, for a change after %d ms",
    async (afterMs) => {
      const world = new World();
      world.changeAtMs = world.clock.monotonicMs() + afterMs;
      const all = Array.from({ length: 11 }, () => world.start(line));
      await world.clock.pass(Math.min(afterMs, 130_000) - 10);
      expect(all.filter(({ text }) => text !== undefined)).toEqual([]);
      await world.clock.pass(1_100);
      for (const { text } of all) expect(text).toMatch(afterMs === Infinity ? /false|\[\]/u : /changed/u);
    },
  );
});

test("a waiter stays in the queue between its requests, and leaves with the last", async () => {
  const world = new World();
  world.start("PUT /v1/kv/a?queue=70s");
  await world.clock.pass(80_000);
  expect(world.targets).toEqual([
    "/v1/kv/a?queue=60000ms&wait=50000ms",
    "/v1/kv/a?queue=20000ms&wait=20000ms",
  ]);
});

test("a renewal passes queued calls, and an aborted call is never sent", async () => {
  const world = new World();
  for (let at = 0; at < 20; at += 1) world.start("PUT /v1/kv/a");
  const abort = new AbortController();
  const both = [world.start("PUT /v1/kv/b", abort.signal), world.start("PUT /v1/session/renew/s")];
  abort.abort();
  await world.clock.pass(1_001);
  expect(both).toEqual([{ text: "rejected" }, { text: "false" }]);
  await world.clock.pass(10_000);
  expect(world.targets).toHaveLength(21);
});

test.each(["GET /v1/kv/a?index=7", "PUT /v1/kv/a?queue=5m"])(
  "%s makes room at a lower limit",
  async (line) => {
    const world = new World();
    world.freeConnections = 6;
    const waits = Array.from({ length: 6 }, () => world.start(line));
    const renewal = world.start("PUT /v1/session/renew/s");
    await world.clock.pass(1_500);
    expect([renewal, ...waits].flatMap(({ text }) => text ?? [])).toEqual(["false"]);
  },
);

test("a stream that breaks during a reset starts again without a position", async () => {
  const [begin, end] = ["event: snapshot-begin\ndata: {}\n\n", "event: snapshot-end\nid: 7\ndata: {}\n\n"];
  const bodies = [begin + end, `id: 8\n\n${begin}`, begin + end];
  const positions: unknown[] = [];
  const fetch = async (url: string): Promise<Response> => {
    positions.push(new URL(url).searchParams.get("index"));
    return new Response(bodies.shift(), { headers: { "Content-Type": "text/event-stream" } });
  };
  const seen: string[] = [];
  for await (const { op, id } of new Consul({ fetch, backoff: { initialMs: 1 } }).stream(["kv:"])) {
    if (seen.push(op + id) === 4) break;
  }
  expect([seen, positions]).toEqual([
    ["ready7", "reset", "reset", "ready7"],
    [null, "7", null],
  ]);
});
