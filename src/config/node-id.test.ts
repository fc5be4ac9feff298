import { expect, test } from "bun:test";
import { nodeIdProblem } from "./node-id.ts";

test.each([
  ["abc", "uuid string is wrong length"],
  ["0383a486-c464-4cb2-77fe-0bc4e203003g", "uuid is improperly formatted"],
  ["0383A486-c464-4cb2-77fe-0bc4e2030034", undefined],
])("%s", (id, problem) => {
  expect(nodeIdProblem(id)).toBe(problem);
});
