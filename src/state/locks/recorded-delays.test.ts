import { expect, test } from "bun:test";
import { testSeeds } from "../../../test/support/seed.ts";
import { RecordedDelays } from "./recorded-delays.ts";
import { LockDelayRecord } from "../../wire/sessions/structs.ts";
import { seededRng } from "../../lib/rng.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";

test("holds what a map in insertion order holds, and a clone stays as it was", () => {
  for (const seed of testSeeds(5)) {
    const rng = seededRng(seed);
    const delays = new RecordedDelays();
    const model = new Map<string, LockDelayRecord>();
    for (let Time = 1; Time < 300; Time += 1) {
      const [copy, copied] = [delays.clone(), [...model.values()]];
      const DelayMs = 1 + rng.below(12);
      for (let count = rng.below(5); count > 0; count -= 1) {
        const delay = { Key: utf8ByteString(`k${rng.below(30)}`), Time, DelayMs };
        delays.add(delay);
        model.delete(delay.Key);
        model.set(delay.Key, delay);
      }
      while (delays.oldest !== undefined && Time - delays.oldest.Time >= delays.oldest.DelayMs) {
        delays.dropOldest();
      }
      for (const one of model.values()) {
        if (Time - one.Time < one.DelayMs) break;
        model.delete(one.Key);
      }
      expect(delays.list(), `seed ${seed}`).toEqual([...model.values()]);
      expect(copy.list()).toEqual(copied);
    }
  }
});
