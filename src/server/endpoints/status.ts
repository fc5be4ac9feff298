/** The `Status.*` endpoints, which need no leader. Source: Consul's Status service. */
import { millisecondNs, renderDuration } from "../../lib/duration.ts";
import * as methods from "../../wire/rpc/methods.ts";
import { statusAclPolicy, statusPing, statusRaftStats } from "../../wire/rpc/status-methods.ts";
import { raftStatsOf } from "../telemetry/raft-stats.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";

const unauthenticated = { ignoresToken: () => true } as const;

const leader = endpoint({
  method: methods.statusLeader,
  ...unauthenticated,
  handle: async ({ consensus }) => consensus.status().leaderAddress ?? "",
});

const peers = endpoint({
  method: methods.statusPeers,
  ...unauthenticated,
  handle: async ({ consensus }) => consensus.status().servers.map(({ address }) => address),
});

const ping = endpoint({ method: statusPing, ...unauthenticated, handle: async () => ({}) });

const raftStats = endpoint({
  method: statusRaftStats,
  ...unauthenticated,
  handle: async ({ consensus, clock, freshness }) => {
    const status = consensus.status();
    return { ...raftStatsOf(status), ...freshness.report(status, clock.monotonicMs()) };
  },
});

const aclPolicy = endpoint({
  method: statusAclPolicy,
  ...unauthenticated,
  handle: async ({ access }) => {
    if (access === undefined) return statusAclPolicy.reply.zero;
    const { defaultPolicy, downPolicy, keyListPolicy, ttlMs } = access.settings;
    return {
      Enabled: true,
      DefaultPolicy: defaultPolicy,
      DownPolicy: downPolicy,
      EnableKeyListPolicy: keyListPolicy,
      TokenTTL: renderDuration(ttlMs.token * millisecondNs),
      PolicyTTL: renderDuration(ttlMs.policy * millisecondNs),
      RoleTTL: renderDuration(ttlMs.role * millisecondNs),
    };
  },
});

export const statusEndpoints: readonly AnyEndpoint[] = [leader, peers, ping, raftStats, aclPolicy];
