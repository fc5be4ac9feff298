import type { Member } from "../../ports/members.ts";
import type { QuorumFinding, SurveyedServer } from "../../wire/structs/quorum.ts";
import { finding } from "./finding.ts";
import type { NodeFilter } from "./server-quorum.ts";

/** A shorter series follows one outage that has ended, and needs no action. */
const lastingMs = 60_000;
const namedMax = 20;

/** Names the members whose failure a server has overruled. The reports need no token, and so have only node IDs. */
export async function findOverruledFailures(
  servers: readonly SurveyedServer[],
  members: readonly Member[],
  readable: NodeFilter | undefined,
): Promise<QuorumFinding | undefined> {
  const reports = servers.flatMap(({ Report }) => Report ?? []);
  const ids = new Set(reports.flatMap(({ Overruled }) => Overruled ?? []));
  if (ids.size === 0) return undefined;
  const known = members.filter(({ tags }) => ids.has(tags["id"] ?? ""));
  const names = ((await readable?.(known.map(({ name }) => name))) ?? []).toSorted().slice(0, namedMax);
  const rest = ids.size > names.length ? ` and ${ids.size - names.length} more` : "";
  const list = names.length === 0 ? "" : `: ${names.join(", ")}${rest}`;
  const count = ids.size === 1 ? "1 member" : `${ids.size} members`;
  const isLasting = reports.some(({ OverruledSpanMs }) => OverruledSpanMs >= lastingMs);
  return finding(isLasting ? "warning" : "info", "overruled-failures", {
    fact: `In the last five minutes, gossip reported the failure of ${count} that still answered the servers${list}.`,
    remedy:
      "Unless an agent has just returned from a network outage, allow TCP and UDP on the LAN gossip port (8301 by default) between all agents, also from client to client.",
  });
}
