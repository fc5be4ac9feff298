/** An injected bug that proves that the load scenario detects starvation. */
import { MemoryBudget } from "../../../src/lib/scheduling/memory-budget.ts";
import type { Claim } from "../../../src/lib/scheduling/slicer.ts";
import { patched, type Mutation } from "../scenario.ts";

export const loadMutations: readonly Mutation[] = [
  { name: "small claims overtake a large one for ever", harm: /fairness/u, seed: 1, patch: admitFirstFit },
];

/** Keeps a claim out of the room's queue until it fits, so that it holds up no smaller one. */
function admitFirstFit(): Disposable {
  const retries = new Set<() => void>();
  const withFirstFit = (room: MemoryBudget, claim: Claim): Claim => ({
    ...claim,
    acquire: (bytes, signal) => {
      const fits = (): boolean =>
        room.usage().heldBytes + Math.min(bytes, room.shareBytes / 2) <= room.totalBytes;
      if (fits()) return claim.acquire(bytes, signal);
      return new Promise((resolve) => {
        const retry = (): void => {
          if (fits() && retries.delete(retry)) resolve(claim.acquire(bytes, signal));
        };
        retries.add(retry);
      });
    },
    [Symbol.dispose]: () => {
      claim[Symbol.dispose]();
      for (const retry of retries) retry();
    },
  });
  return patched(
    MemoryBudget.prototype,
    "open",
    (open) =>
      function (this: MemoryBudget, ...given) {
        const claim = open.apply(this, given);
        return { ...claim, ...withFirstFit(this, claim) };
      },
  );
}
