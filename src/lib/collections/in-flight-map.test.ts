import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { InFlightMap } from "./in-flight-map.ts";

test("it behaves like a Map", async () => {
  const step = fc.tuple(fc.constantFrom("set", "take", "takeAll"), fc.nat(8));
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const map = new InFlightMap<number, object>();
      const model = new Map<number, object>();
      for (const [at, [action, key]] of steps.entries()) {
        if (action === "set") {
          map.set(key, [at]);
          model.set(key, [at]);
        } else if (action === "take") {
          expect(map.take(key)).toEqual(model.get(key));
          model.delete(key);
        } else {
          const matching = [...model].filter(([one]) => one >= key);
          expect(map.takeAll((one) => one >= key)).toEqual(matching.map(([, value]) => value));
          for (const [one] of matching) model.delete(one);
        }
        expect([map.size, map.get(key)]).toEqual([model.size, model.get(key)]);
      }
      expect(map.takeAll()).toEqual([...model.values()]);
    }),
  );
});
