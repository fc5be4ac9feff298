import { effect } from "@preact/signals-core";
import { describe, expect, test } from "bun:test";
import { FakeAgent } from "../../client/testing/fake-agent.ts";
import { kvDelete, kvPut, kvReadTree } from "../../client/kv/kv.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { Hub } from "./hub.ts";
import { createLiveData } from "./live-data.ts";
import type { Live, LiveData, Source } from "./live.ts";
import { openTestTab, type TestTab } from "./testing/kit.ts";

type Texts = readonly string[];

/** Keys and values under `a/`, refetched on each change. */
const reread: Source<Texts> = {
  key: "reread",
  topics: ["kv:a/"],
  read: async (agent, options) => {
    const { found, index } = await kvReadTree(agent, "a/", options);
    return { value: found.map(({ Key, Value }) => `${Key}=${new TextDecoder().decode(Value)}`), index };
  },
};
/** The same source with changes applied in place. Changes carry the value in base64. */
const applied: Source<Texts> = {
  ...reread,
  key: "applied",
  apply: (texts, changes) =>
    changes.reduce((before, { op, key, row }) => {
      const others = before.filter((text) => !text.startsWith(`${key}=`));
      return op === "delete" ? others : [...others, `${key}=${atob((row as { Value: string }).Value)}`];
    }, texts),
};

