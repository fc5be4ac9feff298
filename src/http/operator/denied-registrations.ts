/** The finding about agents whose registrations the servers refuse. Gossip carries it, so it covers clients too. */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { AgentMember } from "../../agent/settings.ts";
import { memberStatuses } from "../../ports/members.ts";
import { syncDeniedTag } from "../../wire/gossip/agent-tags.ts";
import type { QuorumDiagnosis, QuorumFinding } from "../../wire/structs/quorum.ts";

const namedNodesMax = 20;

type Reader = Pick<Authorizer, "may">;

/** Adds the finding, if it applies. It names only the nodes that the caller may read. */
export async function withDeniedRegistrations(
  diagnosis: QuorumDiagnosis,
  members: readonly Pick<AgentMember, "Name" | "Tags" | "Status">[],
  resolveCaller: () => Reader | Promise<Reader>,
): Promise<QuorumDiagnosis> {
  const nodes = members.flatMap(({ Name, Tags, Status }) =>
    memberStatuses[Status] === "alive" && Tags?.[syncDeniedTag] !== undefined ? [Name] : [],
  );
  if (nodes.length === 0) return diagnosis;

  // During an outage, each resolution of a token may wait for a timeout.
  const authorizer = await resolveCaller();
  const named = nodes
    .filter((name) => authorizer.may("node:read", name))
    .toSorted()
    .slice(0, namedNodesMax);
  const rest = named.length < nodes.length ? ` and ${nodes.length - named.length} more` : "";
  const list = named.length === 0 ? "" : `: ${named.join(", ")}${rest}`;

  const finding = {
    Kind: "registrations-denied",
    Severity: "warning",
    Fact: `The servers refuse the tokens of services or checks on ${nodes.length} ${nodes.length === 1 ? "node" : "nodes"}${list}. Their health in the catalog may be wrong.`,
    Remedy: `Search each agent's log for "blocked by ACLs", and register those services and checks with a valid token.`,
  };
  return withWarning(diagnosis, finding);
}

export function withWarning(diagnosis: QuorumDiagnosis, finding: QuorumFinding): QuorumDiagnosis {
  const others = diagnosis.Findings ?? [];
  return {
    ...diagnosis,
    Status: diagnosis.Status === "passing" ? "warning" : diagnosis.Status,
    Findings: others.toSpliced(others.findLastIndex(({ Severity }) => Severity !== "info") + 1, 0, finding),
  };
}
