/** Explains to an operator which servers hold different data. Pure. */
import type { QuorumFinding } from "../../wire/structs/quorum.ts";
import type { ClusterFacts } from "../quorum/cluster-facts.ts";
import { finding } from "../quorum/finding.ts";
import { describeMismatch } from "./compare.ts";

/** Returns one finding, which names each pair of servers once. A diverged server has a finding of its own. */
export function mismatchFindings({ responding }: ClusterFacts): readonly QuorumFinding[] {
  const pairs = new Map<string, string>();
  const diverged = new Set(responding.filter(({ Report }) => Report.Diverged).map(({ ID }) => ID));
  for (const { ID, Name, Report } of responding) {
    for (const other of Report.Mismatches ?? []) {
      if (diverged.has(ID) || diverged.has(other.ID)) continue;
      pairs.set([Name, other.Name].toSorted().join(" and "), describeMismatch(other));
    }
  }
  if (pairs.size === 0) return [];
  const facts = [...pairs].map(([names, difference]) => `${names}: ${difference}.`);
  return [
    finding("critical", "data-mismatch", {
      fact: `The servers hold different data, so reads depend on which one responds. ${facts.toSorted().join(" ")}`,
      remedy:
        'Nothing is repaired automatically, because the minority may hold acknowledged writes. Wipe no server yet. Run "proconsul snapshot save -stale FILE" on each of them, with a management token if ACLs are on, and compare the files with "proconsul snapshot diff FILE FILE". If a server refuses, its raft directory is its backup. Then follow docs/operate/data-mismatch.md.',
    }),
  ];
}
