import { expect, test } from "bun:test";
import { recordCases } from "../../../lib/testing/recorded.ts";
import { runViewCase } from "./testing/view-cases.ts";

test("seeded inputs give the recorded views", async () => {
  expect(await recordCases(500, runViewCase)).toMatchInlineSnapshot(`
    "171 healthy, tolerates 0
    42 healthy, tolerates 1
    17 healthy, tolerates 2
    7 healthy, tolerates 3
    4 healthy, tolerates 4
    5 healthy, tolerates 5
    3000 inputs
    500 quorum
    2406 unhealthy, tolerates 0
    211 unhealthy, tolerates 1
    98 unhealthy, tolerates 2
    33 unhealthy, tolerates 3
    6 unhealthy, tolerates 4
    56a85d228d00d1c9"
  `);
});
