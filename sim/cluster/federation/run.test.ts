import { expect, test } from "bun:test";
import { testSeed } from "../../../test/support/seed.ts";
import { runFederationSeed } from "./run.ts";

test("reads stay available while local and remote servers freeze", () => {
  const { violations, readCount } = runFederationSeed(testSeed, { brief: true });
  expect(violations).toEqual([]);
  expect(readCount).toBeGreaterThan(100);
}, 600_000);
