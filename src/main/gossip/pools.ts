/** Builds the gossip pools of an agent from its configuration: LAN for all, WAN for servers. */
import type { AgentTokens } from "../../agent/access/tokens.ts";
import { join } from "node:path";
import type { Config, GossipPoolConfig } from "../../config/config.ts";
import { lanChecks } from "../../gossip/core/serf/lan-checks.ts";
import type { MemberCheck } from "../../gossip/core/serf/member-checks.ts";
import { serfLanDefaults, serfWanDefaults, type SerfOptions } from "../../gossip/core/serf/options.ts";
import {
  consulLanOptions,
  consulWanOptions,
  fitSwimTuning,
  type SwimOptions,
} from "../../gossip/core/swim/options.ts";
import { wanChecks } from "../../gossip/core/serf/wan-checks.ts";
import { GossipNode } from "../../gossip/node/gossip-node.ts";
import { VerifiedPool } from "../../gossip/node/verified-pool.ts";
import type { Clock } from "../../lib/clock.ts";
import { parseCidr, type IpNetwork } from "../../lib/ip.ts";
import type { Log } from "../../lib/log.ts";
import { labelledMetrics, type Metrics } from "../../lib/metrics.ts";
import type { Net } from "../../lib/net.ts";
import type { Rng } from "../../lib/rng.ts";
import { systemAead, systemNonces } from "../../runtime/aead.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { openKeyringFile, openSnapshotFile } from "../../runtime/data/gossip-files.ts";
import { parseServer, unsyncedTag } from "../../wire/gossip/agent-tags.ts";
import { openKeyring } from "./keyring.ts";
import { lanTags, wanTags } from "./tags.ts";
import type { OwnCertificates } from "../certificates/own-certificates.ts";

export interface PoolDeps {
  readonly config: Config;
  readonly nodeId: string;
  /** The compatible Consul version. */
  readonly version: string;
  /** See `TagFacts`. */
  readonly logTag?: string | undefined;
  /** Starts with `unsyncedTag`. */
  readonly isUnsynced?: boolean;
  readonly net: Net;
  /** Absent in tests, where agents use plaintext. */
  readonly tls?: AgentTls;
  readonly ownCertificates?: OwnCertificates;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly tokens: AgentTokens;
}

/** Opens the LAN pool. Rejects if the address cannot be bound or a file cannot be read. */
export async function openLanPool(deps: PoolDeps): Promise<GossipNode> {
  const { config, nodeId } = deps;
  const { nodeName, datacenter, addresses, gossip } = config;
  const log = config.server ? (deps.logTag ?? "") : undefined;
  return openPool(deps, {
    scope: "lan",
    files: "local",
    name: nodeName,
    bind: addresses.serfLanBind,
    advertise: addresses.serfLanAdvertise,
    tags: { ...lanTags(deps), ...(deps.isUnsynced === true && { [unsyncedTag]: "1" }) },
    check: lanChecks({ nodeName, nodeId, datacenter, segment: "", log }),
    settings: gossip.lan,
    swim: consulLanOptions,
    serf: serfLanDefaults,
  });
}

/** Starts to verify the failures in a server's LAN pool, until disposed. */
export function verifyFailures({ config, clock, log, metrics }: PoolDeps, gossip: GossipNode): VerifiedPool {
  // An interval of 0 turns off only this server's own probes.
  const timeoutMs = fitSwimTuning(config.gossip.lan).probeIntervalMs || consulLanOptions.probeIntervalMs;
  return new VerifiedPool({ gossip, timeoutMs, clock, log: log.named("server"), metrics });
}

/** Opens the WAN pool. Returns `undefined` on clients and if the WAN port is disabled. */
export async function openWanPool(deps: PoolDeps): Promise<GossipNode | undefined> {
  const { nodeName, datacenter, addresses, gossip, server } = deps.config;
  const { serfWanBind: bind, serfWanAdvertise: advertise } = addresses;
  if (!server || bind === undefined || advertise === undefined) return undefined;
  return openPool(deps, {
    scope: "wan",
    files: "remote",
    name: `${nodeName}.${datacenter}`,
    bind,
    advertise,
    tags: wanTags(deps),
    check: wanChecks((member) => parseServer(member) !== undefined),
    settings: gossip.wan,
    swim: consulWanOptions,
    serf: serfWanDefaults,
  });
}

interface PoolPlan {
  readonly scope: "lan" | "wan";
  readonly files: "local" | "remote";
  readonly name: string;
  readonly bind: { readonly host: string; readonly port: number };
  readonly advertise: { readonly host: string; readonly port: number };
  readonly tags: Readonly<Record<string, string>>;
  readonly check: MemberCheck;
  readonly settings: GossipPoolConfig;
  readonly swim: SwimOptions;
  readonly serf: SerfOptions;
}

async function openPool(deps: PoolDeps, plan: PoolPlan): Promise<GossipNode> {
  const { config, log } = deps;
  const role = config.server ? "server" : "client";
  const serfLog = log.named(`${role}.serf.${plan.scope}`);

  const folder = config.dataDir === undefined ? undefined : join(config.dataDir, "serf");
  const path = (suffix: string): string | undefined =>
    folder === undefined ? undefined : join(folder, `${plan.files}.${suffix}`);
  const snapshotPath = config.devMode ? undefined : path("snapshot");
  const keyringPath = config.gossip.keyringFile ? path("keyring") : undefined;

  const { settings } = plan;
  const tuning = fitSwimTuning(settings);
  const keyring = await openKeyring({
    configured: config.gossip.encryptKey,
    path: keyringPath,
    log,
  });

  return GossipNode.start(
    {
      name: plan.name,
      bind: plan.bind,
      advertiseHost: plan.advertise.host,
      advertisePort: plan.advertise.port,
      tags: plan.tags,
      swim: {
        ...plan.swim,
        ...tuning,
      },
      serf: {
        ...plan.serf,
        gossipIntervalMs: tuning.gossipIntervalMs,
        retransmitMult: tuning.retransmitMult,
        ...(settings.reconnectTimeoutMs === undefined
          ? {}
          : { reconnectTimeoutMs: settings.reconnectTimeoutMs }),
      },
      check: plan.check,
      resolveNameConflicts: !config.server,
      keyring,
      verifyIncoming: config.gossip.verifyIncoming,
      verifyOutgoing: config.gossip.verifyOutgoing,
      label: "",
      compression: true,
      allowedNetworks: networks(settings),
      rejoinAfterLeave: config.join.rejoinAfterLeave,
      defersRejoin: plan.scope === "lan" && config.join.retryLan.length > 0,
    },
    {
      net: deps.net,
      clock: deps.clock,
      rng: deps.rng.fork(`gossip-${plan.scope}`),
      nonces: systemNonces,
      aead: systemAead,
      memberlistLog: log.named(`${role}.memberlist.${plan.scope}`),
      serfLog,
      metrics: labelledMetrics(deps.metrics, [{ name: "network", value: plan.scope }]),
      snapshotFile:
        snapshotPath === undefined
          ? undefined
          : openSnapshotFile(snapshotPath, ({ message }) =>
              serfLog.error("serf: Failed to update snapshot", { error: message }),
            ),
      keyringFile: keyringPath === undefined ? undefined : openKeyringFile(keyringPath),
    },
  );
}

function networks({ allowedCidrs }: GossipPoolConfig): readonly IpNetwork[] | undefined {
  if (allowedCidrs.length === 0) return undefined;
  return allowedCidrs.flatMap((text) => parseCidr(text) ?? []);
}
