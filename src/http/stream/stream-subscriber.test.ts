import { expect, test } from "bun:test";
import { pause } from "../../lib/async/pause.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { RpcTimeoutError } from "../../wire/rpc/error-text.ts";
import { StreamSubscriber, type SubscriberDeps } from "./stream-subscriber.ts";

test.each([
  { timeoutCount: 1, hasEnded: false },
  { timeoutCount: 9, hasEnded: true },
])("$timeoutCount timeouts of a poll end the stream: $hasEnded", async ({ timeoutCount, hasEnded }) => {
  const clock = new ManualClock();
  let count = 0;
  const read = async ({ MaxQueryTime = 0 }) => {
    count += 1;
    await pause(clock, Math.floor(MaxQueryTime / millisecondNs) + 7_000);
    if (count <= timeoutCount) throw new RpcTimeoutError("i/o deadline reached");
    return { Index: 5, Epoch: "" };
  };
  const { signal } = new AbortController();
  const parts = new StreamSubscriber({ clock, read, signal } as unknown as SubscriberDeps).parts();
  await parts.next();

  const next = parts.next();
  await clock.pass(40_000);
  expect(String((await next).value).includes("event: error")).toBe(hasEnded);
});
