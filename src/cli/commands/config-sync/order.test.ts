import { expect, test } from "bun:test";
import type { PlanStep } from "../../../client/config-sync/plan.ts";
import { Schedule, type Rehearsal } from "./order.ts";

test("tries each step of a chain in the wrong order only twice", () => {
  const count = 1_000;
  const steps = Array.from({ length: count }, (_, at): PlanStep => ({
    action: "update",
    kind: "mesh",
    name: `${at}`,
    paths: [],
  }));
  const applied = new Set([`${count}`]);
  let tries = 0;
  const rehearsal: Rehearsal = {
    obstacle: ({ name }) => {
      tries += 1;
      const next = `${Number(name) + 1}`;
      return applied.has(next) ? undefined : { type: "refusal", cause: "", dependencies: [next] };
    },
    apply: ({ name }) => (applied.add(name), [name]),
    interims: () => [],
  };

  expect(new Schedule(steps, [rehearsal]).order).toEqual(steps.toReversed());
  expect(tries).toBe(2 * count - 1);
});
