import { expect, test } from "bun:test";
import { automaticThreads } from "./thread-budget.ts";

test("only durable servers with four cores or more use threads by default", () => {
  const on = (cores: number, role = { server: true, devMode: false }): number =>
    automaticThreads(role, () => cores);
  expect([1, 2, 3, 4, 8, 16, 64].map((cores) => on(cores))).toEqual([0, 0, 0, 2, 4, 8, 8]);
  expect(on(8, { server: false, devMode: false })).toBe(0);
  expect(on(8, { server: true, devMode: true })).toBe(0);
});
