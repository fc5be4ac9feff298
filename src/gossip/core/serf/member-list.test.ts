import { describe, expect, test } from "bun:test";
import { monotonicMs } from "../../../lib/clock.ts";
import { serfCodec, type EncodableSerfMessage } from "../../../wire/gossip/serf-codec.ts";
import type { SerfPushPull } from "../../../wire/gossip/serf-messages.ts";
import { lamportMax } from "./lamport-time.ts";
import { serfLanDefaults, type SerfOptions } from "./options.ts";
import { events, statuses, take, TestPool } from "./testing/pool.ts";

/** Starts node `a`, and returns the means to tell it about node `b`. */
function observer(options: Partial<SerfOptions> = {}, tags: Record<string, string> = {}) {
  const pool = new TestPool(serfCodec);
  const a = pool.start("a", { options: { ...serfLanDefaults, ...options } });
  const b = pool.swimNode("b", serfCodec.encodeTags(tags));
  const now = () => monotonicMs(pool.nowMs);
  const receive = (message: EncodableSerfMessage) => a.serf.userMessage(serfCodec.encode(message), now());
  const merge = (state: Partial<SerfPushPull>) => {
    const empty = { LTime: 1, EventLTime: 1, QueryLTime: 1, StatusLTimes: {}, LeftMembers: [], Events: [] };
    a.serf.mergeState(serfCodec.encode({ kind: "pushPull", body: { ...empty, ...state } }), false, now());
  };

  /** Plays steps such as `up leave@3 down`. Returns the status of `b`, then the kinds of its events. */
  const play = (steps: string): string => {
    events(a);
    for (const [step, time] of steps.split(" ").map((one) => one.split("@"))) {
      const body = { Node: "b", LTime: Number(time) };
      if (step === "up") a.serf.nodeJoined(b, now());
      else if (step === "down") a.serf.nodeLeft(b, now());
      else if (step === "updated") a.serf.nodeUpdated(b, now());
      else if (step === "join") receive({ kind: "join", body });
      else if (step === "wait") pool.pass(Number(time) * 1000);
      else receive({ kind: "leave", body: { ...body, Prune: step === "prune" } });
    }
    pool.settle();
    const kinds = events(a).map((event) => event.replace(" b", ""));
    return [`${statuses(a)["b"] ?? "unknown"}:`, ...kinds].join(" ");
  };
  return { pool, a, receive, merge, play };
}

describe("member status", () => {
  test.each([
    ["up", "alive: join"],
    ["down updated", "unknown:"],
    ["up updated", "alive: join update"],
    ["up down", "failed: join failed"],
    ["up down down", "failed: join failed"],
    ["up down up", "alive: join failed join"],
    ["up down join@1", "failed: join failed"],
    ["up down leave@1", "left: join failed leave"],
    ["up leave@1", "leaving: join"],
    ["up leave@1 down", "left: join leave"],
    ["up leave@1 join@2", "alive: join"],
    ["up leave@1 down join@2", "left: join leave"],
    ["up leave@1 down up", "alive: join leave join"],
  ])("follows the table: %s", (steps, result) => expect(observer().play(steps)).toBe(result));

  test.each([
    ["up leave@0", "alive: join"],
    ["up join@5 leave@5", "alive: join"],
    ["up leave@5 join@5", "leaving: join"],
    ["up join@5 down up leave@4", "alive: join failed join"],
  ])("ignores an intent that is not later: %s", (steps, result) =>
    expect(observer().play(steps)).toBe(result),
  );

  test.each([
    ["leave@0 up", "leaving: join"],
    ["leave@1 join@2 up", "alive: join"],
    ["join@2 leave@1 up leave@2", "alive: join"],
    ["leave@1 up join@2 leave@3 join@4", "alive: join update"],
    ["leave@1 wait@320 up", "alive: join"],
  ])("remembers an intent that precedes the node: %s", (steps, result) => {
    expect(observer().play(steps)).toBe(result);
  });

  test("drops the oldest early intent beyond the limit", () => {
    const { receive, play } = observer({ recentIntentsMax: 1 });
    play("leave@1");
    receive({ kind: "join", body: { Node: "c", LTime: 1 } });
    expect(play("up")).toBe("alive: join");
  });

  test("returns the same list until a member changes", () => {
    const { a, play } = observer();
    play("up");
    const list = a.serf.members();
    play("join@1");
    expect(a.serf.members()).toBe(list);
    play("down");
    expect(a.serf.members()).not.toBe(list);
  });
});

