/** Invariants of one SWIM node that hold between steps, numbered as in docs/internals/gossip.md. */
import type { Swim } from "../swim.ts";
import { isDeadOrLeft } from "../node-state.ts";
import { retransmitLimit } from "../../scaling.ts";

/** Returns a message for each violated invariant. O(n); for tests and simulation. */
export function checkInvariants(swim: Swim): readonly string[] {
  const { state, dissemination, membership, wakeAtMs } = swim.internals();
  const { table, options } = state;
  const found: string[] = [];
  // Runs after every step, so messages are formatted lazily.
  const claim = (holds: boolean, text: string | (() => string)): void => {
    if (!holds) found.push(typeof text === "string" ? text : text());
  };

  const { self } = state;
  claim(
    self.kind === (membership.isLeaving ? "left" : "alive"),
    "G1: a node considers itself alive until it leaves",
  );
  claim(self.incarnation <= membership.incarnation, "G1: only a node itself raises its incarnation");

  const seen = new Set<string>();
  const counts = { alive: 0, suspect: 0, dead: 0, left: 0 };
  for (const record of table.records()) {
    const { node: name, kind, incarnation } = record;
    counts[kind] += 1;
    claim(
      !seen.has(name) && table.get(name) === record,
      () => `G2: ${name} is once on the ring and in the table`,
    );
    seen.add(name);
    if (kind === "alive") continue;
    claim(incarnation >= record.claim.incarnation, () => `G3: ${name} is known at least as new as it claims`);
    if (kind !== "suspect") continue;
    const { bounds, startedMs, deadlineMs } = record.suspicion;
    claim(deadlineMs < Infinity, () => `G4: ${name} is suspect while a suspicion runs`);
    const lastedMs = deadlineMs - startedMs;
    claim(lastedMs >= bounds.minMs - 1e-6, () => `G5: ${name} has the shortest suspicion at least`);
    claim(
      lastedMs <= Math.max(bounds.minMs, bounds.maxMs) + 1e-6,
      () => `G5: ${name} has the longest suspicion at most`,
    );
    claim(
      deadlineMs > state.nowMs && wakeAtMs <= deadlineMs,
      () => `G5: the suspicion of ${name} expires on time`,
    );
  }
  claim(seen.size === table.size, "G2: every known node is on the ring");
  for (const key of ["alive", "suspect", "dead", "left"] as const) {
    claim(counts[key] === table.counts[key], () => `G2: ${key} nodes are counted`);
  }
  claim(table.size <= options.nodesMax, "G2: the table is bounded");

  const names = new Set<string>();
  const transmitsMax = retransmitLimit(options.retransmitMult, options.nodesMax);
  for (const { name, transmits } of dissemination.queue.view()) {
    claim(
      name !== undefined && !names.has(name),
      () => `G6: at most one broadcast about ${name ?? "a node"} is queued`,
    );
    if (name !== undefined) names.add(name);
    claim(
      transmits < transmitsMax,
      () => `G6: a broadcast about ${name ?? "a node"} is retransmitted a limited number of times`,
    );
  }
  const score = state.healthScore;
  claim(score >= 0 && score < options.awarenessMultiplierMax, "G8: the health score is within its bounds");
  claim(wakeAtMs > state.nowMs, "G9: no timer is overdue");
  claim(isDeadOrLeft(self) === membership.isLeaving, "G1: a node that left is marked as gone");
  return found;
}
