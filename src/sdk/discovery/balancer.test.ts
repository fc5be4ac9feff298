import { expect, spyOn, test } from "bun:test";
import type { Instance } from "../service-types.ts";
import { Balancer } from "./balancer.ts";

const weighted = (weights: readonly number[]): readonly Instance[] =>
  weights.map((weight, at) => ({ node: "n", id: `${at}`, url: `${at}`, weight }) as Instance);

test.each([
  [
    [1, 1, 1],
    ["012012", "120120", "201201"],
  ],
  [
    [2, 1],
    ["010010", "010010", "100010"],
  ],
])("new balancers start at each instance by the weights %j", (weights, expected) => {
  const instances = weighted(weights);
  const picks = [0.1, 0.5, 0.9].map((start) => {
    using _ = spyOn(Math, "random").mockReturnValue(start);
    const balancer = new Balancer();
    expect(balancer.pick(0)).toBeUndefined();
    balancer.update(instances, 0);
    return Array.from({ length: 6 }, () => balancer.pick(0)?.id).join("");
  });
  expect<unknown>(picks).toEqual(expected);
});

test.each([
  { change: "all weights fall", before: [1000, 1000, 1000], after: [1, 1, 1], share: 20 },
  { change: "a heavy instance leaves", before: [1, 1, 100], after: [1, 1], share: 30 },
  { change: "a heavy instance is skipped", before: [1, 1, 100], after: [1, 1, 100], skipped: "2", share: 30 },
  { change: "all weights are zero", before: [0, 0], after: [1, 1], share: 30 },
])("equal instances share the next requests after $change", ({ before, after, skipped = "", share }) => {
  using _ = spyOn(Math, "random").mockReturnValue(0);
  const balancer = new Balancer();
  balancer.update(weighted(before), 0);
  balancer.pick(0);
  balancer.update(weighted(after), 0);
  const picks = Array.from({ length: 60 }, () => balancer.pick(0, new Set([skipped]))?.id);
  expect(picks.filter((id) => id === "0")).toHaveLength(share);
});
