import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { assert, nat, property } from "fast-check";
import { runProperties } from "./properties.ts";

const wanted = process.env["FUZZ_RUNS"];
const times = Number(wanted ?? 100) / 100;

test("a property's run count is scaled by the requested factor", async () => {
  const counts = [0, 0];
  const counting = (at: number): (() => void) => {
    return () => void (counts[at] = (counts[at] ?? 0) + 1);
  };
  await assert(property(nat(), counting(0)));
  await fc.assert(property(nat(), counting(1)), { numRuns: 15 });
  expect(counts).toEqual([100 * times, 15 * times]);
});

test("a sample keeps its size", async () => {
  expect(await fc.sample(nat(), { numRuns: 3 })).toHaveLength(3);
});

test.each<[string, (value: number) => boolean | void | Promise<boolean>]>([
  ["returns false", (value) => value < 10],
  ["fails an expectation", (value) => expect(value).toBeLessThan(10)],
  ["resolves to false", (value) => Promise.resolve(value < 10)],
])("a property that %s fails with its smallest counterexample", async (_how, predicate) => {
  const run = async (): Promise<void> => await fc.assert(fc.property(fc.nat(), predicate));
  expect(await run().catch(String)).toContain("Counterexample: [10]");
});

test.skipIf(wanted !== undefined)("the fuzzer passes on the run count", () => {
  expect(runProperties("300", ["tools/fuzz/properties.test.ts"])).toBe(0);
});
