/** Findings about certificates that expire soon, or that peers refuse, and about a CA that cannot sign. */
import { cannotSignKind, type QuorumFinding, type ReportedCertificate } from "../../wire/structs/quorum.ts";
import { finding } from "./finding.ts";

export function certificateFindings(
  node: string,
  problems: readonly ReportedCertificate[],
): readonly QuorumFinding[] {
  return problems.map(({ Kind, Stanzas, Fact, Remedy }) =>
    finding("warning", `certificate-${Kind}`, {
      fact:
        Kind === cannotSignKind
          ? `On the leader ${node}, ${Fact}.`
          : `In ${(Stanzas ?? []).join(", ")} of ${node}, ${Fact}.`,
      remedy: Remedy,
    }),
  );
}
