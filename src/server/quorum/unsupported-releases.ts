import type { Member } from "../../ports/members.ts";
import { featureLevelOf } from "../../wire/gossip/agent-tags.ts";
import { lastReleaseLevel } from "../../wire/gossip/features.ts";
import type { QuorumFinding } from "../../wire/structs/quorum.ts";
import { finding } from "./finding.ts";
import type { NodeFilter } from "./server-quorum.ts";

const namedMax = 20;

/** Reports the live members below the last release's feature level. Consul has no level, and is supported. */
export async function findUnsupportedReleases(
  members: readonly Member[],
  readable: NodeFilter | undefined,
): Promise<QuorumFinding | undefined> {
  const found = members.filter((member) => {
    const level = featureLevelOf(member);
    return member.status === "alive" && level > 0 && level < lastReleaseLevel;
  });
  if (found.length === 0) return undefined;

  const names = ((await readable?.(found.map(({ name }) => name))) ?? []).toSorted().slice(0, namedMax);
  const rest = found.length > names.length ? ` and ${found.length - names.length} more` : "";
  const list = names.length === 0 ? "" : `: ${names.join(", ")}${rest}`;
  const subject = found.length === 1 ? "1 member runs" : `${found.length} members run`;
  return finding("warning", "unsupported-release", {
    fact: `${subject} a release of Proconsul that is too old to share a cluster with this one${list}.`,
    remedy: `Upgrade each agent whose tag ft_proconsul in "proconsul members -detailed" is below ${lastReleaseLevel}. Until then, it may ignore the options of a write.`,
  });
}
