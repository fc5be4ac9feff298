import type { QuorumFinding } from "../../wire/structs/quorum.ts";

/** Builds a finding. `critical` means that the cluster has no working leader, has two, or may lose data. */
export function finding(
  Severity: "critical" | "warning" | "info",
  Kind: string,
  { fact, remedy = "" }: { readonly fact: string; readonly remedy?: string },
): QuorumFinding {
  return { Kind, Severity, Fact: fact, Remedy: remedy };
}
