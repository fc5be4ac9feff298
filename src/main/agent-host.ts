/** Implements `AgentHost`, the HTTP API's access to the agent's process. */
import { arch, cpus } from "node:os";
import type { AgentHost, AgentMember } from "../agent/settings.ts";
import type { Config } from "../config/config.ts";
import { refusesGrpcPlaintext } from "../config/reload.ts";
import type { GossipNode } from "../gossip/node/gossip-node.ts";
import type { ConsensusStatus } from "../ports/consensus.ts";
import { ProconsulError } from "../lib/errors.ts";
import { namedMember, type Member } from "../ports/members.ts";
import { serverMembers } from "../server/known-servers.ts";
import {
  clientSection,
  raftSection,
  serverSection,
  type StatsSection,
} from "../server/telemetry/stats-sections.ts";
import { coalesce } from "../lib/async/coalesce.ts";
import { hostInfo } from "../runtime/host/info.ts";
import { ProcessMeter } from "../runtime/host/system-facts.ts";
import type { QuorumService } from "../server/quorum/server-quorum.ts";
import type { JsonObject } from "../wire/schema/codec.ts";
import { forceLeave } from "./gossip/force-leave.ts";
import { systemName } from "../runtime/windows/system.ts";

/** An agent's gossip pools. */
export interface AgentPools {
  readonly lan: GossipNode;
  /** Servers only. */
  readonly wan: GossipNode | undefined;
}

export interface AgentHostDeps {
  readonly config: Config;
  readonly nodeId: string;
  readonly version: string;
  readonly pools: AgentPools;
  /** Returns the Raft status. Absent on clients. */
  readonly consensus?: () => ConsensusStatus;
  /** Returns the number of servers that a client knows. */
  readonly knownServers: () => number;
  readonly onJoined?: ((address: string) => Promise<void>) | undefined;
  /** Returns the configuration of the latest reload. */
  currentConfig(): Config;
  debugConfig(): JsonObject;
  readonly quorum: QuorumService;
  leave(): Promise<void>;
  reload(): Promise<void>;
}

/** An error whose message is safe to expose. */
export class HostError extends ProconsulError {
  readonly code = "agent-host";
}

export function createAgentHost(deps: AgentHostDeps): AgentHost {
  const { config, pools } = deps;
  return {
    members: ({ wan }) => (wan ? (pools.wan?.members() ?? []) : pools.lan.members()).map(toAgentMember),
    join: async (address, { wan }) => {
      await poolOf(pools, wan).join([address], true);
      await deps.onJoined?.(address);
    },
    forceLeave: (name, { wan, prune }) =>
      forceLeave(pools, { name, datacenter: config.datacenter, wanOnly: wan, prune }),
    admitLeave: (signal) => deps.quorum.requestStop({ kind: "leave", leaves: true, signal }),
    leave: () => deps.leave(),
    reload: () => deps.reload(),
    stats: () => stats(deps),
    debugConfig: () => deps.debugConfig(),
    coordinate: () => {
      const coordinate = config.coordinates ? pools.lan.coordinate() : undefined;
      return coordinate === undefined ? null : shownCoordinate(coordinate);
    },
    hostInfo: coalesce(hostInfo),
    xds: () => shownXds(config, deps.currentConfig()),
  };
}

/** Tested Envoy versions, newest first. */
const envoyVersions = ["1.40.2", "1.36.4"] as const;

/** Returns the supported Envoy versions and the xDS ports, for tools that launch Envoy. */
function shownXds(started: Config, current: Config): JsonObject | null {
  const { grpc, grpcTls } = started.addresses;
  if (grpc.length + grpcTls.length === 0) return null;
  const portOf = (listed: typeof grpc): number => listed.find((one) => one.kind === "tcp")?.port ?? -1;
  const [Plaintext, TLS] = [refusesGrpcPlaintext(started, current) ? -1 : portOf(grpc), portOf(grpcTls)];
  return {
    SupportedProxies: { envoy: envoyVersions },
    Port: TLS > 0 ? TLS : Plaintext,
    Ports: { Plaintext, TLS },
  };
}

function poolOf(pools: AgentPools, wan: boolean): GossipNode {
  const pool = wan ? pools.wan : pools.lan;
  if (pool === undefined) throw new HostError("Must be a server to join WAN cluster");
  return pool;
}

/** Converts a member to the HTTP API's format. */
export function toAgentMember(member: Member): AgentMember {
  return namedMember(member, member.address);
}

function shownCoordinate(coordinate: NonNullable<ReturnType<GossipNode["coordinate"]>>): JsonObject {
  return {
    Vec: [...coordinate.Vec],
    Error: coordinate.Error,
    Adjustment: coordinate.Adjustment,
    Height: coordinate.Height,
  };
}

function stats({
  config,
  nodeId,
  version,
  pools,
  consensus,
  knownServers,
}: AgentHostDeps): Readonly<Record<string, StatsSection>> {
  const raft = consensus?.();
  const aclEnabled = config.acl.enabled;
  const { bootstrap } = config;
  const roleSections =
    raft === undefined
      ? { consul: clientSection({ aclEnabled, knownServers: knownServers() }) }
      : {
          consul: serverSection(raft, { aclEnabled, bootstrap, knownDatacenters: datacenterCount(pools) }),
          raft: raftSection(raft, nodeId),
        };

  return {
    agent: { check_monitors: "0", check_ttls: "0", checks: "0", services: "0" },
    build: { prerelease: "", revision: "", version, version_metadata: "" },
    ...roleSections,
    runtime: runtimeSection(),
    serf_lan: pools.lan.stats(),
    ...(pools.wan === undefined ? {} : { serf_wan: pools.wan.stats() }),
  };
}

/** Counts the datacenters with a server in the WAN pool; at least 1. */
function datacenterCount({ wan }: AgentPools): number {
  const servers = wan === undefined ? [] : serverMembers(wan);
  const present = servers.filter(({ member }) => member.status !== "left");
  return Math.max(1, new Set(present.map(({ info }) => info.datacenter)).size);
}

/** Go's architecture names, where they differ from Node's. */
const goArchitectures: Readonly<Record<string, string>> = { x64: "amd64", ia32: "386" };

function runtimeSection(): StatsSection {
  const cpuCount = String(cpus().length);
  return {
    arch: goArchitectures[arch()] ?? arch(),
    cpu_count: cpuCount,
    // Same value as the `runtime.num_goroutines` metric.
    goroutines: String(new ProcessMeter().usage().openResources),
    max_procs: cpuCount,
    os: systemName,
    version: runtimeVersion(),
  };
}

function runtimeVersion(): string {
  return process.versions.bun === undefined ? `node ${process.versions.node}` : `bun ${process.versions.bun}`;
}
