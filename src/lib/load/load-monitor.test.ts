import { expect, test } from "bun:test";
import { must } from "../assert.ts";
import { silentLog, type LogFields } from "../log.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import { rowsMax } from "./caller-table.ts";
import type { RequestTrace } from "./request-trace.ts";
import { traceIdOf } from "./traceparent.ts";

class World {
  readonly clock = new ManualClock();
  readonly load = this.clock.slicer.load;
  readonly lines: (LogFields | undefined)[] = [];

  constructor() {
    this.load.configure({ ...silentLog, warn: (_, fields) => void this.lines.push(fields) }, 500);
  }

  begin(address = "a"): RequestTrace {
    const trace = must(
      this.load.begin({ address, operation: "GET", isClient: true, traceId: "" }),
      "it is on",
    );
    trace.endStep();
    return trace;
  }
}

test("a late heavy caller shows among any number of others, and the totals stay exact", () => {
  const world = new World();
  const watch = world.begin("watcher");
  watch.open("parked");
  for (let at = 0; at < rowsMax; at += 1) world.begin(`early ${at}`).addRepeats(19, 0);
  for (let at = 0; at < 40_000; at += 1) world.begin(at % 100 === 0 ? "heavy" : `${at}`).finish();
  watch.finish();
  const rows = world.load.clients.totals();
  expect(rows.length).toBeLessThanOrEqual(rowsMax + 1);
  expect(rows.find(({ address }) => address === "heavy")?.requests).toBe(400);
  expect(rows.reduce((sum, { requests }) => sum + requests, 0)).toBe(1 + 20 * rowsMax + 40_000);
  expect(rows.filter(({ watches }) => watches !== 0)).toEqual([]);
});

test("load expires after a minute without a timer, and an open watch stays", () => {
  const world = new World();
  world.begin("once").finish();
  world.begin("watcher").open("parked");
  const after = (ms: number): readonly unknown[] => {
    world.clock.advance(ms);
    world.load.nowMs();
    return world.load.clients.totals().map(({ requests, watches }) => [requests, watches]);
  };
  expect(world.clock.timerCount).toBe(0);
  expect(after(50_000)).toEqual([
    [1, 0],
    [1, 1],
  ]);
  expect(after(10_000)).toEqual([[0, 1]]);
});

test("phases add up to the duration, without the caller's own wait", () => {
  const world = new World();
  const { clock, load } = world;
  const trace = world.begin();
  trace.open("parked");
  clock.advance(300_000);
  trace.open("leader");
  load.logWaits.enter("disk");
  clock.advance(100);
  trace.close("parked");
  trace.close("leader");
  trace.step(() => clock.spend(7), "commit");
  for (const [cause, ms] of [
    ["disk", 400],
    ["quorum", 30],
    ["applying", 20],
    [undefined, 3],
  ] as const) {
    load.logWaits.enter(cause);
    clock.advance(ms);
  }
  trace.finish();
  const phases = { leader: 100, thread: 7, disk: 400, quorum: 30, applying: 20, other: 3 };
  expect(load.slow.entries).toMatchObject([{ durationMs: 560, longestPhase: "disk", phases }]);
});

test("a job's wait for room is a phase", async () => {
  const world = new World();
  const job = world.clock.slicer.startJob("a");
  const held = [job.claimProposal(), job.claimProposal()];
  for (const claim of held) await claim.acquire(Infinity);
  job.trace = world.begin();
  const admission = job.claimProposal().acquire(Infinity);
  world.clock.advance(600);
  held[0]?.[Symbol.dispose]();
  await admission;
  job.trace.finish();
  expect(world.lines).toMatchObject([{ phase: "room", room: "600ms" }]);
});

test("the list is bounded, the log is rate-limited, and 0 turns both off", () => {
  const world = new World();
  const run = (count: number, ms: number): void => {
    const traces = Array.from({ length: count }, () => world.begin());
    world.clock.advance(ms);
    for (const trace of traces) trace.finish();
  };
  run(1, 499);
  run(200, 500);
  run(1, 5_000);
  world.load.configure(silentLog, 0);
  run(1, 9_000);
  expect(world.lines).toMatchObject([{ duration: "500ms" }, { suppressed: 199 }]);
  expect(world.load.slow.entries).toHaveLength(128);
  expect(world.load.slow.entries[0]?.durationMs).toBe(5_000);
});

test("only a valid traceparent has an ID", () => {
  const [id, span] = ["ab".repeat(16), "cd".repeat(8)];
  for (const valid of [`00-${id}-${span}-01`, `01-${id}-${span}-00-more`]) expect(traceIdOf(valid)).toBe(id);
  const invalid = [
    `00-${id}-${span}-01-more`,
    `ff-${id}-${span}-01`,
    `00-${"0".repeat(32)}-${span}-01`,
    `00-${id}-${"0".repeat(16)}-01`,
    `00-${id.toUpperCase()}-${span}-01`,
    id,
  ];
  expect(invalid.filter((header) => traceIdOf(header) !== "")).toEqual([]);
});
