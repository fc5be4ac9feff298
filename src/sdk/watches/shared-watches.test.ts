import { afterAll, beforeAll, expect, test } from "bun:test";
import { program } from "../../../tools/harness/program.ts";
import { must } from "../../lib/assert.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { until } from "../../runtime/testing/until.ts";
import { Consul } from "../consul.ts";
import { Exchange } from "../exchange.ts";
import { startAgent, type TestAgent } from "../testing.ts";
import { SharedStreams } from "./shared-streams.ts";

const token = "root";
let agent: TestAgent;

beforeAll(async () => {
  const acl = {
    enabled: true,
    default_policy: "deny",
    enable_key_list_policy: true,
    tokens: { initial_management: token },
  };
  agent = await startAgent({ program, token, config: { acl } });
}, 180_000);
afterAll(async () => agent[Symbol.asyncDispose]());

const nextOf = <T>(watches: readonly AsyncGenerator<T, void>[]) =>
  Promise.all(watches.map(async (watch) => (await watch.next()).value));

function observe(options: { readonly token?: string; readonly hasStreams?: boolean } = {}) {
  const requests: { url: string; signal: AbortSignal | null | undefined }[] = [];
  const settings = {
    address: agent.address,
    token: options.token ?? token,
    fetch: async (url: string, init: RequestInit) => {
      requests.push({ url, signal: init.signal });
      const isMissing = options.hasStreams === false && url.includes("/v1/stream");
      return isMissing ? new Response("", { status: 404 }) : fetch(url, init);
    },
  };
  const sent = (part: string) => requests.filter(({ url }) => url.includes(part));
  const streaming = () => until("a stream", () => sent("/v1/stream").length > 0);
  return { consul: new Consul(settings), settings, sent, streaming };
}

test("equal watches share a query, but neither values nor signals, and none waits for a slow one", async () => {
  const { consul, sent } = observe();
  const stop = new AbortController();
  const open = (signal?: AbortSignal) => consul.kv.bytes().watch("equal", { signal });
  const [slow, stopped, watches] = [open(), open(stop.signal), [open(), open()]];
  const routes = [1, 2].map(() => consul.watch("/v1/kv/{key}", { key: "equal" }));
  await agent.consul.kv.put("equal", "0");
  await Promise.all([nextOf([slow, stopped, ...watches]), nextOf(routes)]);
  const [ended, changes] = [stopped.next(), Promise.all([nextOf(watches), nextOf(routes)])];
  await until("both queries", () => sent("index=").length === 2);
  stop.abort();
  expect((await ended).done).toBe(true);
  await agent.consul.kv.put("equal", "1");
  for (const [one, other] of await changes) {
    expect(one).toEqual(other);
    expect(one).not.toBe(other);
  }
  expect(sent("index=")).toHaveLength(2);
  await agent.consul.kv.put("equal", "2");
  expect(await nextOf([slow])).toEqual([Uint8Array.of(50)]);
});

test.each([true, false])(
  "watches follow writes, deletions and a restore (streams: %p)",
  async (hasStreams) => {
    const { consul, sent, streaming } = observe({ hasStreams });
    const keys = ["a", "b c", "ß&", "d"].map((name) => `${hasStreams}/${name}`);
    const watches = keys.map((key) =>
      consul.kv.watch(key, { onError: (error) => expect.unreachable(error) }),
    );
    const after = async (change: () => Promise<unknown>) =>
      (await Promise.all([nextOf(watches), streaming().then(change)]))[0];
    await nextOf(watches);
    expect(await after(() => Promise.all(keys.map((key) => agent.consul.kv.put(key, key))))).toEqual(keys);
    const body = await agent.consul.get("/v1/snapshot");
    expect(await after(() => agent.consul.kv.deletePrefix(`${hasStreams}/`))).toEqual(
      keys.map(() => undefined),
    );
    expect(await after(() => agent.consul.put("/v1/snapshot", { body }))).toEqual(keys);
    await until("no open stream", () => sent("/v1/stream").every(({ signal }) => signal?.aborted));
  },
);

test.each(["watch", "watchPrefix"] as const)("a %s that loses its permission ends alone", async (method) => {
  const policy = { Name: method, Rules: 'key_prefix "" { policy = "list" }' };
  const { ID } = await agent.consul.put("/v1/acl/policy", { body: policy });
  const { SecretID } = await agent.consul.put("/v1/acl/token", { body: { Policies: [{ ID }] } });
  const { consul, streaming } = observe({ token: SecretID });
  const keys = [`${method}/a`, `${method}/b`];
  const [watches, refused] = [keys.map((key) => consul.kv.watch(key)), consul.kv[method]("secret")];
  await Promise.all([nextOf(watches), refused.next()]);
  const [changes, failure] = [nextOf(watches), rejection(refused.next())];
  await streaming();
  const Rules = `${policy.Rules} key_prefix "secret" { policy = "deny" }`;
  await agent.consul.put("/v1/acl/policy/{id}", { id: ID, body: { ...policy, Rules } });
  expect(await failure).toThrow("Permission denied");
  for (const key of keys) await agent.consul.kv.put(key, key);
  expect(await changes).toEqual(keys);
});

