/** This agent's gossip tags. Source: protocol reference, gossip-serf section 9. */
import type { Config } from "../../config/config.ts";
import { tryParseGoDurationMs } from "../../lib/go/duration.ts";
import { externalLogTag } from "../../ports/members.ts";
import { buildInfo } from "../../runtime/build-info.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { ownFeatureLevel } from "../../wire/gossip/features.ts";

export interface TagFacts {
  readonly config: Config;
  readonly nodeId: string;
  /** The compatible Consul version, `major.minor.patch`. */
  readonly version: string;
  /** Value of `externalLogTag`; absent for Raft. */
  readonly logTag?: string | undefined;
}

/** Range of supported Consul protocol versions. */
const protocolTags = { vsn_max: "3", vsn_min: "2" } as const;

/** Tags in the LAN pool, by role. */
export function lanTags({ config, nodeId, version, logTag }: TagFacts): Readonly<Record<string, string>> {
  const common = {
    build: `${version}:`,
    dc: config.datacenter,
    [proconsulFeatureTag]: String(ownFeatureLevel),
    id: nodeId,
    // The `build` tag has the compatible Consul version, on which other agents gate features.
    proconsul: buildInfo().version,
    segment: "",
    vsn: String(config.rpcProtocol),
    ...protocolTags,
  };

  if (!config.server) {
    const reconnectTimeout = config.settings.text("advertise_reconnect_timeout") ?? "0s";
    return {
      role: "node",
      ...common,
      ...(tryParseGoDurationMs(reconnectTimeout) === 0 ? {} : { rc_tm: reconnectTimeout }),
    };
  }

  const { ports } = config;
  return {
    ...serverTags({ config, nodeId, version }),
    ...common,
    ...(logTag === undefined ? {} : { [externalLogTag]: logTag }),
    ...(ports.serfWan === undefined ? {} : { wan_join_port: String(ports.serfWan) }),
  };
}

/** Tags of a server in the WAN pool. */
export function wanTags(facts: TagFacts): Readonly<Record<string, string>> {
  const { wan_join_port: lanOnly, ...tags } = lanTags(facts);
  void lanOnly;
  return tags;
}

function serverTags({ config }: TagFacts): Readonly<Record<string, string>> {
  const { ports, bootstrap, bootstrapExpect } = config;
  const { caFile, caPath } = config.tls.internalRpc;
  return {
    role: "consul",
    acls: config.acl.enabled ? "1" : "0",
    ft_fs: "1",
    ft_si: "1",
    port: String(ports.server),
    ...(ports.grpc === undefined ? {} : { grpc_port: String(ports.grpc) }),
    ...(ports.grpcTls === undefined ? {} : { grpc_tls_port: String(ports.grpcTls) }),
    raft_vsn: String(config.raft.protocol),
    // Makes other agents use TLS for RPC where it is optional.
    ...(caFile === undefined && caPath === undefined ? {} : { use_tls: "1" }),
    ...(bootstrap ? { bootstrap: "1" } : {}),
    ...(bootstrapExpect > 1 ? { expect: String(bootstrapExpect) } : {}),
    ...(config.settings.bool("read_replica") === true ? { nonvoter: "1", read_replica: "1" } : {}),
  };
}
