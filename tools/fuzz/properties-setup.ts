/**
 * Preloaded by properties.ts: patches fast-check to run each property with more inputs and a new seed.
 *
 * A property's own run count reflects the cost of its inputs, so it is multiplied rather than replaced.
 */
import { mock } from "bun:test";
import * as original from "fast-check";

/** fast-check's default run count. */
const defaultCount = 100;

const runCount = Number(process.env["FUZZ_RUNS"]);
if (!Number.isSafeInteger(runCount) || runCount < 1) throw new Error("FUZZ_RUNS is a positive whole number");

/** Marks the parameters of `sample`, which calls `assert` but must keep its count. */
const isSample = Symbol("isSample");

/** Captures the originals first: mocking also changes the bindings of `original`. */
const { assert, sample } = original;
const longerAssert: typeof assert = (property, given) => {
  if (given !== undefined && isSample in given) return assert(property, given);
  const numRuns = Math.ceil(((given?.numRuns ?? defaultCount) * runCount) / defaultCount);
  return assert(property, { ...given, numRuns, seed: Date.now() });
};
const markedSample = (source: original.Arbitrary<unknown>, given?: object): Promise<unknown[]> =>
  sample(source, { ...given, [isSample]: true } as object);
void mock.module("fast-check", () => ({ ...original, assert: longerAssert, sample: markedSample }));
