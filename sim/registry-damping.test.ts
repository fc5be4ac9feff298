import { expect, test } from "bun:test";
import { testSeeds } from "../test/support/seed.ts";
import { runDampingSeed } from "./agents/registry/damping.ts";

test.each(testSeeds(4))(
  "a damped check is held, and released in the catalog: seed %i",
  (seed) => {
    const { failure, counts } = runDampingSeed(seed);
    expect(failure).toBeUndefined();
    expect(counts["holds"]).toBeGreaterThan(1);
  },
  60_000,
);