describe("removal", () => {
  const timeouts = { reconnectTimeoutMs: 60_000, tombstoneTimeoutMs: 30_000 };

  test.each([
    ["up down wait@60", "failed: join failed"],
    ["up down wait@75", "unknown: join failed reap"],
    ["up leave@1 down wait@45", "unknown: join leave reap"],
    ["up down wait@30 leave@1 wait@15", "unknown: join failed leave reap"],
    ["up down prune@1", "unknown: join failed leave reap"],
    ["up prune@1 wait@7", "leaving: join"],
    ["up prune@1 wait@8", "unknown: join reap"],
    ["up prune@1 join@2 wait@8 leave@3", "leaving: join"],
  ])("%s", (steps, result) => expect(observer(timeouts).play(steps)).toBe(result));

  test.each([
    ["10s", "unknown: join failed reap"],
    ["0s", "failed: join failed"],
    ["soon", "failed: join failed"],
  ])("honours an advertised timeout of %s only if it is valid and not 0", (rc_tm, result) => {
    expect(observer(timeouts, { rc_tm }).play("up down wait@15")).toBe(result);
  });
});

describe("intents", () => {
  test("a new one is gossiped on, and its duplicate is not", () => {
    const { a, receive } = observer();
    for (let copy = 0; copy < 2; copy += 1) receive({ kind: "join", body: { Node: "b", LTime: 7 } });
    expect(a.serf.stats()).toMatchObject({ intentQueue: 1, memberTime: 8 });
  });

  test("the clock saturates", () => {
    const { a, receive } = observer();
    receive({ kind: "join", body: { Node: "b", LTime: lamportMax } });
    expect<number>(a.serf.stats().memberTime).toBe(lamportMax);
  });

  test("a running node refutes a force-leave", () => {
    const pool = new TestPool(serfCodec);
    const [a, b] = [pool.start("a"), pool.start("b")];
    pool.meet(a, b);
    a.serf.forceLeave({ requestId: 1, node: "b", prune: true });
    pool.pass(10_000);
    expect(statuses(a)).toEqual({ a: "alive", b: "alive" });
    expect(take(a, "forceLeft")).toEqual([{ kind: "forceLeft", requestId: 1, problem: undefined }]);
  });

  test("a node without peers leaves at once", () => {
    const { pool, a } = observer();
    expect(a.serf.beginLeave()).toBeUndefined();
    expect(a.serf.hasBroadcasts).toBe(false);
    pool.settle();
    expect(take(a, "leaveSwim")).toHaveLength(1);
    expect(a.serf.beginJoin(false)).toBe("Serf can't Join after Leave or Shutdown");
  });
});

describe("a peer's state", () => {
  test("implies a leave just after the time of a member that has left, which is not gossiped", () => {
    const { a, merge, play } = observer();
    play("up join@4 down");
    merge({ StatusLTimes: { b: 4 }, LeftMembers: ["b"] });
    expect([statuses(a)["b"], a.serf.intentTimes()["b"], a.serf.hasBroadcasts]).toEqual(["left", 5, false]);
  });

  test("makes this node announce a join if it shows a later time than its own", () => {
    const { a, merge } = observer();
    merge({ StatusLTimes: { a: 4 } });
    merge({ StatusLTimes: { a: 6 } });
    expect([a.serf.intentTimes()["a"], a.serf.stats().intentQueue]).toEqual([6, 1]);
  });

  test.each(["__proto__", "constructor"])("may list %s as left without a time", (name) => {
    const { pool, a, merge } = observer();
    a.serf.nodeJoined(pool.swimNode(name), monotonicMs(pool.nowMs));
    merge({ LeftMembers: [name] });
    expect(a.serf.member(name)?.status).toBe("leaving");
    expect(Object.entries(a.serf.intentTimes())).toContainEqual([name, 1]);
  });
});

describe("a leave with the Lamport time of a join", () => {
  /** Node `a` infers a leave of `b` from a stale peer, at the time at which `b` then joins. */
  function tie() {
    const { pool, a, merge } = observer();
    const b = pool.start("b");
    pool.meet(a, b);
    pool.meet(b, a);
    merge({ StatusLTimes: { b: 0 }, LeftMembers: ["b"] });
    b.serf.endJoin(false, 1);
    pool.settle();
    return { pool, a, b, merge };
  }

  test("is refuted by a running node, once a real leave would be over", () => {
    const { pool, a, b } = tie();
    pool.pass(8_000);
    pool.exchange(a, b);
    expect(statuses(a)["b"]).toBe("leaving");
    pool.pass(1);
    pool.exchange(a, b);
    expect(statuses(a)["b"]).toBe("alive");
  });

  test("stands if the node no longer runs", () => {
    const { pool, a, b, merge } = tie();
    b.serf.shutdown();
    pool.pass(9_000);
    merge({ StatusLTimes: { b: 1 } });
    pool.settle();
    expect(statuses(a)["b"]).toBe("leaving");
    pool.kill(b);
    expect(statuses(a)["b"]).toBe("left");
  });

  test("is not assumed without a peer that has that time", () => {
    const { pool, a, merge } = tie();
    pool.pass(9_000);
    merge({ StatusLTimes: { b: 0 } });
    pool.settle();
    expect(statuses(a)["b"]).toBe("leaving");
  });
});
