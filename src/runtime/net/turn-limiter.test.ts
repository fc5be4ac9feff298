import { expect, test } from "bun:test";
import { TurnLimiter } from "./turn-limiter.ts";

test("starts items in order, a few in each turn, and skips deleted ones", async () => {
  let started = "";
  const limiter = new TurnLimiter<string>(2, (item) => (started += item));
  for (const item of "abcdef") limiter.add(item);
  limiter.delete("c");
  for (const expected of ["ab", "abde", "abdef"]) {
    expect(started).toBe(expected);
    await new Promise(setImmediate);
  }
});
