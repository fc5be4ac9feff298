import { expect, test } from "bun:test";
import type { ActivityEvent } from "../../../client/watch/activity.ts";
import { countAxisTop, timeTicks } from "../charts/axes.ts";
import { barsOf, runsOf } from "./events.ts";
import { parseView, type ActivityView } from "./view.ts";

const nowMs = Date.UTC(2026, 0, 2, 12);
const view = (query: string): ActivityView => parseView(new URLSearchParams(query), nowMs);

test("a link to an earlier failure selects the minutes before it, in a range that shows them", () => {
  const toMs = nowMs - 3 * 3_600_000;
  expect(view(`to=${toMs}`)).toMatchObject({
    range: { name: "6h" },
    selection: { fromMs: toMs - 600_000, toMs },
  });
});

test("malformed parameters are ignored", () => {
  expect(view("to=1e99&from=x&range=2h&kind=nothing")).toEqual(view(""));
});

test("bars stack their categories, and include events ahead of the browser's clock", () => {
  const Time = nowMs + 120_000;
  const counts = ["key create", "key update", "health odd"]
    .map((text) => text.split(" "))
    .map(([Kind = "", Operation = ""]) => ({ Time, Kind, Operation, Count: 2 }));
  expect(barsOf(counts, view("").range, nowMs).at(-1)).toEqual({
    fromMs: Time,
    toMs: Time + 60_000,
    total: 6,
    parts: [
      ["critical", 2],
      ["key", 4],
    ],
  });
});

test("three or more equal events of a service fold, and keys never do", () => {
  const events = ["a", "a", "a", "b", "b", "", "", ""].map(
    (ServiceName) => ({ ServiceName }) as ActivityEvent,
  );
  expect(runsOf(events).map((run) => run.length)).toEqual([3, 1, 1, 1, 1, 1]);
});

test("axes have round ticks", () => {
  expect([0, 3, 9, 21, 100, 101].map(countAxisTop)).toEqual([2, 4, 10, 30, 100, 200]);
  expect(timeTicks({ fromMs: nowMs + 1, toMs: nowMs + 660_000 }, 3).ticksMs).toEqual([
    nowMs + 300_000,
    nowMs + 600_000,
  ]);
});
