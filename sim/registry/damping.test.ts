import { expect, test } from "bun:test";
import { testSeeds } from "../../test/support/seed.ts";
import { runDampingSeed } from "./damping.ts";

test.each(testSeeds(4))("a damped check is held, and released in the catalog: seed %i", (seed) => {
  expect(runDampingSeed(seed)).toBeGreaterThan(1);
});
