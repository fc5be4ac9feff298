import { expect, test } from "bun:test";
import { coalesce } from "./coalesce.ts";

test.each(["resolve", "reject"] as const)("calls during a run share the next one: %s", async (settle) => {
  const first = Promise.withResolvers<number>();
  let count = 0;
  const run = coalesce(() => ((count += 1) === 1 ? first.promise : Promise.resolve(count)));
  const results = Promise.all([run().catch(Number), run(), run()]);
  expect(count).toBe(1);
  first[settle](1);
  expect(await results).toEqual([1, 2, 2]);
  expect(await run()).toBe(3);
});
