/** Findings about certificates that expire soon, or that peers refuse. */
import type { QuorumFinding, ReportedCertificate } from "../../wire/structs/quorum.ts";
import { finding } from "./finding.ts";

export function certificateFindings(
  node: string,
  problems: readonly ReportedCertificate[],
): readonly QuorumFinding[] {
  return problems.map(({ Kind, Stanzas, Fact, Remedy }) =>
    finding("warning", `certificate-${Kind}`, {
      fact: `In ${(Stanzas ?? []).join(", ")} of ${node}, ${Fact}.`,
      remedy: Remedy,
    }),
  );
}
