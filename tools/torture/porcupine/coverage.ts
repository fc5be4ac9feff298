/** Endless resets or errors violate nothing, but test nothing either. */
import type { Verdict } from "./judge.ts";

/** Returns a failure for each count that is too low for the number of histories. */
export function findCoverageGaps(
  counts: Verdict["counts"],
  histories: number,
  agents: number,
): readonly string[] {
  const minPerHistory: Record<string, number> = {
    resumptions: 2,
    transactions: 1,
    "tree deletions": 1,
    "operations at the client agent": 1,
  };
  for (let agent = 1; agent <= agents; agent += 1) {
    minPerHistory[`streamed writes at agent ${agent}`] = 20;
    minPerHistory[`resumptions at agent ${agent}`] = 0.25;
  }
  return Object.entries(minPerHistory).flatMap(([name, rate]) => {
    const count = counts[name] ?? 0;
    const min = Math.floor(rate * histories);
    return count < min ? [`INCOMPLETE with ${count} of ${min} ${name}`] : [];
  });
}
