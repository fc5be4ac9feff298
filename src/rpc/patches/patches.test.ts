import { expect, spyOn, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { estimateOwnBytes } from "../../lib/retention/reply-size.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { DirEntry, IndexedDirEntries, KeyRequest } from "../../wire/kv/structs.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import { catalogServices, kvsList } from "../../wire/rpc/methods.ts";
import { IndexedServices } from "../../wire/structs/catalog.ts";
import { ClientStream } from "../client-stream.ts";
import { RpcPool, serverPoolOptions } from "../rpc-pool.ts";
import { startTestRpcServer, testMethod } from "../testing/kit.ts";

const entry = (at: number, ModifyIndex = 1) =>
  DirEntry.make({ Key: utf8ByteString(`k/${1000 + at}`), Value: new Uint8Array(100), ModifyIndex });

async function start({ serverBytes = 1 << 24, callerBytes = 1 << 24 } = {}) {
  const state = {
    rows: Array.from({ length: 100 }, (_, at) => entry(at)),
    services: Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`service-${at}`, ["v1"]])),
    /** Position of the row that a token may not read. */
    hidden: new Map<string, number>(),
    wholeReasons: [] as unknown[],
    changed: Promise.withResolvers<void>(),
  };
  const replyFor = (token: string) =>
    IndexedDirEntries.make(
      token === "half" && state.rows.length > 50
        ? { Entries: state.rows.slice(0, 50), ResultsFilteredByACLs: true }
        : state.hidden.has(token)
          ? { Entries: state.rows.toSpliced(state.hidden.get(token) ?? 0, 1), ResultsFilteredByACLs: true }
          : { Entries: state.rows },
    );
  const budgets = [new Retention(serverBytes), new Retention(callerBytes)] as const;
  const { net, clock, server } = await startTestRpcServer({
    retention: budgets[0],
    metrics: {
      ...noMetrics,
      count: (name, _by, labels) =>
        void (name === "rpc.whole_lists" && state.wholeReasons.push(labels?.[0]?.value)),
    },
    dependencyOf: () => ({ confirm: () => 0, [Symbol.dispose]: () => undefined }),
    methods: [
      testMethod(kvsList, async ({ Token, MinQueryIndex }) => {
        if (MinQueryIndex > 0) await state.changed.promise;
        return replyFor(Token);
      }),
      testMethod(catalogServices, async () => IndexedServices.make({ Services: state.services })),
    ],
  });
  const options = { ...serverPoolOptions, callTimeoutMs: 600_000 };
  const pool = new RpcPool({ net, clock, retention: budgets[1] }, options);
  for (const budget of budgets) budget.sweepWith(clock);
  const read = async (fields: Partial<KeyRequest> = {}, onDependency?: (dependency: Dependency) => void) => {
    const request = KeyRequest.make({ Token: "all", ...fields });
    const reply = await pool.call(server, { method: kvsList, request, onDependency });
    expect(reply).toEqual(replyFor(request.Token));
    return reply.Entries;
  };
  const change = () => {
    state.rows = state.rows.with(7, entry(7, (state.rows[7]?.ModifyIndex ?? 0) + 1));
    state.changed.resolve();
    state.changed = Promise.withResolvers();
  };
  const pass = async (seconds: number, meanwhile?: () => unknown) => {
    for (let at = 0; at < seconds; at += 5) {
      await settled();
      await meanwhile?.();
      clock.advance(5_000);
    }
  };
  const readElsewhere = () =>
    pool.call({ ...server, name: "s2" }, { method: kvsList, request: KeyRequest.make({ Token: "all" }) });
  return { readElsewhere, state, budgets, pool, server, read, change, pass };
}

async function receivedBytes(run: () => Promise<unknown>): Promise<number> {
  using spy = spyOn(ClientStream.prototype, "data");
  await run();
  return spy.mock.calls.reduce((sum, [bytes]) => sum + bytes.length, 0);
}

async function formOf(run: () => Promise<unknown>): Promise<"patch" | "whole"> {
  return (await receivedBytes(run)) < 1_000 ? "patch" : "whole";
}

test("a change comes as a patch, and an unchanged list stays the same object", async () => {
  const { state, read, change } = await start();
  expect(await formOf(read)).toBe("whole");
  change();
  state.rows = [...state.rows.slice(2), entry(100)];
  expect(await formOf(read)).toBe("patch");
  const held = await read();
  state.rows = state.rows.map((row) => ({ ...row }));
  expect(await read()).toBe(held);
  state.rows = state.rows.slice(0, 3);
  expect(await read()).toHaveLength(3);
});

test("a map comes as a patch", async () => {
  const { state, pool, server } = await start();
  const read = async () => {
    const reply = await pool.call(server, { method: catalogServices, request: catalogServices.request.zero });
    expect(reply.Services).toEqual(state.services);
  };
  expect(await formOf(read)).toBe("whole");
  const { "service-3": _, ...rest } = state.services;
  state.services = { ...rest, "7": [], "service-50": ["v2"] };
  expect(await formOf(read)).toBe("patch");
  state.services = Object.fromEntries(Object.entries(state.services).slice(1));
  expect(await formOf(read)).toBe("patch");
});

test("tokens that see all rows share one list, and another token has its own", async () => {
  const { read, change } = await start();
  await read();
  const readAll = async () => {
    const reads = Promise.all(["all", "other", "half"].map((Token) => read({ Token, MinQueryIndex: 1 })));
    await settled();
    change();
    const [all, other] = await reads;
    expect(other).toBe(all ?? null);
  };
  for (let round = 0; round < 3; round += 1) {
    expect(await formOf(async () => [await read({ Token: "half" }), await read()])).toBe("patch");
  }
  for (let round = 0; round < 3; round += 1) await readAll();
});

