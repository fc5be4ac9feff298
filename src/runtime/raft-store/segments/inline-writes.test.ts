import { expect, test } from "bun:test";
import { InlineWrites } from "./inline-writes.ts";

interface Step {
  readonly pauseMs?: number;
  readonly tookMs?: number;
  readonly entryCount?: number;
  readonly bytes?: number;
}

/** Returns a letter for each write: `i` for inline, `p` for the pool. */
function lanes(steps: readonly Step[]): string {
  const inline = new InlineWrites();
  let nowMs = 0;
  let text = "";
  for (const { pauseMs = 0.1, tookMs = 0.1, entryCount = 1, bytes = 4_096 } of steps) {
    const write = { startMs: nowMs + pauseMs, entryCount, bytes };
    text += inline.allows(write) ? "i" : "p";
    nowMs = write.startMs + tookMs;
    inline.record(write, nowMs);
  }
  return text;
}

const times = (count: number, ...steps: Step[]): Step[] => Array.from({ length: count }, () => steps).flat();

test("a lone client that writes in a loop to a fast disk writes inline", () => {
  expect(lanes(times(7, {}))).toBe("ppppiii");
  expect(lanes(times(7, { entryCount: 2 }))).toBe("ppppiii");
});

test.each<[string, Step[]]>([
  ["a slow disk", [{ tookMs: 1 }]],
  ["a disk that is often slow", [{}, {}, {}, { tookMs: 50 }]],
  ["occasional writes", [{ pauseMs: 100 }]],
  ["concurrent clients", [{}, { entryCount: 3 }]],
  ["large commits", [{ bytes: 65_536 }]],
])("the main thread never blocks for %s", (_, steps) => {
  expect(lanes(times(20, ...steps))).not.toContain("i");
});

test("a slow write or a pause ends the run", () => {
  expect(lanes([...times(5, {}), { tookMs: 3 }, ...times(5, {})])).toBe("ppppiippppi");
  expect(lanes([...times(5, {}), { pauseMs: 11 }, ...times(5, {})])).toBe("ppppipppppi");
});

test("a long run survives one short outlier, but not two", () => {
  const run = times(8, {});
  expect(lanes([...run, { tookMs: 1 }, {}]).slice(run.length)).toBe("ii");
  expect(lanes([...run, { tookMs: 1 }, { tookMs: 1 }, {}]).slice(run.length)).toBe("iip");
});

test("the pool's wake-ups do not count against the disk, but a slow inline write does", () => {
  expect(lanes(times(11, { tookMs: 0.7 }))).toBe("ppppippppip");
});