/** Test fixture: a fake agent and the tabs connected to it. */
class Fixture implements AsyncDisposable {
  readonly clock = new ManualClock();
  readonly agent = new FakeAgent(this.clock);
  readonly #openClient = () => this.agent.client();
  readonly #faults: unknown[] = [];
  readonly #hub = new Hub({
    clock: this.clock,
    open: this.#openClient,
    failed: (error) => void this.#faults.push(error),
  });
  readonly #tabs: { readonly tab: TestTab; readonly data: LiveData }[] = [];

  openTab(): { readonly tab: TestTab; readonly data: LiveData } {
    const tab = openTestTab({ clock: this.clock, openClient: this.#openClient, hub: this.#hub });
    const data = createLiveData({ base: "http://a:1", token: "", environment: tab });
    this.#tabs.push({ tab, data });
    return { tab, data };
  }

  async put(key: string, value: string): Promise<void> {
    const write = { key, value: new TextEncoder().encode(value), flags: 0n, condition: { kind: "always" } };
    await kvPut(this.agent.client(), write as Parameters<typeof kvPut>[1]);
  }

  /** Returns the list requests made since the last call. */
  reads(): readonly string[] {
    const all = this.agent.requests.splice(0);
    return all.filter((request) => request.startsWith("GET /v1/kv/")).map((request) => request.slice(11));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { data } of this.#tabs) data.close();
    await this.clock.pass(20);
    expect(this.#faults).toEqual([]);
    expect(this.#tabs.flatMap(({ tab }) => tab.faults)).toEqual([]);
    expect(this.agent.stream?.readerCount ?? 0).toBe(0);
  }
}

const stateOf = ({ value, freshness }: Live<Texts>): object => {
  const { isLive, problem, isStale } = freshness.value;
  return { value: value.value, isLive, problem: problem?.kind, isStale };
};
const live = (value: Texts): object => ({ value, isLive: true, problem: undefined, isStale: false });

describe.each([
  ["refetched", reread],
  ["applied in place", applied],
])("changes that are %s", (_, source) => {
  test("appear immediately", async () => {
    await using fixture = new Fixture();
    await fixture.put("a/1", "x");
    const shown = fixture.openTab().data.open(source);
    expect(stateOf(shown)).toMatchObject({ value: undefined, isLive: false });
    await fixture.clock.pass(50);
    expect(stateOf(shown)).toEqual(live(["a/1=x"]));
    await fixture.clock.pass(1_000);
    await fixture.put("a/1", "y");
    await fixture.clock.pass(0);
    expect(stateOf(shown)).toEqual(live(["a/1=y"]));
    await kvDelete(fixture.agent.client(), { kind: "key", key: "a/1" });
    await fixture.clock.pass(100);
    expect(stateOf(shown)).toEqual(live([]));
    expect(fixture.reads()).toHaveLength(source === reread ? 3 : 1);
  });

  test("are not lost while the list request is in flight", async () => {
    await using fixture = new Fixture();
    await fixture.put("a/1", "x");
    const shown = fixture.openTab().data.open(source);
    fixture.agent.deliver = async (reply) => {
      fixture.agent.deliver = (other) => Promise.resolve(other);
      await fixture.put("a/1", "y");
      return new Promise((resolve) => fixture.clock.after(100, () => resolve(reply)));
    };
    await fixture.clock.pass(1_000);
    expect(stateOf(shown)).toEqual(live(["a/1=y"]));
  });

  test("appear even if a response is lost", async () => {
    await using fixture = new Fixture();
    await fixture.put("a/1", "x");
    const shown = fixture.openTab().data.open(source);
    let leftCount = 2;
    fixture.agent.deliver = (reply) => {
      if (fixture.agent.requests.at(-1)?.startsWith("GET /v1/kv/") !== true || leftCount === 0) {
        return Promise.resolve(reply);
      }
      leftCount -= 1;
      return new Promise(() => undefined);
    };
    await fixture.clock.pass(19_000);
    expect(stateOf(shown)).toMatchObject({ value: undefined });
    await fixture.clock.pass(45_000);
    expect(stateOf(shown)).toEqual(live(["a/1=x"]));
  });

  test("are not lost while the agent is unreachable", async () => {
    await using fixture = new Fixture();
    const { data, tab } = fixture.openTab();
    const shown = data.open(source);
    await fixture.clock.pass(1_000);
    fixture.agent.fault = "refused";
    fixture.agent.stream?.cut();
    await fixture.clock.pass(500);
    const retryAtMs = fixture.clock.wallMs() + 500;
    expect(stateOf(shown)).toEqual({ ...live([]), isLive: false, problem: "silent" });
    expect(shown.freshness.value).toMatchObject({ retryAtMs });
    await fixture.clock.pass(20_000);
    fixture.agent.fault = "none";
    await fixture.put("a/1", "x");
    tab.goOnline();
    await fixture.clock.pass(20);
    expect(stateOf(shown)).toEqual(live(["a/1=x"]));
  });

  test("trigger a refetch when the stream cannot resume", async () => {
    await using fixture = new Fixture();
    const shown = fixture.openTab().data.open(source);
    await fixture.clock.pass(1_000);
    fixture.agent.fault = "refused";
    fixture.agent.stream?.cut();
    await fixture.clock.pass(10);
    fixture.agent.fault = "none";
    await fixture.put("a/1", "x");
    fixture.agent.stream?.forget();
    await fixture.clock.pass(1_000);
    expect(stateOf(shown)).toEqual(live(["a/1=x"]));
  });

  test("appear without a stream, at most once a second", async () => {
    await using fixture = new Fixture();
    fixture.agent.stream = undefined;
    const shown = fixture.openTab().data.open(source);
    await fixture.clock.pass(1_100);
    expect(stateOf(shown)).toEqual(live([]));
    fixture.reads();
    for (let at = 0; at < 30; at += 1) {
      await fixture.put("a/1", String(at));
      await fixture.clock.pass(100);
    }
    await fixture.clock.pass(1_000);
    expect(stateOf(shown)).toEqual(live(["a/1=29"]));
    expect(fixture.reads().length).toBeLessThan(6);
  });
});

test("the connection state is known without any open source", async () => {
  await using fixture = new Fixture();
  const { data } = fixture.openTab();
  await fixture.clock.pass(10);
  expect(data.connection.value).toMatchObject({ isLive: true, problem: undefined });
  fixture.agent.fault = "refused";
  await fixture.clock.pass(5_000);
  expect(data.connection.value).toMatchObject({ isLive: false, problem: { kind: "silent" } });
  fixture.agent.fault = "none";
  await fixture.clock.pass(5_000);
  expect(data.connection.value).toMatchObject({ isLive: true, problem: undefined });
});

test("without a stream, three sources use blocking queries and the rest poll", async () => {
  await using fixture = new Fixture();
  fixture.agent.stream = undefined;
  const { data } = fixture.openTab();
  const shown = Array.from({ length: 6 }, (_, at) => data.open({ ...reread, key: String(at) }));
  await fixture.clock.pass(3_000);
  expect(fixture.agent.waitingCount).toBe(3);
  await fixture.put("a/1", "x");
  await fixture.clock.pass(7_000);
  expect(shown.map(stateOf)).toEqual(shown.map(() => live(["a/1=x"])));
});

test("tabs share one connection, which closes with the last tab", async () => {
  await using fixture = new Fixture();
  const tabs = Array.from({ length: 7 }, () => fixture.openTab());
  const shown = tabs.map(({ data }) => data.open(applied));
  await fixture.clock.pass(1_000);
  expect(fixture.agent.stream?.readerCount).toBe(1);
  await fixture.put("a/1", "x");
  await fixture.clock.pass(0);
  expect(shown.map(stateOf)).toEqual(shown.map(() => live(["a/1=x"])));
  for (const { tab } of tabs) tab.presence.value = "gone";
  await fixture.clock.pass(0);
  expect(fixture.agent.stream?.readerCount).toBe(0);
});

test("a hung agent is detected, and pending reads are retried", async () => {
  await using fixture = new Fixture();
  const { data } = fixture.openTab();
  const known = data.open(applied);
  await fixture.clock.pass(1_000);
  fixture.agent.fault = "hangs";
  const late = data.open({ ...reread, key: "late" });
  await fixture.clock.pass(15_000);
  expect(stateOf(known)).toMatchObject({ isLive: false, problem: "silent" });
  expect(data.connection.value).toMatchObject({ isLive: false, problem: { kind: "silent" } });
  fixture.agent.fault = "none";
  await fixture.put("a/1", "x");
  await fixture.clock.pass(30_000);
  expect([stateOf(known), stateOf(late)]).toEqual([live(["a/1=x"]), live(["a/1=x"])]);
});

test("unused topics are unsubscribed after a delay", async () => {
  await using fixture = new Fixture();
  const { data } = fixture.openTab();
  const first = data.open(applied);
  data.open({ ...applied, key: "other", topics: ["kv:b/"] });
  await fixture.clock.pass(100);
  first.close();
  await fixture.clock.pass(15_000);
  expect(fixture.agent.requests.findLast((request) => request.includes("/v1/stream"))).toBe(
    "GET /v1/stream?changes=&index=1&stale=&topic=kv%3Ab%2F",
  );
});

test("a hidden tab unsubscribes after a minute and catches up when visible", async () => {
  await using fixture = new Fixture();
  const { tab, data } = fixture.openTab();
  const shown = data.open(applied);
  await fixture.clock.pass(1_000);
  tab.presence.value = "hidden";
  await fixture.put("a/1", "x");
  await fixture.clock.pass(59_000);
  expect(stateOf(shown)).toEqual(live(["a/1=x"]));
  await fixture.clock.pass(2_000);
  expect(fixture.agent.stream?.readerCount).toBe(0);
  await fixture.put("a/1", "y");
  await fixture.clock.pass(600_000);
  expect(stateOf(shown)).toEqual({ ...live(["a/1=x"]), isLive: false });
  tab.presence.value = "seen";
  await fixture.clock.pass(20);
  expect(stateOf(shown)).toEqual(live(["a/1=y"]));
});

test("switching tokens clears the previous token's data", async () => {
  await using fixture = new Fixture();
  const { data } = fixture.openTab();
  await fixture.put("a/1", "x");
  const shown = data.open(applied);
  await fixture.clock.pass(1_000);
  const previous = data.agent;
  data.move({ token: "other", datacenter: "dc2" });
  expect(data.agent).not.toBe(previous);
  expect(stateOf(shown)).toMatchObject({ value: undefined, isLive: false });
  await fixture.clock.pass(1_000);
  expect(stateOf(shown)).toEqual(live(["a/1=x"]));
  expect(fixture.agent.stream?.readerCount).toBe(1);
  await fixture.put("a/2", "y");
  await fixture.clock.pass(0);
  expect(stateOf(shown)).toEqual(live(["a/1=x", "a/2=y"]));
});

test("a hidden tab without a shared hub unsubscribes immediately", async () => {
  await using fixture = new Fixture();
  const alone = openTestTab({ clock: fixture.clock, openClient: () => fixture.agent.client() });
  const data = createLiveData({ base: "http://a:1", token: "", environment: alone });
  data.open(applied);
  await fixture.clock.pass(1_000);
  expect(fixture.agent.stream?.readerCount).toBe(1);
  alone.presence.value = "hidden";
  await fixture.clock.pass(0);
  expect(fixture.agent.stream?.readerCount).toBe(0);
  data.close();
});

test("without a leader, reads are stale and flagged as such", async () => {
  await using fixture = new Fixture();
  await fixture.put("a/1", "x");
  fixture.agent.fault = "no-leader";
  const shown = fixture.openTab().data.open(reread);
  await fixture.clock.pass(1_000);
  expect(stateOf(shown)).toEqual({
    value: ["a/1=x"],
    isLive: true,
    problem: "leaderless",
    isStale: true,
  });
  fixture.agent.fault = "none";
  await fixture.clock.pass(15_000);
  expect(stateOf(shown)).toEqual(live(["a/1=x"]));
});

test("bursts of changes are rendered four times a second", async () => {
  await using fixture = new Fixture();
  const shown = fixture.openTab().data.open(applied);
  await fixture.clock.pass(1_000);
  let drawnCount = 0;
  const stop = effect(() => void (shown.value.value, (drawnCount += 1)));
  for (let at = 0; at < 500; at += 1) {
    await fixture.put(`a/${at % 50}`, String(at));
    await fixture.clock.pass(10);
  }
  stop();
  await fixture.clock.pass(250);
  expect(shown.value.value).toHaveLength(50);
  expect(drawnCount).toBeLessThan(50);
});

test("a cached value is shown immediately and marked as not live", async () => {
  await using fixture = new Fixture();
  const { data } = fixture.openTab();
  await fixture.put("a/1", "x");
  const first = data.open(applied);
  await fixture.clock.pass(1_000);
  const knownAtMs = first.freshness.value.asOfMs;
  first.close();
  await fixture.clock.pass(4_000);
  const soon = data.open(applied);
  expect(stateOf(soon)).toEqual(live(["a/1=x"]));
  soon.close();
  await fixture.clock.pass(60_000);
  await fixture.put("a/1", "y");
  const late = data.open(applied);
  expect(stateOf(late)).toEqual({ ...live(["a/1=x"]), isLive: false });
  expect(late.freshness.value.asOfMs).toBeGreaterThanOrEqual(knownAtMs ?? Number.NaN);
  await fixture.clock.pass(20);
  expect(stateOf(late)).toEqual(live(["a/1=y"]));
});

test("beside the stream, a visible tab has one blocking query, and further sources poll", async () => {
  await using fixture = new Fixture();
  const { data, tab } = fixture.openTab();
  const shown = ["x", "y"].map((key) =>
    data.open({ ...reread, key, topics: [], pollIntervalMs: 1_000, canBlock: true }),
  );
  await fixture.clock.pass(3_000);
  expect(fixture.agent.waitingCount).toBe(1);
  await fixture.put("a/1", "x");
  await fixture.clock.pass(1_100);
  expect(shown.map(stateOf)).toEqual(shown.map(() => live(["a/1=x"])));
  for (const [presence, count] of [
    ["hidden", 0],
    ["seen", 1],
  ] as const) {
    tab.presence.value = presence;
    await fixture.clock.pass(3_000);
    expect(fixture.agent.waitingCount).toBe(count);
  }
});

test("a refresh rereads a polled source at once", async () => {
  await using fixture = new Fixture();
  const { data } = fixture.openTab();
  const shown = data.open({ ...reread, topics: [], pollIntervalMs: 60_000 });
  await fixture.clock.pass(3_000);
  await fixture.put("a/1", "x");

  data.refreshPolled();
  await fixture.clock.pass(0);

  expect(stateOf(shown)).toEqual(live(["a/1=x"]));
});

test("a refresh rereads a refetched source at once", async () => {
  await using fixture = new Fixture();
  const { data } = fixture.openTab();
  const shown = data.open({ ...reread, topics: ["kv:other/"], refetchMs: 60_000 });
  await fixture.clock.pass(3_000);
  await fixture.put("a/1", "x");

  data.refreshPolled();
  await fixture.clock.pass(0);

  expect(stateOf(shown)).toEqual(live(["a/1=x"]));
});

test.each([false, true])("a value that is no longer read is dropped if erasable: %p", async (isErasable) => {
  await using fixture = new Fixture();
  await fixture.put("a/1", "x");
  const { data, tab } = fixture.openTab();
  const retained = isErasable ? undefined : ["a/1=x"];
  const first = data.open({ ...reread, isErasable });
  await fixture.clock.pass(1_000);
  first.close();
  await fixture.clock.pass(10_000);

  const second = data.open({ ...reread, isErasable });
  expect<unknown>(second.value.value).toEqual(retained);
  await fixture.clock.pass(1_000);
  expect(second.value.value).toEqual(["a/1=x"]);
  tab.presence.value = "gone";
  expect<unknown>(second.value.value).toEqual(retained);
});
