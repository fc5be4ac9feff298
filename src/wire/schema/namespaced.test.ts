import { expect, test } from "bun:test";
import { asSliced, completeWork, isSliced, stepsPerYield } from "../../lib/async/sliced-work.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { list, map } from "./collections.ts";
import { DefaultNamer, namespacedStruct } from "./namespaced.ts";
import { str } from "./scalars.ts";
import { struct } from "./struct.ts";

const Row = namespacedStruct("Row", { Name: str });
const Reply = struct("Reply", { Groups: list(struct("Group", { Rows: map(Row) })) });

function replyOf(groupCount: number, rowCount: number, Namespace?: string): typeof Reply.zero {
  const rows = Array.from({ length: rowCount }, (_, at) => ({
    Name: `r${at}`,
    ...(Namespace && { Namespace }),
  }));
  const Rows = Object.fromEntries(rows.map((row) => [row.Name, row]));
  return { Groups: Array.from({ length: groupCount }, () => ({ Rows })) };
}

test("a short reply is named at once, and one with namespaces is not copied", () => {
  expect(new DefaultNamer().name(Reply, replyOf(2, 3))).toEqual(replyOf(2, 3, "default"));
  const named = replyOf(2, 3, "team");
  expect(new DefaultNamer().name(Reply, named)).toBe(named);
});

test.each([
  [1, 2_500],
  [50, 50],
  [2_500, 0],
])("%d groups of %d rows are named in steps", (groupCount, rowCount) => {
  const work = asSliced(new DefaultNamer().name(Reply, replyOf(groupCount, rowCount)));
  let [yieldCount, step] = [0, work.next()];
  for (; step.done !== true; step = work.next()) yieldCount += 1;
  expect(yieldCount).toBeGreaterThan(2_000 / stepsPerYield);
  expect(step.value).toEqual(replyOf(groupCount, rowCount, "default"));
});

test("concurrent replies with the same list share its copy", () => {
  const namer = new DefaultNamer(new Retention());
  const { Groups } = replyOf(10, 100);
  const [first, second] = [namer.name(Reply, { Groups }), namer.name(Reply, { Groups })];
  expect([isSliced(first), isSliced(second)]).toEqual([true, true]);
  expect(completeWork(second).Groups).toBe(completeWork(first).Groups);
});
