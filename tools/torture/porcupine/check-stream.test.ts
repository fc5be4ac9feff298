import { expect, test } from "bun:test";
import { checkStream } from "./check-stream.ts";
import type { Commit, StreamEvent } from "./history.ts";

type Events = readonly StreamEvent[];

const commits: readonly Commit[] = [
  { index: 10, changes: { "a/1": "v1" } },
  { index: 20, changes: { "a/1": "", "b/1": "v2" } },
  { index: 30, changes: { "b/1": "v3" } },
  { index: 40, changes: { "a/2": "v4" } },
];
const change = (key: string, value: string, index: number) =>
  ({ kind: "change", row: { key, value, index } }) as const;
const connect = { kind: "connect", agent: 1 } as const;
const begin = { kind: "snapshot-begin", isReset: false } as const;
const reset = { kind: "snapshot-begin", isReset: true, id: 0 } as const;
const end = (index: number): StreamEvent => ({ kind: "snapshot-end", index, id: index });
const heartbeat = (id: number): StreamEvent => ({ kind: "heartbeat", id });
const row10 = { ...change("a/1", "v1", 10), kind: "snapshot-row" } as const;
const row30 = { ...change("b/1", "v3", 30), kind: "snapshot-row" } as const;
const first20 = change("a/1", "", 20);
const last20 = { ...change("b/1", "v2", 20), id: 20 };
const write30 = { ...change("b/1", "v3", 30), id: 30 };
const write40 = { ...change("a/2", "v4", 40), id: 40 };

/** The events follow a snapshot at index 10. */
function check(events: Events, prefix = ""): ReturnType<typeof checkStream> {
  return checkStream(
    { prefix, events: [connect, begin, row10, end(10), ...events] },
    { commits, fenceIndex: 40 },
  );
}

test.each<[string, Events]>([
  ["every write and a heartbeat", [first20, last20, heartbeat(29), write30, write40]],
  ["a write that is repeated after its interruption", [first20, connect, first20, last20, write30, write40]],
  ["a reset in place of writes", [connect, reset, row30, end(35), write40]],
  ["a reset in place of an unfinished one", [reset, row10, reset, row30, end(30), write40]],
])("accepts %s", (_, events) => {
  expect(check(events).violation).toBeUndefined();
});

test("a reset may go back, but the stream must then catch up again", () => {
  const writes = [first20, last20, write30, write40];
  const back = [...writes, reset, row10, end(10)];
  expect(check(back).violation).toStartWith("completeness: the stream stalled at 10");
  const { violation, counts } = check([...back, ...writes]);
  expect(violation).toBeUndefined();
  expect(counts["resets to an earlier index"]).toBe(1);
});

test("expects only the keys of the topic", () => {
  expect(check([connect, { ...first20, id: 20 }, write40], "a/")).toEqual({
    violation: undefined,
    counts: {
      "streamed writes": 2,
      snapshots: 1,
      resets: 0,
      resumptions: 1,
      "streamed writes at agent 1": 2,
      "resumptions at agent 1": 1,
    },
  });
  expect(check([first20, last20], "a/").violation).toContain("expected [a/1=@20]");
});

test.each<[string, Events]>([
  ["write 20 follows 30", [first20, last20, write30, first20, last20]],
  ["write 30 follows 30", [first20, last20, write30, write30]],
  ["ID 15 follows 20", [first20, last20, heartbeat(15)]],
])("order fails if %s", (reason, events) => {
  expect(check(events).violation).toStartWith(`order: ${reason}`);
});

test.each<[string, Events]>([
  ["write 40 skips 30", [first20, last20, write40]],
  ["ID 30 skips 30", [first20, last20, heartbeat(30), write40]],
  ["the stream stalled at 30", [first20, last20, write30]],
])("completeness fails if %s", (reason, events) => {
  expect(check(events).violation).toStartWith(`completeness: ${reason}`);
});

test.each<[string, Events]>([
  ["a missing event", [last20]],
  ["a repeated event", [first20, first20, last20]],
  ["an early ID", [{ ...first20, id: 20 }, last20]],
  ["a wrong ID", [first20, { ...last20, id: 30 }]],
  ["interleaved writes", [first20, write30, last20]],
  ["a wrong value", [change("a/1", "v9", 20), last20]],
  ["a write that was rolled back", [{ ...change("a/1", "v9", 15), id: 15 }]],
])("atomicity fails with %s", (_, events) => {
  expect(check(events).violation).toStartWith("atomicity:");
});

test.each<[string, Events]>([
  ["a gap", [connect, write30]],
  ["a duplicate", [first20, last20, connect, first20, last20]],
  ["an unmarked reset", [connect, begin, row30, end(30)]],
])("resumption fails with %s", (_, events) => {
  expect(check(events).violation).toStartWith("resumption:");
});

test.each<[string, Events]>([
  ["a missing row", [reset, end(30)]],
  ["a deleted row", [reset, row10, row30, end(30)]],
  ["a later row", [reset, row30, end(20)]],
  ["a row before its beginning", [row30]],
  ["an end without a beginning", [end(5)]],
  ["changes in place of its end", [reset, row30, connect, write40]],
])("a snapshot fails with %s", (_, events) => {
  expect(check(events).violation).toStartWith("snapshot:");
});
