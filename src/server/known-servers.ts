/** The servers in the LAN pool, as used by autopilot and the operator endpoints. */
import type { Member, MemberPool, MemberStatus } from "../ports/members.ts";
import { hostPort } from "../lib/net.ts";
import { parseServer, type ServerInfo, featureLevelOf } from "../wire/gossip/agent-tags.ts";
import type { KnownServer, NodeStatus } from "./leader/autopilot/autopilot-core.ts";
import { getNodeById } from "../state/catalog/tables.ts";
import type { Scope } from "../state/store/scope.ts";
import { features } from "../wire/gossip/features.ts";

/** A server member with its parsed tags. */
export interface ServerMember {
  readonly member: Member;
  readonly info: ServerInfo;
  /** host:port of its RPC listener. */
  readonly address: string;
}

/** Every server of the pool, whatever its status. */
export function serverMembers(pool: Pick<MemberPool, "members">): ServerMember[] {
  return pool.members().flatMap((member) => {
    const info = parseServer(member);
    return info === undefined ? [] : [{ member, info, address: hostPort(info.rpc) }];
  });
}

/** Returns the server with this Raft ID. A renamed server has one ID under two names, and the alive member wins. */
export function serverById(
  pool: Pick<MemberPool, "members" | "servers">,
  id: string,
): ServerMember | undefined {
  const matching = (pool.servers?.() ?? pool.members()).filter(({ tags }) => tags["id"] === id);
  const found = serverMembers({ members: () => matching });
  return found.find(({ member }) => nodeStatusOf(member.status) === "alive") ?? found[0];
}

/** Returns the address lookup for Raft requests. It parses a server's tags again only after the members change. */
export function addressResolver(
  pool: Pick<MemberPool, "members" | "servers">,
): (id: string) => string | undefined {
  const addresses = new Map<string, string | undefined>();
  let resolved: readonly Member[] | undefined;
  return (id) => {
    const members = pool.servers?.() ?? pool.members();
    if (members !== resolved) addresses.clear();
    resolved = members;
    if (!addresses.has(id)) addresses.set(id, serverById(pool, id)?.address);
    return addresses.get(id);
  };
}

/** Reports whether gossip shows the server with this Raft ID as Consul. An unknown server is not. */
export function runsConsul(pool: Pick<MemberPool, "members">, id: string): boolean {
  const server = serverById(pool, id);
  return server !== undefined && featureLevelOf(server.member) === 0;
}

/** Converts a server member for autopilot. */
export function toKnownServer(scope: Scope, { member, info, address }: ServerMember): KnownServer {
  return {
    id: info.id,
    name: member.name,
    address,
    nodeStatus: nodeStatusOf(member.status),
    version: info.build,
    meta: (info.id === "" ? undefined : getNodeById(scope, info.id))?.Meta ?? null,
    raftVersion: info.raftVersion,
    isReadReplica: info.nonVoter,
    keepsRoles: member.status === "left" || featureLevelOf(member) >= features.operations.level,
  };
}

const nodeStatuses: Readonly<Record<MemberStatus, NodeStatus>> = {
  none: "unknown",
  alive: "alive",
  // Still alive, so that it is not removed while it is busy leaving.
  leaving: "alive",
  left: "left",
  failed: "failed",
};

/** Maps a gossip status to autopilot's node status. */
export function nodeStatusOf(status: MemberStatus): NodeStatus {
  return nodeStatuses[status];
}
