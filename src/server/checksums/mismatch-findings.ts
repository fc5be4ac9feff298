/** Explains to an operator which servers hold different data. Pure. */
import type { QuorumFinding } from "../../wire/structs/quorum.ts";
import { quorumOf } from "../leader/autopilot/autopilot-core.ts";
import { hasOtherData, namesOf, type ClusterFacts } from "../quorum/cluster-facts.ts";
import { finding } from "../quorum/finding.ts";
import { describeMismatch } from "./compare.ts";

/** Returns one finding, which names each pair of servers once. A diverged server has a finding of its own. */
export function mismatchFindings(cluster: ClusterFacts): readonly QuorumFinding[] {
  const { responding } = cluster;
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
        'Nothing is repaired automatically, because the minority may hold acknowledged writes. Wipe no server yet. Run "proconsul snapshot save -stale FILE" on each of them, with a management token if ACLs are on, and compare the files with "proconsul snapshot diff FILE FILE". If a server refuses, its raft directory is its backup. ' +
        `${electionWarning(cluster)}Then follow docs/operate/data-mismatch.md.`,
    }),
  ];
}

/** Names the voters that could win an election with other data. Advises their stop only if a quorum would remain. */
function electionWarning({ leader, voters }: ClusterFacts): string {
  if (leader === undefined) return "";
  const current = voters.filter(({ Report }) => Report?.LastTerm === leader.Report.LastTerm);
  const differing = current.filter((one) => hasOtherData(one, leader));
  if (differing.length === 0) return "";

  const names = namesOf(differing);
  const mayStop = current.length - differing.length >= quorumOf(voters.length);
  return `An election can replace the leader's data with that of ${names}, so ${mayStop ? `stop ${names} once the files are saved` : "do not restart the leader"}. `;
}
