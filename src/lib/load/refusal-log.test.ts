import { expect, test } from "bun:test";
import type { LogFields } from "../log.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import { RefusalLog } from "./refusal-log.ts";

test("logs one refusal in ten seconds, and counts the others", () => {
  const clock = new ManualClock();
  const lines: LogFields[] = [];
  const log = new RefusalLog(clock, (fields) => void lines.push(fields));
  for (const [client, delayMs] of [0, 0, 9_999, 1, 10_000].entries()) {
    clock.advance(delayMs);
    log.record(`c${client}`);
  }
  expect(lines).toEqual([{ from: "c0" }, { from: "c3", suppressed: 2 }, { from: "c4" }]);
});