test("200 tokens with the same hidden row share one list, and a change costs each a patch", async () => {
  const { state, read, change } = await start({ callerBytes: 1_000_000 });
  const tokens = Array.from({ length: 200 }, (_, at) => `token-${at}`);
  for (const token of tokens) state.hidden.set(token, 3);
  const readAll = async () =>
    expect(new Set(await Promise.all(tokens.map((Token) => read({ Token })))).size).toBe(1);
  await readAll();
  for (const edit of [change, () => (state.rows = [...state.rows.slice(1), entry(100)])]) {
    edit();
    expect((await receivedBytes(readAll)) / tokens.length).toBeLessThan(2_000);
  }
});

test("tokens share a list only while they get the same rows", async () => {
  const { state, read, change } = await start();
  state.hidden.set("a", 3).set("b", 3).set("c", 3);
  for (const hiddenFromB of [3, 4, 7, 3]) {
    state.hidden.set("b", hiddenFromB);
    change();
    const [a, b, c] = [await read({ Token: "a" }), await read({ Token: "b" }), await read({ Token: "c" })];
    expect([a === b, a === c]).toEqual([hiddenFromB === 3, true]);
  }
  expect(state.wholeReasons).toEqual(["no_base"]);
});

test("a shared list outlasts the token that has left it, and is still charged", async () => {
  const { state, budgets, read, pass } = await start();
  state.hidden.set("a", 3).set("b", 3).set("c", 3);
  const shared = await read({ Token: "a" });
  await pass(5);
  const { bytes } = budgets[1];
  await read({ Token: "b" });
  const waiting = read({ Token: "a", MinQueryIndex: 1 });
  state.hidden.set("b", 4);
  await read({ Token: "b" });
  await pass(60);
  expect(await read({ Token: "c" })).toBe(shared);
  expect(budgets[1].bytes).toBeGreaterThan(bytes);
  expect(state.wholeReasons).toEqual(["no_base"]);
  state.changed.resolve();
  await waiting;
});

test("a base outlasts a run of large responses under the same budget", async () => {
  const { budgets, read, change } = await start();
  await read().then(change);
  for (const responses of budgets.map((budget) => budget.map<number, number>())) {
    for (let at = 0; at < 50; at += 1) responses.set(at, at, 1 << 22);
  }
  expect(await formOf(read)).toBe("patch");
});

test("a base lasts while a query waits or a ticket is used, and no longer", async () => {
  const { budgets, read, change, pass } = await start();
  await read();
  const waiting = read({ MinQueryIndex: 1 });
  await pass(120);
  change();
  expect(await formOf(() => waiting)).toBe("patch");
  let ticket: Dependency | undefined;
  await read({}, (issued) => (ticket = issued));
  await pass(120, () => ticket?.confirm());
  change();
  expect(await formOf(read)).toBe("patch");
  await pass(45);
  expect(budgets.map(({ bytes }) => Math.round(bytes))).toEqual([0, 0]);
  expect(await formOf(read)).toBe("whole");
});

test("a token's own list ends when it becomes short and hides nothing", async () => {
  const { state, budgets, read, pass } = await start();
  await read({ Token: "half" });
  state.rows = state.rows.slice(0, 3);
  await pass(60, () => read({ Token: "half" }));
  expect(budgets.map(({ bytes }) => Math.round(bytes))).toEqual([0, 0]);
});

test("a list that fits the budget only once moves to another connection", async () => {
  const { read, readElsewhere, change } = await start({ callerBytes: 70_000 });
  await read().then(change);
  expect(await formOf(read)).toBe("patch");
  change();
  await readElsewhere().then(change);
  expect(await formOf(readElsewhere)).toBe("patch");
});

test.each([0, 1])("one large value at position %d is charged at its size", async (at) => {
  const { state, budgets, read, pass } = await start();
  state.rows = state.rows.with(at, { ...entry(at), Value: new Uint8Array(100_000) });
  await read();
  await pass(5);
  expect(Math.floor(budgets[1].bytes / 100_000)).toBe(1);
});

test("rows are not charged for the zero structs that they share", () => {
  expect(estimateOwnBytes({ entry: DirEntry.zero })).toBe(estimateOwnBytes({ entry: null }));
});

test("memory does not grow with the changes, and ends with the connection", async () => {
  const { budgets, pool, read, change, pass } = await start();
  const bytesAfter = async (count: number) => {
    for (let at = 0; at < count; at += 1) await read().then(change);
    return budgets[0].bytes + budgets[1].bytes;
  };
  // Fills the shared bodies.
  const early = await bytesAfter(35);
  expect(await bytesAfter(100)).toBeLessThan(early * 1.2);
  pool.close();
  await pass(10);
  expect(budgets.map(({ bytes }) => Math.round(bytes))).toEqual([0, 0]);
});

test.each([{ serverBytes: 1_000 }, { callerBytes: 10_000 }])(
  "a list beyond the budget goes whole: %j",
  async (sizes) => {
    const { read, change } = await start(sizes);
    await read().then(change);
    expect(await formOf(read)).toBe("whole");
  },
);

test("the caller reads again, without waiting, if the row count does not match", async () => {
  const { read, change } = await start();
  ((await read()) as DirEntry[]).pop();
  const waiting = read({ MinQueryIndex: 1 });
  await settled();
  change();
  expect(await formOf(() => waiting)).toBe("whole");
  expect(await formOf(read)).toBe("patch");
});
