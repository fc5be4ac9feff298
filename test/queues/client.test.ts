/** The client library's queues, against a real agent behind a proxy that plays outages and Consul. */
import { afterAll, beforeAll, beforeEach, describe, expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/client.ts";
import { sharedAgent } from "../support/shared-agent.ts";
import { startTestProxy, type TestProxy } from "../support/test-proxy.ts";

let proxy: TestProxy;
let consul: Consul;

beforeAll(async () => {
  const { httpUrl } = await sharedAgent();
  proxy = startTestProxy(httpUrl);
  consul = new Consul(httpUrl);
}, 120_000);
beforeEach(() => void (proxy.answer = () => undefined));
afterAll(() => proxy[Symbol.asyncDispose]());

const proxied = (name: string) =>
  new Consul({ address: proxy.url, backoff: { initialMs: 5 } }).queue<number>(name);
const forward = (url: URL, { method }: Request) =>
  fetch(proxy.target + url.pathname + url.search, { method });
const sessionsOf = async (name: string) =>
  (await consul.get("/v1/session/list")).filter((one) => one.Name === name);
const codeOf = (error: unknown): unknown => (error as { code?: string }).code;
const fail = (): never => {
  throw new Error("broken");
};

test("four workers finish 999 items behind one that always fails, each with one session", async () => {
  const queue = consul.queue<number>("client-proof");
  await queue.configure({ backoffMs: 10 });
  const bad = await queue.push(0);
  const items = Array.from({ length: 999 }, (_, at) => ({
    verb: "sequence" as const,
    key: "client-proof/",
    value: `${at + 1}`,
  }));
  for (let at = 0; at < items.length; at += 100) await consul.txn(items.slice(at, at + 100));
  const finished: number[] = [];
  const attempts: unknown[] = [];
  await using worker = queue.work(
    (value, { attempts: count, maxAttempts, reason }) => {
      if (value > 0) return finished.push(value);
      attempts.push([count, maxAttempts, reason]);
      return fail();
    },
    { concurrency: 4, maxAttempts: 3, name: "proof" },
  );
  await until("the workers start", async () => (await sessionsOf("proof")).length === 4);
  const sessions = await sessionsOf("proof");
  await until("only a dead letter is left", async () => {
    const { ready, claimed, delayed, dead } = await queue.status();
    return ready + claimed + delayed === 0 && dead === 1;
  });
  expect(await sessionsOf("proof")).toEqual(sessions);
  await worker.stop();
  expect([finished.length, new Set(finished).size, await sessionsOf("proof")]).toEqual([999, 999, []]);
  expect(attempts).toEqual([
    [1, 3, undefined],
    [2, 3, "broken"],
    [3, 3, "broken"],
  ]);
  expect(await queue.deadLetters()).toMatchObject([{ key: bad, attempts: 3, reason: "broken" }]);
}, 120_000);

test("an invalid item becomes a dead letter, which can be retried and discarded", async () => {
  const queue = consul.queue("client-dead");
  const key = await consul.kv.sequence("client-dead/", "{");
  const errors: unknown[] = [];
  const worker = queue.work(fail, {
    maxAttempts: 1,
    onError: (error, at) => errors.push([codeOf(error), at]),
  });
  await until("it is dead", async () => (await queue.status()).dead === 1);
  await worker.stop();
  expect(errors).toEqual([["INVALID_VALUE", key]]);
  const letters = await queue.deadLetters();
  expect(JSON.stringify(letters)).toContain(`invalid value of ${key}`);
  expect(() => letters[0]?.value).toThrow("invalid value");
  expect(await rejection(queue.discard(undefined as never))).toThrow(TypeError);
  expect([await queue.retry(key), await queue.retry(key)]).toEqual([1, 0]);
  await (await queue.claim()).release({ reason: "again" });
  expect(await queue.deadLetters()).toMatchObject([{ attempts: 1, reason: "again" }]);
  expect([await queue.discard({ all: true }), await queue.resetSettings()]).toEqual([1, true]);
  expect(await queue.status()).toMatchObject({ dead: 0, settings: undefined });
});

test("a push and a release take a delay", async () => {
  const queue = consul.queue("client-delay");
  await queue.push(1, { delayMs: 3_600_000 });
  await queue.push(2);
  const item = await queue.claim();
  expect(await item.release({ delayMs: 1e12 }).catch(codeOf)).toBe("BAD_REQUEST");
  expect(await queue.status()).toMatchObject({ ready: 0, claimed: 1, delayed: 1 });
  await item.release({ delayMs: 3_600_000 });
  expect(await queue.status()).toMatchObject({ ready: 0, claimed: 0, delayed: 2 });
  expect(codeOf(item.signal.reason)).not.toBe("LOCK_LOST");
});

describe("a worker", () => {
  test("delays a failed item of a queue without settings", async () => {
    const queue = proxied("client-unset");
    const delays: unknown[] = [];
    proxy.answer = (url) =>
      void (url.pathname.includes("/release/") && delays.push(url.searchParams.get("delay")));
    await queue.push(1);
    await using _ = queue.work(fail);
    await until("two attempts have failed", () => delays.length >= 2);
    expect(delays.slice(0, 2)).toEqual(["1000ms", "2000ms"]);
  });

  test.each([
    ["an error without a message", Object.assign(new Error("x"), { message: undefined }), "Error"],
    ["an error with a number", Object.assign(new Error("x"), { message: 5 }), "Error: 5"],
    ["an empty AggregateError", new AggregateError([]), "AggregateError"],
    ["an object with a message", { message: "declined" }, "declined"],
    ["an object without a prototype", Object.assign(Object.create(null), { a: 1 }), '{"a":1}'],
    ["an object without JSON", { id: 1n }, "the handler failed"],
    ["undefined", undefined, "undefined"],
    [
      "an error with a cause",
      new TypeError("fetch failed", { cause: new Error("refused") }),
      "fetch failed: refused",
    ],
    ["an error that repeats its cause", new Error("a: b", { cause: "b" }), "a: b"],
  ])("fails the attempt of a handler that throws %s", async (name, thrown: unknown, reason) => {
    const queue = consul.queue(`client-thrown/${name}`);
    await queue.push(1);
    const stop = new AbortController();
    const handle = (): never => {
      stop.abort();
      throw thrown;
    };
    await queue.work(handle, { maxAttempts: 1, signal: stop.signal }).done;
    expect(await queue.deadLetters()).toMatchObject([{ reason }]);
  });

  test("needs a handler", () => {
    expect(() => consul.queue("client-unhandled").work(undefined as never)).toThrow("must be a function");
  });

  test("acknowledges an item whose handler blocked past the deadline, if the session has lasted", async () => {
    const queue = consul.queue("client-blocked");
    await queue.push(1);
    const now = spyOn(performance, "now");
    const worker = queue.work(() => {
      void worker.stop();
      now.mockReturnValue(performance.now() + 20_000);
      setImmediate(() => now.mockRestore());
    });
    await worker.done;
    expect(await consul.kv.keys("client-blocked/")).toEqual([]);
  });

  test.each([
    ["acknowledges the item of a handler that finishes", false, [1]],
    ["counts a stall for a handler that returns because of its signal", true, [1, 1]],
  ])("after the claim's deadline, %s", async (_, readsSignal, expected) => {
    const name = `client-late-${readsSignal}`;
    const queue = consul.queue(name);
    await queue.push(1);
    const attempts: number[] = [];
    await using _worker = queue.work(
      (_value, attempt) => {
        if (attempts.push(attempt.attempts) > 1) return;
        const now = spyOn(performance, "now").mockReturnValue(performance.now() + 20_000);
        if (readsSignal) expect(attempt.signal.aborted).toBe(true);
        setImmediate(() => now.mockRestore());
      },
      { maxAttempts: 1, maxStalls: 1, onError() {} },
    );
    await until("the item is gone", async () => (await consul.kv.keys(`${name}/`)).length === 0);
    expect(attempts).toEqual(expected);
  });

  test("does not acknowledge the item of a handler that returns because of a derived signal", async () => {
    const queue = consul.queue("client-derived");
    await queue.push(1);
    const runs: string[] = [];
    using timers = spyOn(globalThis, "setTimeout");
    await using _ = queue.work(
      async (_value, { signal }) => {
        if (runs.length > 0) return runs.push("finished");
        const aborted = once(AbortSignal.any([signal]), "abort");
        // The timer of the claim's deadline finds it over, although the session lasts.
        const [fire, dueMs = 0] = timers.mock.calls.findLast(([, ms = 0]) => ms > 5_000 && ms < 15_000)!;
        const now = spyOn(performance, "now").mockReturnValue(performance.now() + dueMs + 1);
        fire();
        now.mockRestore();
        await aborted;
        return runs.push("left");
      },
      { onError() {} },
    );
    await until("the item is gone", async () => (await consul.kv.keys("client-derived/")).length === 0);
    expect(runs).toEqual(["left", "finished"]);
  });

  test("ends soon after the deadline of a stop, although the agent is frozen", async () => {
    const queue = proxied("client-frozen");
    await queue.push(1);
    const thaw = Promise.withResolvers<Response>();
    let stoppedMs = 0;
    const worker = queue.work(
      (_value, { signal }) => {
        proxy.answer = () => thaw.promise;
        stoppedMs = performance.now();
        void worker.stop({ timeoutMs: 1 });
        return once(signal, "abort");
      },
      { concurrency: 2, onError() {} },
    );
    await worker.done;
    thaw.resolve(new Response("", { status: 503 }));
    // A request times out after 10 s.
    expect(performance.now() - stoppedMs).toBeLessThan(10_000);
  }, 120_000);

  test.each([
    ["returns at the abort", (signal: AbortSignal) => once(signal, "abort")],
    ["never ends", () => new Promise(() => {})],
  ])("applies the time limit and the deadline of a stop to a handler that %s", async (name, wait) => {
    const [limited, stopped] = [consul.queue(`client-limit/${name}`), consul.queue(`client-halt/${name}`)];
    for (const queue of [limited, stopped]) await queue.push(1);
    const errors: unknown[] = [];
    await using _ = limited.work((_value, { signal }) => wait(signal), {
      maxAttempts: 1,
      jobTimeoutMs: 10,
      onError: (error) => errors.push(codeOf(error)),
    });
    const worker = stopped.work(
      (_value, { signal }) => {
        void worker.stop({ timeoutMs: 10 });
        return wait(signal);
      },
      { maxAttempts: 1 },
    );
    await worker.done;
    await using item = await stopped.claim();
    expect(item.attempts).toBe(1);
    await until("it is dead", async () => (await limited.status()).dead === 1);
    expect(await limited.deadLetters()).toMatchObject([
      { reason: "the job exceeded its time limit of 10ms" },
    ]);
    expect(errors).toEqual(["TIMEOUT"]);
  });

  test("runs 100 jobs with nine requests at once, and waits with one", async () => {
    const items = Array.from({ length: 100 }, () => ({
      verb: "sequence" as const,
      key: "client-few/",
      value: "1",
    }));
    await consul.txn(items);
    let [open, most, running] = [0, 0, 0];
    proxy.answer = async (url, request) => {
      most = Math.max(most, (open += 1));
      const sent = { method: request.method, body: await request.bytes(), signal: request.signal };
      try {
        const reply = await fetch(proxy.target + url.pathname + url.search, sent);
        return new Response(await reply.bytes(), reply);
      } catch {
        return new Response("", { status: 502 });
      } finally {
        open -= 1;
      }
    };
    const all = Promise.withResolvers<void>();
    const handle = () => ((running += 1) === 100 ? all.resolve() : all.promise);
    await using _ = proxied("client-few").work(handle, { concurrency: 100 });
    await until("all are done", async () => (await consul.kv.keys("client-few/")).length === 0);
    await until("one request is left", () => open === 1);
    expect(most).toBeLessThanOrEqual(9);
  }, 120_000);

  test("reports an acknowledgement that an outage prevents during its stop", async () => {
    const queue = proxied("client-unconfirmed");
    const key = await queue.push(1);
    const now = spyOn(performance, "now");
    proxy.answer = (url) => {
      if (!url.pathname.includes("/ack/")) return undefined;
      now.mockReturnValue(performance.now() + 20_000);
      return new Response("No cluster leader", { status: 500 });
    };
    const errors: unknown[] = [];
    const worker = queue.work(() => void worker.stop(), {
      onError: (error, at) => errors.push([codeOf(error), at]),
    });
    await worker.done.finally(() => now.mockRestore());
    expect(errors).toEqual([["LOCK_LOST", key]]);
  });

  test("finishes its item at a stop, and claims no other", async () => {
    const queue = consul.queue("client-stop");
    for (const value of [1, 2]) await queue.push(value);
    const stop = new AbortController();
    const handle = async (_: unknown, { signal }: { signal: AbortSignal }) => {
      stop.abort();
      await queue.status();
      signal.throwIfAborted();
    };
    await queue.work(handle, { signal: stop.signal }).done;
    await using left = await queue.claim();
    expect([left.value, left.attempts]).toEqual([2, 1]);
  });

  test("handles an item whose claim was under way at the stop", async () => {
    const queue = proxied("client-race");
    await queue.push(1);
    const seen: number[] = [];
    proxy.answer = (url, request) => {
      if (!url.pathname.includes("/claim/")) return undefined;
      proxy.answer = () => undefined;
      return forward(url, request).finally(() => void worker.stop());
    };
    const worker = queue.work((_, { attempts }) => seen.push(attempts));
    await worker.done;
    expect([seen, await consul.kv.keys("client-race/")]).toEqual([[1], []]);
  });

  test("aborts the job of a deleted item", async () => {
    const queue = consul.queue("client-deleted");
    await queue.push(1);
    const aborted = Promise.withResolvers<unknown>();
    await using _ = queue.work(
      async (_value, { key, signal }) => {
        await Promise.all([once(signal, "abort"), consul.kv.delete(key)]);
        aborted.resolve(signal.reason);
      },
      { onError() {} },
    );
    expect(await aborted.promise).toMatchObject({ message: expect.stringContaining("the item was deleted") });
  }, 120_000);

  test("does not acknowledge after a lost claim, and goes on with a new session", async () => {
    const queue = proxied("client-lost");
    await queue.push(1);
    const events: unknown[] = [];
    proxy.answer = (url) => void (url.pathname.includes("/ack/") && events.push("ack"));
    await using _ = queue.work(
      async (_value, { attempts, signal }) => {
        events.push(attempts);
        if (attempts > 1) return;
        const aborted = once(signal, "abort");
        for (const { ID } of await sessionsOf("lost"))
          await consul.put("/v1/session/destroy/{id}", { id: ID });
        await aborted;
        events.push(codeOf(signal.reason));
      },
      { name: "lost", onError: (error) => events.push(codeOf(error)) },
    );
    await until("the item is acknowledged", () => events.includes("ack"));
    expect(events).toEqual([1, "LOCK_LOST", "LOCK_LOST", 2, "ack"]);
  });

  test("outlasts an outage, also at its start, and ends on a denial", async () => {
    const queue = proxied("client-outage");
    const errors = new Set<unknown>();
    proxy.answer = () => new Response("No cluster leader", { status: 500 });
    const worker = queue.work(
      () => void (proxy.answer = () => new Response("Permission denied", { status: 403 })),
      {
        maxAttempts: 2,
        onError: (error) => errors.add(codeOf(error)),
      },
    );
    await until("it reports the outage", () => errors.has("NO_LEADER"));
    proxy.answer = () => undefined;
    await queue.push(1);
    expect(await worker.done.catch(codeOf)).toBe("PERMISSION_DENIED");
    expect((await consul.queue("client-outage").status()).settings?.maxAttempts).toBe(2);
  });

  test("reports an outage once for all slots, and again after another error or a recovery", async () => {
    const queue = proxied("client-reports");
    for (const value of [1, 2, 3]) await queue.push(value);
    const errors: string[] = [];
    let finish = Promise.withResolvers<void>();
    let [started, refused] = [0, 0];
    const refuse = async (text: string, begin: () => unknown = () => undefined): Promise<void> => {
      refused = 0;
      proxy.answer = () => new Response(`${text} 10.0.0.1:${(refused += 1)}`, { status: 500 });
      await begin();
      await until("the worker has retried", () => refused >= 6);
    };
    await using _ = queue.work(() => ((started += 1), finish.promise), {
      concurrency: 3,
      onError: ({ message }) => errors.push(/no route|no leader/u.exec(message)?.[0] ?? message),
    });
    await until("all slots are busy", () => started === 3);
    await refuse("no route", finish.resolve);
    await refuse("no leader");
    expect(errors).toEqual(["no route", "no leader"]);
    proxy.answer = () => undefined;
    await until("the items are gone", async () => (await consul.kv.keys("client-reports/")).length === 0);
    // One slot's repetition has acknowledged all items, so the others may still wait for theirs.
    finish = Promise.withResolvers();
    await queue.pushAll([4, 4, 4]);
    await until("all slots have recovered", () => started === 6);
    finish.resolve();
    await until("the items are gone", async () => (await consul.kv.keys("client-reports/")).length === 0);
    await refuse("no leader", () => consul.queue("client-reports").push(5));
    proxy.answer = () => undefined;
    expect(errors).toEqual(["no route", "no leader", "no leader"]);
  }, 120_000);

  test("ends on an invalid TTL, although the agent responds with status 500", async () => {
    expect(await consul.queue("client-ttl").work(fail, { ttlMs: 1 }).done.catch(codeOf)).toBe("BAD_REQUEST");
  });
});

test("an agent without the routes of queues is asked for a current Proconsul", async () => {
  proxy.answer = (url) => (url.pathname.includes("/queue/") ? new Response("", { status: 404 }) : undefined);
  const queue = proxied("client-absent");
  const results = await Promise.allSettled([
    queue.status(),
    queue.configure({ maxAttempts: 1 }),
    queue.resetSettings(),
    queue.deadLetters(),
    queue.retry({ all: true }),
    queue.discard({ all: true }),
    queue.claim(),
    queue.work(fail).done,
    queue.work(fail, { maxAttempts: 1 }).done,
  ]);
  for (const result of results)
    expect(result).toMatchObject({
      reason: { code: "NOT_SUPPORTED", message: expect.stringContaining("a current Proconsul") },
    });
});

describe("with a server that refuses delays", () => {
  test("a delay fails and changes nothing, and a worker pauses instead", async () => {
    proxy.answer = (url) =>
      url.searchParams.has("delay") ? new Response("unknown", { status: 501 }) : undefined;
    const queue = proxied("client-no-delays");
    expect(await queue.push(1, { delayMs: 60_000 }).catch(codeOf)).toBe("NOT_SUPPORTED");
    await queue.push(2);
    const item = await queue.claim();
    expect(await item.release({ delayMs: 60_000 }).catch(codeOf)).toBe("NOT_SUPPORTED");
    expect(await consul.queue("client-no-delays").status()).toMatchObject({
      ready: 0,
      claimed: 1,
      delayed: 0,
    });
    await item.release();
    const times: number[] = [];
    await using _ = queue.work(
      (_value, { reason }) => (times.push(performance.now()) && reason === "broken") || fail(),
    );
    const [first = 0, second = 0] = await until("a second attempt", () => times.length === 2 && times);
    expect(second - first).toBeGreaterThan(1900);
  }, 120_000);
});

test("a stream and a watch follow a worker whose acknowledgements claim the next item", async () => {
  const keys: string[] = [];
  for (const value of [0, 1, 2]) keys.push(await consul.queue<number>("client-followed").push(value));
  let advances = 0;
  proxy.answer = (url) => void (advances += Number(url.searchParams.has("next")));
  await using watcher = new Consul(proxy.target);
  const stream = watcher.stream(["kv:client-followed/"]);
  const watch = watcher.kv.watchPrefix("client-followed/");
  const next = async () => (await stream.next()).value;
  for (const key of keys) expect(await next()).toMatchObject({ op: "put", key });
  expect(await next()).toMatchObject({ op: "ready" });
  const gates = keys.map(() => Promise.withResolvers<void>());
  await using _ = proxied("client-followed").work((value) => gates[value]?.promise);
  using _gates = {
    [Symbol.dispose]: () => {
      for (const gate of gates) gate.resolve();
    },
  };
  for (const [at, key] of keys.entries()) {
    const claim = await next();
    expect(claim).toMatchObject({ op: "put", key });
    expect(claim).toHaveProperty("row.Session");
    expect((await watch.next()).value).toHaveProperty("size", keys.length - at);
    gates[at]?.resolve();
    expect(await next()).toMatchObject({ op: "delete", key });
  }
  expect((await watch.next()).value).toEqual(new Map());
  expect(advances).toBeGreaterThanOrEqual(2);
});
