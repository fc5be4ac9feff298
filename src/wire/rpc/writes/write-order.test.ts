import { expect, test } from "bun:test";
import { WriteOrder } from "./write-order.ts";

test.each([
  ["key", 1],
  ["node", 0],
] as const)("a write of a %s waits for %d deletions of a tree with its name", (extent, count) => {
  const order = new WriteOrder(() => undefined);
  order.insert({ serial: 1, targets: [{ extent: "tree", name: "web", effect: "delete" }] });
  expect(
    order.findEarlier({ serial: 2, targets: [{ extent, name: "web-1", effect: "other" }] }),
  ).toHaveLength(count);
});
