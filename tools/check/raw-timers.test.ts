import { expect, test } from "bun:test";
import { checkText } from "./tidy.ts";

test.each([
  "setTimeout(run, options.timeoutMs);",
  "globalThis.setInterval(run, intervalMs);",
  "AbortSignal.timeout(timeoutMs);",
  "socket.setTimeout(timeoutMs, run);",
  'import { setTimeout as sleep } from "node:timers/promises"; await sleep(delayMs);',
  "const monthMs = 2_592_000_000; setTimeout(run, monthMs);",
])("rejects %s", (text) => {
  expect(checkText("src/runtime/new.ts", text).join()).toContain("raw timer");
  expect(checkText("src/runtime/new.test.ts", text)).toEqual([]);
  expect(checkText("src/lib/async/timer.ts", text)).toEqual([]);
  expect(checkText("tools/new.ts", text)).toEqual([]);
});

test.each(["setTimeout(run);", "setTimeout(run, 1_500);", "const pollMs = 5_000; setInterval(run, pollMs);"])(
  "accepts %s",
  (text) => {
    expect(checkText("src/runtime/new.ts", text)).toEqual([]);
  },
);
