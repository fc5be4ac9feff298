/** The last release, and those of its tests that must fail against the working tree. */
import type { Release } from "./verdict.ts";

export const lastRelease: Release = {
  commit: "27299f661",
  tests: 1001,
  failures: [],
};
