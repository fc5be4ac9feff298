import { expect, test } from "bun:test";
import { seededRng } from "../../src/lib/rng.ts";
import { SourceHistory, type Keys } from "./mirror.ts";

/** Steps 0 to 3 in a row, then a restore of step 1 with the new step 4. */
function history() {
  const source = new SourceHistory(seededRng(1));
  const states: Keys[] = [];
  const write = (parent?: number): void => {
    const keys = new Map(states[parent ?? -1]);
    for (const { KV } of JSON.parse(source.plan(parent)).slice(1)) {
      if (KV.Verb === "set") keys.set(KV.Key, atob(KV.Value));
      else keys.delete(KV.Key);
    }
    states.push(keys);
  };
  for (const parent of [undefined, 0, 1, 2]) write(parent);
  source.restore(1);
  write(1);
  return { observe: source.observer(), states };
}

test.each([
  [[0, 0, 2, 3], undefined],
  [[3, 1, 4], undefined],
  [[3, 4], undefined],
  [[1, 0], "it shows step 0 after step 1"],
  [[3, 4, 3], "it shows step 3 after step 4"],
  [[3, 4, 1], "it shows step 1 after step 4"],
])("the steps %j give %p", (steps, violation) => {
  const { observe, states } = history();
  expect(steps.map((step) => observe(states[step] ?? new Map())).find(Boolean)).toBe(violation);
});

test("half a transaction and an emptied copy are violations", () => {
  const { observe, states } = history();
  expect(observe(new Map([...(states[0] ?? []), ["app/step", "3"]]))).toStartWith("the source never had");
  expect(observe(states[2] ?? new Map())).toBeUndefined();
  expect(observe(new Map())).toBe("it is empty after step 2");
});
