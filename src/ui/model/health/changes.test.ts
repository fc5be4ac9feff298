import { expect, test } from "bun:test";
import { withKeyChanges, type StateChange } from "./changes.ts";

const failures = (...times: readonly number[]): readonly StateChange[] =>
  times.map((atMs) => ({ kind: "service", name: `s${atMs}`, health: "critical", atMs }));
const writes = ["a", "a", "b", "c", "d", "e"].map((Name, at) => ({
  Name,
  Operation: "update",
  Time: 20 - at,
}));

test.each([
  [[], "a b c d"],
  [[30], "s30 a b c"],
  [[3, 2, 1], "a b s3 s2"],
  [[33, 32, 31, 30], "s33 s32 s31 s30"],
])("beside status changes at %j, the recent changes are %s", (times, expected) => {
  const changes = withKeyChanges(failures(...times), writes, 4);
  expect(changes.map(({ name }) => name).join(" ")).toBe(expected);
});
