import type { QuorumFinding } from "../../../src/wire/structs/quorum.ts";

/** Returns the name of the first server whose `raft` directory the findings advise moving aside. */
export function serverToEmpty(findings: readonly QuorumFinding[]): string | undefined {
  const advice = findings.map(({ Remedy }) => Remedy).join("\n");
  return /Stop (server-\d+), move its raft directory aside/u.exec(advice)?.[1];
}
