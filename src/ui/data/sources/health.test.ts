import { expect, test } from "bun:test";
import * as fc from "fast-check";
import type { ServiceSummary } from "../../../client/catalog/rows.ts";
import type { Change } from "../../../client/watch/follow.ts";
import { services } from "./health.ts";

const change = (op: "put" | "delete", key: string, InstanceCount = 1): Change => ({
  op,
  key,
  node: "",
  topic: "services",
  index: 9,
  kind: "service-state",
  row: op === "put" ? { Name: key, InstanceCount } : undefined,
});

const { apply = () => [] } = services;
const shown = (rows: readonly ServiceSummary[]): readonly string[] =>
  rows.map(({ Name, InstanceCount }) => `${Name} ${InstanceCount}`);

test("changes are applied in sort order", () => {
  const rows = apply(
    [],
    ["m", "z", "a"].map((name) => change("put", name)),
  );
  expect(shown(rows)).toEqual(["a 1", "m 1", "z 1"]);
  expect(shown(apply(rows, [change("put", "m", 2), change("put", "b")]))).toEqual([
    "a 1",
    "b 1",
    "m 2",
    "z 1",
  ]);
  expect(shown(apply(rows, [change("delete", "a"), change("delete", "gone")]))).toEqual(["m 1", "z 1"]);
});

test("applying a batch equals applying its changes one by one", async () => {
  const changes = fc.array(
    fc.record({ isPut: fc.boolean(), key: fc.constantFrom("a", "b", "c", "d", "e"), count: fc.nat(9) }),
  );
  await fc.assert(
    fc.property(changes, changes, (before, after) => {
      const made = (given: typeof before): readonly Change[] =>
        given.map(({ isPut, key, count }) => change(isPut ? "put" : "delete", key, count));
      const rows = apply([], made(before));
      const oneByOne = made(after).reduce((all, one) => apply(all, [one]), rows);
      expect(apply(rows, made(after))).toEqual(oneByOne);
    }),
  );
});