test.each(["before", "after"])("a deposed leader hides no write made %s the stream began", async (when) => {
  const [key, other] = [`deposed/${when}`, "deposed/other"];
  let outdated: { body: string; headers: Record<string, string> } | undefined;
  let readCount = 0;
  const consul = new Consul({
    address: agent.address,
    token,
    fetch: async (url: string, init: RequestInit) => {
      if (!url.includes(`/v1/kv/${key}`)) return fetch(url, init);
      const isUnverified = !/index=|consistent/u.test(url);
      const reply = await fetch(url, init);
      const current = { body: await reply.text(), headers: Object.fromEntries(reply.headers) };
      outdated ??= current;
      readCount += 1;
      const { body, headers } = isUnverified ? outdated : current;
      return new Response(body, { headers });
    },
  });
  const stop = new AbortController();
  const open = (name: string) => consul.kv.watch(name, { signal: stop.signal });
  await agent.consul.kv.put(key, "old");
  const watches = [open(other), open(key)];
  await nextOf(watches);
  if (when === "before") await agent.consul.kv.put(key, "new");
  const [, change] = watches.map((watch) => watch.next());
  await until("the read at the start of the stream", () => readCount > 1);
  await agent.consul.kv.put(key, "new");
  expect((await change)?.value).toBe("new");
  stop.abort();
});

test("topics fill streams up to their limits, and a change announces only its own", async () => {
  const { settings, sent } = observe();
  const clock = new ManualClock();
  const streams = new SharedStreams(clock);
  const client = new Exchange(settings).client({});
  const { signal } = new AbortController();
  const names = Array.from({ length: 300 }, (_, at) => (at < 10 ? `kv:${"n".repeat(at + 1)}` : `key:ü${at}`));
  const all = names.flatMap((name) => streams.subscribe({ name, caller: "", client }) ?? []);
  await clock.pass(100);
  await Promise.all(all.map((one) => one.changedSince(0, signal)));
  const woken: number[] = [];
  for (const [at, one] of all.entries()) {
    void one.changedSince(streams.version, signal).then(() => woken.push(at));
  }
  for (const key of ["ü20", "ü299"]) await agent.consul.kv.put(key, "");
  await until("two changes", () => woken.length >= 2);
  expect([new Set(woken), sent("/v1/stream").length]).toEqual([new Set([20, 299]), 2]);
  for (const one of all) one[Symbol.dispose]();
  await clock.pass(100);
  expect(sent("/v1/stream").map((one) => one.signal?.aborted)).toEqual([true, true]);
});

test("a slow consumer neither reconnects the stream nor wakes the other watches", async () => {
  // Without a history, a stream that resumes over a replaced value is reset.
  await agent.consul.put("/v1/kv-history/limits", { body: { Rules: [{ Prefix: "slow/", MaxVersions: 0 }] } });
  const { settings, sent } = observe();
  const clock = new ManualClock();
  const streams = new SharedStreams(clock);
  const client = new Exchange(settings).client({});
  const { signal } = new AbortController();
  const subscribe = (key: string) => must(streams.subscribe({ name: `key:${key}`, caller: "", client }), key);
  const [idle, first] = [subscribe("slow/idle"), subscribe("slow/hot")];
  await clock.pass(100);
  await idle.changedSince(0, signal);
  const { version } = streams;
  let isWoken = false;
  void idle.changedSince(version, signal).then(() => (isWoken = true));
  first[Symbol.dispose]();
  await clock.pass(100);
  for (const value of "ab") await agent.consul.kv.put("slow/hot", value);
  const second = subscribe("slow/hot");
  await clock.pass(100);
  await second.changedSince(version, signal);
  await clock.pass(100);
  expect([isWoken, sent("/v1/stream").length]).toEqual([false, 1]);

  second[Symbol.dispose]();
  await clock.pass(11_000);
  subscribe("slow/idle")[Symbol.dispose]();
  await clock.pass(100);
  await until("a stream without the unused topic", () => sent("/v1/stream").length === 2);
  expect(sent("hot")).toHaveLength(1);
  idle[Symbol.dispose]();
  await clock.pass(2100);
  expect(sent("/v1/stream").map((one) => one.signal?.aborted)).toEqual([true, true]);
});

test("a refused token does not suspend the streams of another", async () => {
  const clock = new ManualClock();
  const streams = new SharedStreams(clock);
  const exchange = new Exchange(observe().settings);
  const subscribe = (caller: string) =>
    streams.subscribe({ name: "key:a", caller, client: exchange.client({ token: caller }) });
  using refused = subscribe("revoked");
  await clock.pass(100);
  await refused?.changedSince(0, new AbortController().signal);
  expect(subscribe("revoked")).toBeUndefined();
  using other = subscribe(token);
  expect(other).toBeDefined();
});
