import { describe, expect, test } from "bun:test";
import { monotonicMs } from "../../../lib/clock.ts";
import { seededRng } from "../../../lib/rng.ts";
import { serfCodec } from "../../../wire/gossip/serf-codec.ts";
import { parseRecord, printRecord, type SnapshotRecord } from "./snapshot-records.ts";
import { lastAddressOf, SerfSnapshot } from "./snapshot.ts";
import { take, TestPool } from "./testing/pool.ts";

describe("records", () => {
  test.each<[string, SnapshotRecord]>([
    ["alive: web 1 [::1]:8301", { kind: "alive", name: "web 1", address: "[::1]:8301" }],
    ["not-alive: web 1", { kind: "not-alive", name: "web 1" }],
    ["event-clock: 7", { kind: "time", clock: "event-clock", time: 7 }],
    ["leave", { kind: "leave" }],
    ["# ignore: b/10.0.0.2:8301", { kind: "ignore", peer: "b/10.0.0.2:8301" }],
    ["# accept-all", { kind: "accept-all" }],
  ])("%s is parsed and printed", (line, record) => {
    expect([parseRecord(line), printRecord(record)]).toEqual([record, line]);
  });

  test.each([
    ["", undefined],
    ["# note", undefined],
    ["coordinate: {}", undefined],
    ["alive: b", "Failed to parse address: alive: b"],
    ["query-clock: -1", "Failed to convert query time: -1"],
    ["clock: 9007199254740991", "Failed to convert clock time: 9007199254740991"],
    ["constructor: 1", "Unrecognized snapshot line: constructor: 1"],
  ])("%p is skipped with the warning %p", (line, warning) => expect(parseRecord(line)).toBe(warning));

  test("lines with zero bytes are skipped, also once a later start has ended them", () => {
    const text = "alive: b 10.0.0.2:8301\nalive: b 10.0\0\0\n\0\0alive: c 10.0.0.3:8301\nclock: 4\n\0\0";
    const snapshot = new SerfSnapshot({ text, rejoinAfterLeave: false });
    expect(snapshot.previousNodes(seededRng(1), "a")).toEqual(["b/10.0.0.2:8301"]);
    expect([snapshot.times.clock, snapshot.warnings]).toEqual([4, []]);
    expect(lastAddressOf(text, "b")).toBe("10.0.0.2:8301");
  });
});

describe("replay", () => {
  test.each([
    [
      "alive: a h:1\nalive: b h:2\nclock: 3\nalive: c h",
      false,
      { peers: ["b/h:2"], time: 3, hasStayed: true },
    ],
    ["alive: b h:2\nnot-alive: b\n", false, { peers: [], time: 0, hasStayed: true }],
    ["alive: b h:2\nclock: 3\nleave\nalive: a h:1\n", false, { peers: [], time: 0, hasStayed: false }],
    ["alive: b h:2\nclock: 3\nleave\n", true, { peers: ["b/h:2"], time: 3, hasStayed: false }],
  ])("of %j with rejoinAfterLeave = %p", (text, rejoinAfterLeave, expected) => {
    const snapshot = new SerfSnapshot({ text, rejoinAfterLeave });
    const peers = [...snapshot.previousNodes(seededRng(1), "a")];
    expect<object>({ peers, time: snapshot.times.clock, hasStayed: snapshot.hasStayed("a") }).toEqual(
      expected,
    );
  });

  test("ignores a peer until a member joins at its address", () => {
    const text = "# ignore: b/h:2\n# ignore: c/h:3\nalive: d h:2\n";
    expect([...new SerfSnapshot({ text, rejoinAfterLeave: false }).ignored]).toEqual([["h:3", "c/h:3"]]);
  });

  test("finds a node's last address, even after it has gone", () => {
    expect(lastAddressOf("alive: a h:1\nalive: a h:2\nalive: a b h:3\nleave\nalive: a h:4", "a")).toBe("h:2");
  });
});

describe("writing", () => {
  function start(text: string) {
    const pool = new TestPool(serfCodec);
    const a = pool.start("a", { snapshot: new SerfSnapshot({ text, rejoinAfterLeave: false }) });
    const appended = (): string => {
      pool.settle();
      return take(a, "snapshotAppend").reduce((all, effect) => all + effect.text, "");
    };
    return { pool, a, appended };
  }

  test("ends a torn line first", () => {
    expect(start("clo").appended()).toBe("\nalive: a 10.0.0.1:8301\n");
  });

  test("records an event at once, and the time of an intent after a delay", () => {
    const { pool, a, appended } = start("event-clock: 4\n");
    appended();
    a.serf.userEvent("deploy", new Uint8Array());
    a.serf.endJoin(false, 1);
    expect(appended()).toBe("event-clock: 5\n");
    pool.pass(500);
    expect(appended()).toBe("clock: 1\n");
  });

  test("records no name with a newline, and nothing after a leave", () => {
    const { pool, a, appended } = start("");
    appended();
    a.serf.nodeJoined(pool.swimNode("b\nleave"), monotonicMs(pool.nowMs));
    expect(appended()).toBe("");
    a.serf.beginLeave();
    pool.meet(a, pool.start("c"));
    expect(appended()).toBe("leave\n");
  });

  test("compacts a large file to its state", () => {
    const { a } = start(`${"clock: 1\n".repeat(15_000)}# ignore: b/h:2\n`);
    expect(take(a, "snapshotReplace").map(({ text }) => text)).toEqual([
      "alive: a 10.0.0.1:8301\n# ignore: b/h:2\nclock: 1\nevent-clock: 0\nquery-clock: 0\n",
    ]);
  });
});
