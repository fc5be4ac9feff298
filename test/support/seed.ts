/** Gives seeded tests the same inputs in every run, unless `TEST_SEED` is set. Preloaded by `bunfig.toml`. */
import { configureGlobal } from "fast-check";

export const testSeed: number = Number(process.env["TEST_SEED"] ?? 1);
if (!Number.isSafeInteger(testSeed) || testSeed < 0) throw new Error("TEST_SEED must be a whole number");

configureGlobal({ seed: testSeed });

/** Returns `count` consecutive seeds. */
export function testSeeds(count: number): number[] {
  return Array.from({ length: count }, (_, at) => testSeed + at);
}

/** Far more than any test needs. Only a test that can never see its events runs them all. */
const seedsMax = 1_000;

/**
 * Runs consecutive seeds until they have shown all `wanted` events, so that a test does not depend on what one seed
 * happens to do. `run` returns a seed's events, and one counts if it contains the text or matches the pattern.
 */
export function runSeedsUntil(
  wanted: readonly (string | RegExp)[],
  run: (seed: number) => readonly (string | false | undefined)[],
): void {
  let missing = wanted;
  for (const seed of testSeeds(seedsMax)) {
    const events = run(seed).filter((event) => typeof event === "string");
    missing = missing.filter(
      (one) => !events.some((event) => (typeof one === "string" ? event.includes(one) : one.test(event))),
    );
    if (missing.length === 0) return;
  }
  throw new Error(`${seedsMax} seeds from ${testSeed} on did not show: ${missing.join(", ")}`);
}
