import { describe, expect, test } from "bun:test";
import type { Agent } from "../../agent/agent.ts";
import { EventLog } from "../../agent/events.ts";
import { silentLog } from "../../lib/log.ts";
import { kvEndpoints } from "../../server/kv/kv.ts";
import { Server } from "../../server/server.ts";
import { streamEndpoints } from "../../server/stream/stream.ts";
import { InstantConsensus, stoppedClock, testContext } from "../../server/testing/kit.ts";
import { ChangeLog } from "../../state/store/change-log.ts";
import { StateStore } from "../../state/store/store.ts";
import { PermissionDeniedError, RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { StreamReply, type StreamRequest } from "../../wire/structs/stream.ts";
import type { App } from "../app.ts";
import { kvRoutes } from "../kv/kv-routes.ts";
import { createStreamRoutes } from "./stream-routes.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { testApp } from "../testing/app.ts";

/** Capacity of the change log. Small, so that tests can overflow it. */
const changesMax = 100;

class TestApp {
  readonly store = new StateStore(undefined, new ChangeLog({ changesMax, bytesMax: 100_000 }));
  readonly events = new EventLog({
    nodeName: "n",
    uuid: () => "33333333-0000-4000-8000-000000000003",
    log: silentLog,
    spread: () => Promise.resolve(),
    services: () => [],
    deregister: () => undefined,
    newLeader: () => undefined,
  });
  readonly #app: App;

  constructor(rpc?: Rpc, clock = stoppedClock) {
    const consensus = new InstantConsensus(stateMachine(this.store));
    const server = new Server(testContext(this.store, consensus), [...kvEndpoints, ...streamEndpoints()]);
    const agent = { clock, events: this.events } as unknown as Agent;
    this.#app = testApp({
      routes: [...kvRoutes, ...createStreamRoutes(agent)],
      context: { rpc: rpc ?? server },
    });
  }

  async put(key: string, value: string): Promise<void> {
    await this.#send("PUT", `/v1/kv/${key}`, { body: value });
  }

  async get(
    search: string,
    { signal, lastId }: { signal?: AbortSignal; lastId?: string } = {},
  ): Promise<{ status: number; headers: Readonly<Record<string, string>>; body: unknown }> {
    return this.#send("GET", `/v1/stream?${search}`, {
      ...(signal && { signal }),
      ...(lastId && { lastId }),
    });
  }

  #send(
    method: string,
    url: string,
    {
      body = "",
      signal = new AbortController().signal,
      lastId,
    }: { body?: string; signal?: AbortSignal; lastId?: string },
  ): ReturnType<App> {
    const [path = "", search = ""] = url.split("?");
    return this.#app({
      method,
      path,
      search,
      header: (name) => (name === "last-event-id" ? lastId : undefined),
      body: () => Promise.resolve(new TextEncoder().encode(body)),
      signal,
      remoteAddress: "127.0.0.1",
    });
  }
}

/** A client that reads one chunk at a time. */
class Client implements AsyncDisposable {
  readonly #gone = new AbortController();
  #parts: AsyncIterator<Uint8Array | string> | undefined;
  readonly #listener: TestApp;
  constructor(app: TestApp) {
    this.#listener = app;
  }
  async open(search: string, lastId?: string): Promise<this> {
    const { body, status } = await this.#listener.get(search, {
      signal: this.#gone.signal,
      ...(lastId && { lastId }),
    });
    expect(status).toBe(200);
    this.#parts = (body as AsyncIterable<string>)[Symbol.asyncIterator]();
    return this;
  }
  /** Returns the next non-empty chunk, without epochs and with data reduced to the parts that tests check. */
  async next(): Promise<string | undefined> {
    for (;;) {
      const { value, done } = await (this.#parts as AsyncIterator<Uint8Array | string>).next();
      if (done === true) return undefined;
      const full = typeof value === "string" ? value : new TextDecoder().decode(value);
      const text = full.replaceAll(/(?<=^id: \d+)~[0-9a-f]{16}/gmu, "");
      if (text !== "") {
        return text.replaceAll(/data: (.*)/g, (_, json: string) => `data: ${short(json)}`).trim();
      }
    }
  }
  async [Symbol.asyncDispose](): Promise<void> {
    this.#gone.abort();
    await this.#parts?.return?.();
  }
}

function short(json: string): string {
  const { key, reset, error } = JSON.parse(json) as Record<string, unknown>;
  if (typeof key === "string") return key;
  return typeof error === "string" ? error : `reset ${String(reset)}`;
}

function userEvent(app: TestApp, id: string, Name: string): void {
  app.events.receive({
    ID: id,
    Name,
    Payload: null,
    NodeFilter: "",
    ServiceFilter: "",
    TagFilter: "",
    Version: 1,
    LTime: 1,
  });
}

