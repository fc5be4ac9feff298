/** Builds the Raft, autopilot, gossip and join configuration. */
import { renderMultiError } from "../../lib/go/multi-error.ts";
import type { AutopilotConfig, GossipConfig, GossipPoolConfig, JoinConfig, RaftConfig } from "../config.ts";
import { durationMs, durationMsAtLeast, expandAddress, limit, type BuildContext } from "../readers.ts";
import { isCloudQuery } from "../join-query.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { messageOf } from "../../lib/errors.ts";
import { parseCidr, renderCidr } from "../../lib/ip.ts";

const multiplierMax = 10;
/** Outlasts the read lease, and a retransmission on a slow link. */
export const defaultSilenceTimeoutMs = 1_250;

/** Raft's timing and snapshots. The multiplier scales timeouts: 1 on a fast network, 5 by default. */
export function buildRaft(context: BuildContext): RaftConfig {
  const { settings, problems } = context;
  const explicit = settings.number("performance.raft_multiplier");
  const multiplier = explicit ?? 5;
  if (multiplier < 1 || multiplier > multiplierMax) {
    problems.stop(
      `performance.raft_multiplier cannot be ${multiplier}. Must be between 1 and ${multiplierMax}`,
    );
  }

  const protocol = settings.number("raft_protocol") ?? 3;
  // Consul 1.7 accepts versions 1 and 2, and 0 for its default.
  if (protocol >= 0 && protocol < 3) {
    problems.warn(`raft_protocol = ${protocol} has no effect: servers always use Raft protocol 3`);
  } else if (protocol !== 3) {
    problems.stop(`raft_protocol version ${protocol} is not supported by this version of Consul`);
  }

  return {
    protocol: 3,
    multiplier: explicit,
    electionTimeoutMs: durationMs(context, "consul.raft.election_timeout") * multiplier,
    heartbeatTimeoutMs: durationMs(context, "consul.raft.heartbeat_timeout") * multiplier,
    leaderLeaseTimeoutMs: durationMs(context, "consul.raft.leader_lease_timeout") * multiplier,
    silenceTimeoutMs: explicit === undefined ? defaultSilenceTimeoutMs : 0,
    snapshotThreshold: settings.number("raft_snapshot_threshold") ?? 0,
    snapshotIntervalMs: durationMs(context, "raft_snapshot_interval"),
    trailingLogs: settings.number("raft_trailing_logs") ?? 0,
  };
}

/** Validates `raft_logstore` as Consul does. The values are otherwise ignored. */
export function checkLogStore({ settings, problems }: BuildContext): void {
  if (!["boltdb", "wal"].includes(settings.text("raft_logstore.backend") ?? "")) {
    problems.stop("raft_logstore.backend must be one of 'boltdb' or 'wal'");
  }
  const segmentMb = settings.number("raft_logstore.wal.segment_size_mb") ?? 0;
  if (segmentMb < 1) problems.stop("raft_logstore.wal.segment_size_mb cannot be less than 1MB");
  if (segmentMb > 1024) {
    problems.stop("raft_logstore.wal.segment_size_mb cannot be greater than 1024 (1GiB)");
  }
}

export function buildAutopilot(context: BuildContext): AutopilotConfig {
  const { settings, problems } = context;
  const maxTrailingLogs = settings.number("autopilot.max_trailing_logs") ?? 0;
  if (maxTrailingLogs < 0) {
    problems.stop(
      `autopilot.max_trailing_logs cannot be ${maxTrailingLogs}. Must be greater than or equal to zero`,
    );
  }
  return {
    cleanupDeadServers: settings.bool("autopilot.cleanup_dead_servers") ?? false,
    lastContactThresholdMs: durationMs(context, "autopilot.last_contact_threshold"),
    maxTrailingLogs,
    minQuorum: settings.number("autopilot.min_quorum") ?? 0,
    serverStabilizationTimeMs: durationMs(context, "autopilot.server_stabilization_time"),
    redundancyZoneTag: settings.text("autopilot.redundancy_zone_tag") ?? "",
    upgradeVersionTag: settings.text("autopilot.upgrade_version_tag") ?? "",
    disableUpgradeMigration: settings.bool("autopilot.disable_upgrade_migration") ?? false,
    serverHealthIntervalMs: durationMs(context, "consul.server.health_interval"),
  };
}

