import type { GossipNode } from "../../../gossip/node/gossip-node.ts";
import type { DatacenterIds } from "../../../rpc/failover/datacenter-ids.ts";
import { serverMembers } from "../../../server/known-servers.ts";
import { supportsClusterId } from "../../../wire/gossip/agent-tags.ts";

/** Notifies `ids` of the servers of each datacenter other than `own`. */
export function trackDatacenterIds(
  wan: Pick<GossipNode, "members" | "onMember">,
  ids: DatacenterIds,
  own: string,
): Disposable {
  const update = (datacenter: string): void => {
    if (datacenter === own) return;

    const present = serverMembers(wan).filter(
      ({ member, info }) => info.datacenter === datacenter && member.status !== "left",
    );
    if (!present.some(({ member }) => supportsClusterId(member))) return ids.forget(datacenter);

    const alive = present.filter(({ member }) => member.status === "alive");
    ids.update(datacenter, {
      sources: alive.filter(({ member }) => supportsClusterId(member)).map(({ info }) => info),
      liveNodeIds: alive.map(({ info }) => info.id),
      failed: new Set(
        present.filter(({ member }) => member.status === "failed").map(({ info }) => info.name),
      ),
    });
  };

  for (const datacenter of new Set(serverMembers(wan).map(({ info }) => info.datacenter))) update(datacenter);
  return wan.onMember(({ member }) => update(member.tags["dc"] ?? ""));
}
