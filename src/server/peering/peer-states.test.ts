import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { cachePeerStates } from "./peer-states.ts";

test("queries share one read, and go on with the last states while the leader is silent", async () => {
  const clock = new ManualClock();
  let readCount = 0;
  const states = cachePeerStates(clock, () =>
    (readCount += 1) === 1 ? Promise.resolve([{ Name: "East", State: 4 }]) : new Promise(() => undefined),
  );
  const known = new Map([["east", 4]]);
  expect([await states(), await states(), readCount]).toEqual([known, known, 1]);
  await clock.pass(1_000);
  const waiting = states();
  await clock.pass(250);
  expect([await waiting, await states(), readCount]).toEqual([known, known, 2]);
});
