/** Builds a simulated agent's configuration through the real loader, without a data directory. */
import type { Config } from "../../src/config/config.ts";
import { testLoad } from "../../src/config/testing/kit.ts";
import type { ClusterPlan } from "./plan.ts";
import { serverFlags } from "./zone-layout.ts";

/** Secret of the initial management token, which every simulated agent uses too. */
export const managementSecret = "5ec2e700-0000-4000-8000-000000000001";

interface HostIdentity {
  readonly index: number;
  readonly name: string;
  readonly address: string;
  readonly isServer: boolean;
}

const accessConfig = {
  acl: {
    enabled: true,
    default_policy: "deny",
  },
};

/** Cache: loading takes milliseconds, and the same hosts restart often. */
const loaded = new Map<string, Config>();

export function simConfig(host: HostIdentity, plan: ClusterPlan): Config {
  const base = baseConfig(host, plan);
  const { raftMultiplier, snapshotThreshold, trailingLogs } = plan;
  return {
    ...base,
    dataDir: undefined,
    raft: {
      ...base.raft,
      heartbeatTimeoutMs: 1_000 * raftMultiplier,
      electionTimeoutMs: 1_000 * raftMultiplier,
      leaderLeaseTimeoutMs: 500 * raftMultiplier,
      snapshotThreshold,
      trailingLogs,
      snapshotIntervalMs: 1_000,
    },
    // Shorter than the defaults (10 s and more), so that short runs exercise autopilot.
    autopilot: {
      ...base.autopilot,
      serverStabilizationTimeMs: 2_000,
      serverHealthIntervalMs: 1_000,
      ...(plan.zones === undefined ? {} : { redundancyZoneTag: "zone", upgradeVersionTag: "build" }),
    },
  };
}

function placementFlags(index: number, plan: ClusterPlan): string {
  const { datacenters } = plan;
  if (datacenters === undefined) return `${serverFlags(index, plan)} -serf-wan-port=-1`;
  const datacenter = datacenters[index];
  return `-datacenter=${datacenter} -bootstrap-expect=${datacenters.filter((one) => one === datacenter).length}`;
}

function baseConfig({ index, name, address, isServer }: HostIdentity, plan: ClusterPlan): Config {
  const role = isServer ? `-server ${placementFlags(index, plan)}` : "";
  const access = plan.hasAcls ? "-config-file=/access.json" : "";
  const line = `-node=${name} -bind=${address} -client=127.0.0.1 ${role} ${access}`;
  const known = loaded.get(line);
  if (known !== undefined) return known;
  const { config } = testLoad(line, { "/access.json": accessConfig });
  loaded.set(line, config);
  return config;
}
