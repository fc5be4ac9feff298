/** State of the servers for every page, from reads that cost the cluster little. */
import { serverMembers, servers } from "../../data/sources/cluster.ts";
import { viewOfAutopilot, type ClusterView } from "../../model/cluster/servers.ts";
import { useUi } from "../ui.ts";
import { useLive } from "./use-live.ts";

/** Reports if the page shows the agent's own datacenter, the only one that its gossip pool and diagnosis describe. */
export function useIsLocalDatacenter(): boolean {
  const { config, router } = useUi();
  return router.address.value.datacenter === config.datacenter;
}

/** Returns undefined while loading, without a leader, or without `operator:read`. */
export function useCluster(): ClusterView | undefined {
  const { value, freshness } = useLive(servers);
  const members = useLive(serverMembers).value.value ?? [];
  const isLocal = useIsLocalDatacenter();
  const { problem } = freshness.value;
  // An unreachable agent leaves the last state on the page, which the frame grays.
  if (value.value === undefined || (problem !== undefined && problem.kind !== "silent")) return undefined;
  return viewOfAutopilot(value.value, isLocal ? members : []);
}
