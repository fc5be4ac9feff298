import { expect, test } from "bun:test";
import { secondNs } from "../lib/duration.ts";
import { withWaitSpent } from "../domain/wait-spent.ts";

const limits = { defaultQueryTimeMs: 300_000, maxQueryTimeMs: 600_000 };

test.each([
  { name: "an explicit wait", index: 1, waitS: 60, spentS: 20, restNs: 40 * secondNs },
  { name: "the default wait", index: 1, waitS: 0, spentS: 20, restNs: 280 * secondNs },
  { name: "a wait above the maximum", index: 1, waitS: 3_600, spentS: 20, restNs: 580 * secondNs },
  { name: "a wait that is over", index: 1, waitS: 0, spentS: 301, restNs: 1 },
  { name: "the server's default, after a moment", index: 1, waitS: 0, spentS: 1, restNs: 0 },
  { name: "a read that does not block", index: 0, waitS: 0, spentS: 20, restNs: 0 },
])("a retry has the rest of $name", ({ index, waitS, spentS, restNs }) => {
  const request = { MinQueryIndex: index, MaxQueryTime: waitS * secondNs };
  expect(withWaitSpent(request, spentS * 1_000, limits).MaxQueryTime).toBe(restNs);
});
