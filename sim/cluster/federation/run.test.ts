import { expect, test } from "bun:test";
import { runFederationSeed } from "./run.ts";

test("reads stay available while local and remote servers freeze", () => {
  const { violations, readCount } = runFederationSeed(1, { brief: true });
  expect(violations).toEqual([]);
  expect(readCount).toBeGreaterThan(100);
}, 600_000);
