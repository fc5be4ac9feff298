import { expect, test } from "bun:test";
import { runLoadSeed } from "./run.ts";

test.each([1, 2, 9])("every waiting request ends and frees its room, with %d callers", async (count) => {
  const callers = Array.from({ length: count }, (_, at) => `192.0.2.${at}@web`);
  const { outcomes, origins, claimsMax, claimsLeft } = await runLoadSeed(count, callers);
  expect(new Set(outcomes)).toEqual(new Set(["answered", "abandoned"]));
  expect(origins).toEqual(new Set(callers));
  expect(claimsMax).toBeGreaterThan(9);
  expect(claimsLeft).toBe(0);
});
