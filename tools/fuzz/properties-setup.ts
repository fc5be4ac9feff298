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

/** Parameters already multiplied, since `assert` calls `check`. */
const done = new WeakSet<object>();

function longer<Given extends { readonly numRuns?: number; readonly seed?: number }>(
  given: Given | undefined,
): Given {
  if (given !== undefined && done.has(given)) return given;
  const numRuns = Math.ceil(((given?.numRuns ?? defaultCount) * runCount) / defaultCount);
  const result = { ...given, numRuns, seed: Date.now() } as Given;
  done.add(result);
  return result;
}

/** Captures the originals first: mocking also changes the bindings of `original`. */
const { assert, check } = original;
const longerAssert = ((property, given) => assert(property, longer(given))) as typeof assert;
const longerCheck = ((property, given) => check(property, longer(given))) as typeof check;
const patched = { assert: longerAssert, check: longerCheck };
void mock.module("fast-check", () => ({
  ...original,
  ...patched,
  default: { ...original.default, ...patched },
}));
