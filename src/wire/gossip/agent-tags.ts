/** Parses the Serf tags that agents advertise. Source: protocol reference, gossip-serf section 9. */
import { externalLogTag, type Member } from "../../ports/members.ts";
import { hostPort, type NetAddress } from "../../lib/net.ts";
import { features } from "./features.ts";

/** Marks a Proconsul agent. Consul treats `ft_` tags that it does not know as unknown features. */
export const proconsulFeatureTag = "ft_proconsul";

/** Marks an agent with checks from its start until its first sync. The catalog may have their old results meanwhile. */
export const unsyncedTag = "unsynced";

/** Marks an agent while the servers refuse the token of one of its services or checks. */
export const syncDeniedTag = "sync_denied";
/** Set while the servers do not know the agent token. */
export const tokenUnknownTag = "token_unknown";

/** Returns the feature level that a member advertises; 0 for Consul. */
export function featureLevelOf({ tags }: Pick<Member, "tags">): number {
  return Number(tags[proconsulFeatureTag]) || 0;
}

export function isServer(member: Member): boolean {
  return parseServer(member) !== undefined;
}

/** Returns the gossip addresses of the servers among `members`, as `retry_join` takes them. */
export function joinAddresses(members: readonly Member[]): readonly string[] {
  return members.filter(isServer).map(({ address, port }) => hostPort({ host: address, port }));
}

/** Server metadata parsed from a member's tags. */
export interface ServerInfo {
  readonly name: string;
  /** Node UUID; empty from very old servers. */
  readonly id: string;
  readonly datacenter: string;
  readonly segment: string;
  /** Address of its RPC listener. */
  readonly rpc: NetAddress;
  /** Started in bootstrap mode. */
  readonly bootstrap: boolean;
  /** `bootstrap_expect` when above 1, else 0. */
  readonly expect: number;
  readonly nonVoter: boolean;
  readonly raftVersion: number;
  /** `major.minor.patch`. */
  readonly build: string;
  readonly featureLevel: number;
  readonly useTls: boolean;
  readonly wanJoinPort: number | undefined;
}

/** Returns `undefined` if the member's tags are not those of a server. */
export function parseServer({ name, address, tags }: Member): ServerInfo | undefined {
  if (tags["role"] !== "consul") return undefined;
  const port = integer(tags["port"]);
  const build = /\d+\.\d+\.\d+/.exec(tags["build"] ?? "")?.[0];
  if (port === undefined || integer(tags["vsn"]) === undefined || build === undefined) return undefined;

  const expect = integer(tags["expect"] ?? "0");
  const raftVersion = integer(tags["raft_vsn"] ?? "0");
  const wanJoinPort = integer(tags["wan_join_port"] ?? "0");
  if (expect === undefined || raftVersion === undefined || wanJoinPort === undefined) return undefined;

  return {
    name,
    id: tags["id"] ?? "",
    datacenter: tags["dc"] ?? "",
    segment: tags["segment"] ?? "",
    rpc: { host: address, port },
    bootstrap: tags["bootstrap"] !== undefined,
    expect,
    nonVoter: tags["nonvoter"] !== undefined || tags["read_replica"] !== undefined,
    raftVersion,
    build,
    featureLevel: featureLevelOf({ tags }),
    useTls: tags["use_tls"] !== undefined,
    wanJoinPort: wanJoinPort === 0 ? undefined : wanJoinPort,
  };
}

/** Tests whether a server can report a cluster ID. A log in etcd has none. */
export function supportsClusterId(member: Member): boolean {
  return featureLevelOf(member) >= features.clusterId.level && !(externalLogTag in member.tags);
}

function integer(text: string | undefined): number | undefined {
  return text !== undefined && /^[+-]?\d+$/.test(text) ? Number(text) : undefined;
}
