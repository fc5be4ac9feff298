/**
 * Admission checks for the LAN pool (Consul's LAN merge delegate): same datacenter, same segment, unique node ID.
 * Proconsul also requires that all servers use the same log.
 *
 * A host cloned with its data directory has a duplicate node ID, and the catalog identifies nodes by ID. The first
 * holder keeps the ID, and every member rejects the clone. An agent that restarts under a new name is not a clone: its
 * previous member is gone or has the same address (S12).
 *
 * Consul checks only the joining push/pull, so a clone can enter there through any third agent.
 *
 * Source: protocol reference, gossip-serf section 9. Error messages are Consul's.
 */
import { externalLogTag, type Member } from "../../../ports/members.ts";
import type { KnownMember, MemberCheck } from "./member-checks.ts";

export interface LanIdentity {
  readonly nodeName: string;
  /** Node UUID. */
  readonly nodeId: string;
  readonly datacenter: string;
  readonly segment: string;
  /** A server's `externalLogTag`, or "" for Raft. Absent on a client, which keeps to the servers that it knows. */
  readonly log?: string | undefined;
}

/** First Consul version whose node IDs do not collide among hosts cloned from one image. */
const uniqueIdBuild = [0, 8, 5] as const;
const pruneSizeMin = 1_024;
const cloneAdvice =
  "if one node is a clone of the other, stop its agent, remove the file node-id from its data directory and start it again";

export function lanChecks(self: LanIdentity): MemberCheck {
  /** Name last admitted for each node ID. That member may be gone, or SWIM may never have added it. */
  const admitted = new Map<string, string>();
  /** Size at which IDs of reaped members are dropped. Doubling it keeps the cost per admission constant. */
  let pruneAtSize = pruneSizeMin;
  const logProblem = logChecks(self);

  return (members, known) => {
    if (admitted.size >= pruneAtSize) {
      for (const [id, name] of admitted) if (known(name)?.tags["id"] !== id) admitted.delete(id);
      pruneAtSize = Math.max(pruneSizeMin, 2 * admitted.size);
    }

    const owners = new Map<string, Member>();
    for (const member of members) {
      // As in Consul, skip a member that has left and has an ID.
      if (hasId(member) && member.status === "left") continue;
      const problem =
        (member.status === "failed" ? undefined : idProblem(member, { self, known, owners, admitted })) ??
        identityProblem(member, self);
      if (problem !== undefined) return problem;
    }

    const mixed = logProblem(members, known);
    if (mixed !== undefined) return mixed;

    for (const [id, { name }] of owners) admitted.set(id, name);
    return undefined;
  };
}

/** Keeps out servers of another log, which would answer with other data and elect another leader. */
function logChecks(self: LanIdentity): MemberCheck {
  const serverNames = new Set<string>();
  return (members, known) => {
    const servers = members.filter(isLiveServer);
    const [first] = servers;
    if (first === undefined) return undefined;
    for (const name of serverNames) if (!isLiveServer(known(name))) serverNames.delete(name);
    // A server may restart with another log while no other is alive.
    const witness = [...serverNames].find((name) => !servers.some((one) => one.name === name));
    const expected = self.log ?? logOf((witness === undefined ? undefined : known(witness)) ?? first);
    const other = servers.find((one) => logOf(one) !== expected);
    if (other === undefined) {
      for (const { name } of servers) serverNames.add(name);
      return undefined;
    }
    const [theirs, ours] = [logOf(other), expected].map((log) => (log === "" ? "Raft" : `the log ${log}`));
    return `Member '${other.name}' uses ${theirs}, but the servers of this datacenter use ${ours}: all need the same consensus, etcd.endpoints and etcd.prefix`;
  };
}

function isLiveServer(member: Member | undefined): boolean {
  return member?.tags["role"] === "consul" && member.status !== "left" && member.status !== "failed";
}

function logOf({ tags }: Member): string {
  return tags[externalLogTag] ?? "";
}

interface Ids {
  readonly self: LanIdentity;
  readonly known: KnownMember;
  /** ID holders within the batch being checked. */
  readonly owners: Map<string, Member>;
  readonly admitted: ReadonlyMap<string, string>;
}

function hasId({ tags }: Member): boolean {
  return (tags["id"] ?? "") !== "";
}

function idProblem(member: Member, { self, known, owners, admitted }: Ids): string | undefined {
  const { name, tags } = member;
  const id = tags["id"] ?? "";
  if (id === "") return undefined;
  if (id === self.nodeId && !sameName(name, self.nodeName)) {
    if (isFormerSelf(member, known(self.nodeName))) return undefined;
    return `Member '${name}' has conflicting node ID '${id}' with this agent's ID: ${cloneAdvice}`;
  }
  if (!hasUniqueId(tags["build"] ?? "")) return undefined;
  const other = owners.get(id) ?? livingOwner(id, admitted, known);
  if (other !== undefined && !sameName(name, other.name) && !isFormerSelf(other, member)) {
    return `Member '${name}' has conflicting node ID '${id}' with member '${other.name}': ${cloneAdvice}`;
  }
  owners.set(id, member);
  return undefined;
}

/** Returns the alive or leaving member known to hold `id`. */
function livingOwner(
  id: string,
  admitted: ReadonlyMap<string, string>,
  known: KnownMember,
): Member | undefined {
  const name = admitted.get(id);
  const owner = name === undefined ? undefined : known(name);
  const isHere = owner?.status === "alive" || owner?.status === "leaving";
  return isHere && owner.tags["id"] === id ? owner : undefined;
}

/** Reports whether both members have the same address. Only the newer of two such agents can be running. */
function isFormerSelf(member: Member, present: Member | undefined): boolean {
  return member.address === present?.address && member.port === present.port;
}

function sameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

function identityProblem({ name, tags }: Member, { datacenter, segment }: LanIdentity): string | undefined {
  const { role, dc = "", segment: memberSegment = "", ap: partition = "" } = tags;
  const isAgent = role === "node" || role === "consul";
  if (isAgent && dc !== datacenter) return `Member '${name}' part of wrong datacenter '${dc}'`;
  if (partition !== "") {
    return `Member '${name}' part of partition '${partition}'; Partitions are a Consul Enterprise feature`;
  }
  if (memberSegment !== segment) {
    return `Member '${name}' part of wrong segment '${memberSegment}' (expected '${segment}')`;
  }
  return undefined;
}

function hasUniqueId(build: string): boolean {
  const parts = /(\d+)\.(\d+)\.(\d+)/.exec(build)?.slice(1).map(Number);
  if (parts === undefined) return false;
  for (const [at, least] of uniqueIdBuild.entries()) {
    const part = parts[at] ?? 0;
    if (part !== least) return part > least;
  }
  return true;
}
