import { expect, spyOn, test } from "bun:test";
import type { Instance } from "../service-types.ts";
import { Balancer } from "./balancer.ts";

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
  const instances = weights.map(
    (weight, at) => ({ node: "n", id: `${at}`, url: `${at}`, weight }) as Instance,
  );
  const picks = [0.1, 0.5, 0.9].map((start) => {
    using _ = spyOn(Math, "random").mockReturnValue(start);
    const balancer = new Balancer();
    expect(balancer.pick(0)).toBeUndefined();
    balancer.update(instances, 0);
    return Array.from({ length: 6 }, () => balancer.pick(0)?.id).join("");
  });
  expect<unknown>(picks).toEqual(expected);
});