function allowedCidrs({ settings, problems }: BuildContext, pool: "lan" | "wan"): readonly string[] {
  const bad: string[] = [];
  const good = settings.strings(`serf_${pool}_allowed_cidrs`).flatMap((text) => {
    const network = parseCidr(text.trim());
    if (network !== undefined) return [renderCidr(network)];
    bad.push(`invalid cidr: ${text}`);
    return [];
  });
  if (bad.length > 0) problems.stop(`serf_${pool}_allowed_cidrs: ${renderMultiError(bad)}`);
  return good;
}

function buildPool(context: BuildContext, pool: "lan" | "wan"): GossipPoolConfig {
  const { settings } = context;
  const reconnectKey = pool === "lan" ? "reconnect_timeout" : "reconnect_timeout_wan";
  const stanza = `gossip_${pool}` as const;
  return {
    gossipIntervalMs: durationMs(context, `${stanza}.gossip_interval`),
    gossipNodes: settings.number(`${stanza}.gossip_nodes`) ?? 0,
    probeIntervalMs: durationMs(context, `${stanza}.probe_interval`),
    probeTimeoutMs: durationMs(context, `${stanza}.probe_timeout`),
    suspicionMult: settings.number(`${stanza}.suspicion_mult`) ?? 0,
    retransmitMult: settings.number(`${stanza}.retransmit_mult`) ?? 0,
    reconnectTimeoutMs: limit(durationMs(context, reconnectKey)),
    allowedCidrs: allowedCidrs(context, pool),
  };
}

/** Returns Go's base64 error message for `key`, or `undefined` if it is valid padded base64. */
function base64Problem(key: string): string | undefined {
  try {
    fromBase64(key);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** Builds the LAN and WAN gossip settings, including encryption. */
export function buildGossip(context: BuildContext): GossipConfig {
  const { settings, problems } = context;
  const encryptKey = settings.text("encrypt") ?? "";
  const problem = base64Problem(encryptKey);
  if (problem !== undefined) problems.stop(`encrypt has invalid key: ${problem}`);
  return {
    lan: buildPool(context, "lan"),
    wan: buildPool(context, "wan"),
    encryptKey: encryptKey === "" ? undefined : encryptKey,
    verifyIncoming: settings.bool("encrypt_verify_incoming") ?? true,
    verifyOutgoing: settings.bool("encrypt_verify_outgoing") ?? true,
    keyringFile: settings.bool("disable_keyring_file") !== true,
  };
}

/** Builds the join addresses and retry settings. */
export function buildJoin(context: BuildContext): JoinConfig {
  const { settings } = context;
  const addresses = (path: Parameters<typeof settings.strings>[0]): readonly string[] =>
    settings.strings(path).flatMap((text) => {
      // Skip expansion: cloud auto-join secrets may look like templates, and template errors quote their input.
      if (isCloudQuery(text)) return [text];
      const expanded = expandAddress(context, path, text);
      if (expanded === text) return text === "" ? [] : [text];
      return (expanded ?? "").split(/\s+/u).filter((address) => address !== "");
    });
  return {
    retryLan: addresses("retry_join"),
    retryWan: addresses("retry_join_wan"),
    primaryGateways: addresses("primary_gateways"),
    configServers: addresses("auto_config.server_addresses"),
    retryLanIntervalMs: durationMs(context, "retry_interval"),
    retryWanIntervalMs: durationMs(context, "retry_interval_wan"),
    primaryGatewaysIntervalMs: durationMs(context, "primary_gateways_interval"),
    retryLanAttemptsMax: limit(settings.number("retry_max")),
    retryWanAttemptsMax: limit(settings.number("retry_max_wan")),
    rejoinAfterLeave: settings.bool("rejoin_after_leave") ?? false,
    serverRejoinAgeMaxMs: durationMsAtLeast(context, "server_rejoin_age_max", "6h0m0s"),
  };
}