describe("GET /v1/stream", () => {
  test("sends a snapshot, then changes, with each commit's index as its ID", async () => {
    const app = new TestApp();
    await app.put("a", "1");
    await using client = await new Client(app).open("topic=kv:a");
    expect(await client.next()).toBe("event: snapshot-begin\ndata: reset false");
    expect(await client.next()).toBe("event: put\ndata: a");
    expect(await client.next()).toBe("event: snapshot-end\nid: 1\ndata: reset false");
    const waiting = client.next();
    await app.put("a", "2");
    expect(await waiting).toBe("event: put\nid: 2\ndata: a");
  });

  test("resumes after Last-Event-ID without gaps or duplicates", async () => {
    const app = new TestApp();
    for (const value of ["1", "2", "3"]) await app.put("a", value);
    await using client = await new Client(app).open("topic=kv:a", "1");
    expect(await client.next()).toBe("event: put\nid: 2\ndata: a\n\nevent: put\nid: 3\ndata: a");
    await using other = await new Client(app).open("topic=kv:a&index=2");
    expect(await other.next()).toBe("event: put\nid: 3\ndata: a");
  });

  test("?changes sends no snapshot rows, even after a long disconnect", async () => {
    const app = new TestApp();
    userEvent(app, "aaaaaaaa-0000-4000-8000-000000000001", "old");
    await app.put("a", "1");
    await using client = await new Client(app).open("topic=kv:&topic=events&changes");
    expect(await client.next()).toBe("event: snapshot-begin\ndata: reset false");
    expect(await client.next()).toMatch(/^event: snapshot-end\nid: 1(?:~\S*)?\ndata: reset false$/);
    const waiting = client.next();
    await app.put("a", "2");
    expect(await waiting).toMatch(/^event: put\nid: 2\S*\ndata: a$/);
    for (let at = 0; at < 2 * changesMax; at += 1) await app.put("b", String(at));
    await using late = await new Client(app).open("topic=kv:&changes&index=2");
    expect(await late.next()).toBe("event: snapshot-begin\ndata: reset true");
    expect(await late.next()).toBe(`event: snapshot-end\nid: ${2 * changesMax + 2}\ndata: reset true`);
  });

  test("events of two topics arrive in log order", async () => {
    const app = new TestApp();
    for (const key of ["a", "b", "a", "c"]) await app.put(key, String(Math.random()));
    await using client = await new Client(app).open("topic=kv:b&topic=kv:a&index=1");
    expect(await client.next()).toBe("event: put\nid: 2\ndata: b\n\nevent: put\nid: 3\ndata: a");
  });

  test("the event ID carries the last user event next to the index", async () => {
    const app = new TestApp();
    await app.put("a", "1");
    const [one, two] = [
      "aaaaaaaa-0000-4000-8000-000000000001",
      "bbbbbbbb-0000-4000-8000-000000000002",
    ] as const;
    userEvent(app, one, "deploy");
    await using client = await new Client(app).open("topic=kv:a&topic=events:deploy&index=1");
    expect(await client.next()).toStartWith(": heartbeat\nid: 1");
    expect(await client.next()).toBe(`event: put\nid: 1~${one}\ndata: ${one}`);
    const waiting = client.next();
    userEvent(app, two, "deploy");
    expect(await waiting).toBe(`event: put\nid: 1~${two}\ndata: ${two}`);
    await using back = await new Client(app).open("topic=events", `1~${one}`);
    expect(await back.next()).toBe(`event: put\nid: 1~${two}\ndata: ${two}`);
  });

  test("a stream of only user events starts with a heartbeat", async () => {
    await using client = await new Client(new TestApp()).open("topic=events&changes");
    expect(await client.next()).toStartWith(": heartbeat");
  });

  test("a slow subscriber gets an error and the stream ends", async () => {
    let nowMs = 0;
    const clock = {
      ...stoppedClock,
      monotonicMs: () => nowMs as ReturnType<typeof stoppedClock.monotonicMs>,
    };
    const app = new TestApp(undefined, clock);
    await app.put("a", "0");
    await using client = await new Client(app).open("topic=kv:a&index=1");
    await client.next();
    const waiting = client.next();
    await app.put("a", "1");
    await waiting;
    for (let at = 0; at < 2 * changesMax; at += 1) await app.put("b", String(at));
    nowMs = 5000;
    expect(await client.next()).toBe("event: error\ndata: the subscriber is too slow");
    expect(await client.next()).toBeUndefined();
  });

  test("a server error ends the stream with its message", async () => {
    let calls = 0;
    const rpc = {
      call: () => {
        calls += 1;
        if (calls > 1) return Promise.reject(new RpcError("No cluster leader"));
        return Promise.resolve({
          Events: [],
          Snapshot: false,
          Index: 7,
          Epoch: "",
          KnownLeader: true,
          LastContact: 0,
          ConsistencyLevel: "",
        });
      },
    };
    const app = new TestApp(rpc as unknown as Rpc);
    await using client = await new Client(app).open("topic=catalog&index=7");
    expect(await client.next()).toBe(": heartbeat\nid: 7");
    expect(await client.next()).toBe("event: error\ndata: No cluster leader");
    expect(await client.next()).toBeUndefined();
  });

  test("an EventSource gets an error event instead of a status while the servers are unavailable", async () => {
    const failing = (error: Error): TestApp => new TestApp({ call: () => Promise.reject(error) });
    const outage = failing(new RpcError("No cluster leader"));
    expect(await outage.get("topic=catalog", { lastId: "7" })).toMatchObject({
      status: 200,
      body: 'event: error\ndata: {"error":"No cluster leader"}\n\n',
    });
    expect((await outage.get("topic=catalog")).status).toBe(500);
    expect((await failing(new PermissionDeniedError()).get("topic=catalog", { lastId: "7" })).status).toBe(
      403,
    );
  });

  test.each([
    { mode: "", KnownLeader: true, seconds: 1, status: 200 },
    { mode: "", KnownLeader: false, seconds: 1, status: 500 },
    { mode: "", KnownLeader: true, seconds: 20, status: 500 },
    { mode: "stale", KnownLeader: false, seconds: 20, status: 200 },
    { mode: "max_stale=5s", KnownLeader: false, seconds: 4, status: 200 },
    { mode: "max_stale=5s", KnownLeader: false, seconds: 6, status: 500 },
    { mode: "consistent", KnownLeader: true, seconds: 0, status: 500 },
  ])(
    "?$mode at a follower (leader: $KnownLeader, $seconds s ago) that cannot reach it: $status",
    async (row) => {
      const reply = StreamReply.make({
        Snapshot: true,
        KnownLeader: row.KnownLeader,
        LastContact: row.seconds * 1e9,
      });
      const call = (_: unknown, { AllowStale }: StreamRequest): Promise<StreamReply> =>
        AllowStale ? Promise.resolve(reply) : Promise.reject(new RpcError("No cluster leader"));
      const { status } = await new TestApp({ call } as unknown as Rpc).get(`topic=catalog&${row.mode}`);
      expect(status).toBe(row.status);
    },
  );

  test("resuming from an index ahead of the servers gets a snapshot from the leader", async () => {
    const requests: boolean[] = [];
    const rpc = {
      call: (_: unknown, request: { Resume: boolean; AllowStale: boolean }) => {
        requests.push(request.Resume, request.AllowStale);
        return Promise.resolve({
          Events: [],
          Snapshot: !request.Resume,
          Index: 5,
          Epoch: "",
          KnownLeader: true,
          LastContact: 0,
          ConsistencyLevel: "",
        });
      },
    };
    await using client = await new Client(new TestApp(rpc as unknown as Rpc)).open("topic=catalog&index=900");
    expect(await client.next()).toBe(": heartbeat\nid: 900");
    expect(await client.next()).toBe("event: snapshot-begin\nid: 0\ndata: reset true");
    expect(await client.next()).toBe("event: snapshot-end\nid: 5\ndata: reset true");
    expect(requests.slice(0, 4)).toEqual([true, true, false, false]);
  });

  test.each([
    { search: "", status: 400, text: "Missing topic" },
    { search: "topic=kv:a&index=x", status: 400, text: "Invalid index" },
    {
      search: "topic=node",
      status: 400,
      text: [
        'Unknown topic "node": want kv:PREFIX, folder:PREFIX, key:NAME, health:SERVICE,',
        "checks:any|passing|warning|critical|not-passing, transitions[:service/NAME|:node/NAME],",
        "catalog, services, nodes, sessions, locks, config, activity or events",
      ].join(" "),
    },
  ])("$search is refused", async ({ search, status, text }) => {
    const response = await new TestApp().get(search);
    expect([response.status, response.body]).toEqual([status, text]);
  });

  test("servers without stream support produce an explanatory error", async () => {
    const rpc = { call: () => Promise.reject(new RpcError("rpc: can't find service Stream.Read")) };
    const response = await new TestApp(rpc as unknown as Rpc).get("topic=catalog");
    expect([response.status, response.body]).toEqual([
      501,
      "Streaming requires Proconsul servers: the server that was queried is not one",
    ]);
  });
});
