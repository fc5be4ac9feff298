/** Sources that work while the cluster has no leader. */
import {
  leaderlessForMs,
  staleRaftServers,
  type StaleRaftConfiguration,
} from "../../../client/operator/quorum.ts";
import type { Source } from "../live.ts";

/** All servers in the Raft configuration, reachable or not. */
export const allServers: Source<StaleRaftConfiguration> = {
  key: "all-servers",
  topics: [],
  pollIntervalMs: 10_000,
  read: staleRaftServers,
};

/** Browser time at which the leader was lost; undefined while there is one. */
export const leaderlessSince: Source<number | undefined> = {
  key: "leaderless-since",
  topics: [],
  pollIntervalMs: 10_000,
  read: async (agent, options) => {
    const { value, index } = await leaderlessForMs(agent, options);
    return { value: value === undefined ? undefined : Date.now() - value, index };
  },
};
