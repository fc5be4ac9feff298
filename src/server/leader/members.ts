/**
 * Decides the catalog and Raft changes for a gossip member that joins, fails or leaves.
 *
 * These are pure functions; the reconciler executes the result. Source: Consul's leader.go; protocol reference,
 * gossip-serf section 9.
 */
import { isSameValue } from "../../lib/collections/same-value.ts";
import type { Member, MemberStatus } from "../../ports/members.ts";
import { hostPort } from "../../lib/net.ts";
import { agentVersionKey, consulService, gossipCheckId } from "../../domain/well-known-names.ts";
import { parseServer, unsyncedTag, type ServerInfo } from "../../wire/gossip/agent-tags.ts";
import { DeregisterRequest, HealthCheck, Node, RegisterRequest } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import type { RemovalCause } from "../../domain/removal-causes.ts";

const gossipCheckName = "Serf Health Status";
const aliveOutput = "Agent alive and reachable";
const failedOutput = "Agent not live or unreachable";

/** The inputs for reconciling one member. */
export interface MemberFacts {
  readonly member: Member;
  /** The member's status, or `reaped` once gossip has removed it. */
  readonly status: MemberStatus | "reaped";
  readonly datacenter: string;
  /** Name of the leader itself. */
  readonly ownName: string;
  /** Names of all servers in bootstrap mode. */
  readonly bootstrapServers: readonly string[];
  /** Another alive member has the same ID: the server was renamed. */
  readonly isIdAliveOnOtherNode: boolean;
  /** A running member has this name in another case, so the catalog's node is that member's. */
  readonly isNameAliveInOtherCase: boolean;
  /** The catalog's entries about the member; `undefined` where it has none. */
  readonly node: Node | undefined;
  readonly serverService: NodeService | undefined;
  readonly gossipCheck: HealthCheck | undefined;
  /** Extra fields for the leader's own node, so that it is complete before its first anti-entropy sync. */
  readonly ownNode?: Pick<RegisterRequest, "TaggedAddresses" | "NodeMeta">;
}

/** One reconciliation action. A failure skips the following ones. */
export type MemberAction =
  | { readonly kind: "joinServer"; readonly id: string; readonly address: string }
  | { readonly kind: "removeServer"; readonly id: string }
  /** A check-and-set on the node's `ModifyIndex`. */
  | { readonly kind: "updateNode"; readonly node: Node }
  /** Creates a missing node, but never changes an existing one. */
  | { readonly kind: "register"; readonly request: RegisterRequest; readonly because: string }
  | {
      readonly kind: "deregister";
      readonly request: DeregisterRequest;
      readonly because: string;
      readonly cause: RemovalCause;
    }
  /** Erases a reaped node's check outputs from the health history, unless the name is registered again. */
  | { readonly kind: "eraseOutputs" }
  /** Only logs a message. */
  | { readonly kind: "report"; readonly level: "debug" | "warn" | "error"; readonly text: string };

/** Returns the actions for a member, in order. */
export function memberActions(facts: MemberFacts): readonly MemberAction[] {
  if (!isOurs(facts)) return [{ kind: "report", level: "warn", text: "skipping reconcile of node" }];
  switch (facts.status) {
    case "alive":
      return aliveActions(facts);
    case "failed":
      return failedActions(facts);
    case "left":
    case "reaped":
      return goneActions(facts, facts.status);
    // Transitional; a later event follows.
    case "leaving":
    case "none":
      return [];
    default:
      return facts.status satisfies never;
  }
}

/** A node with a `serfHealth` check that is unknown to gossip. Never the leader itself. */
export interface UnknownNode {
  readonly node: Node;
  readonly gossipCheck: HealthCheck;
  readonly datacenter: string;
  /** Wall clock time. */
  readonly nowMs: number;
  /** Time until gossip reaps a failed member. */
  readonly rememberMs: number;
}

/**
 * Returns the actions for a node unknown to gossip, such as one still down after a full outage. It is treated as
 * failed: marked critical, then deregistered after the reap timeout. Consul servers record no failure time; the timeout
 * then counts as elapsed.
 */
export function unknownNodeActions(facts: UnknownNode): readonly MemberAction[] {
  const { node, gossipCheck: known, datacenter, nowMs, rememberMs } = facts;
  if (known.Status !== "critical") {
    return [failure(node, { datacenter, because: "member unknown to gossip, marking health critical" })];
  }
  if (nowMs - known.LastTransition < rememberMs) return [];
  const request = DeregisterRequest.make({ Datacenter: datacenter, Node: node.Node });
  return [{ kind: "deregister", request, because: "reaped", cause: "reaped" }];
}

function isOurs({ member, datacenter }: MemberFacts): boolean {
  if (member.tags["role"] === "node") return member.tags["dc"] === datacenter;
  const server = parseServer(member);
  return server !== undefined && server.segment === "" && server.datacenter === datacenter;
}

function aliveActions(facts: MemberFacts): MemberAction[] {
  const server = parseServer(facts.member);
  const service = server === undefined ? undefined : serverService(facts.member, server);
  const actions = server === undefined ? clientActions(facts) : joinActions(facts, server);
  if (isRegistered(facts, service) || awaitsSync(facts)) return actions;
  return [...actions, ...takeoverActions(facts), ...nodeActions(facts), registration(facts, service)];
}

/** A failed node stays failed until its restarted agent has replaced the check results from before. */
function awaitsSync({ member, node, gossipCheck: known }: MemberFacts): boolean {
  const isFailed = node !== undefined && known?.Status === "critical" && !isReplaced(member, node);
  return isFailed && member.tags[unsyncedTag] !== undefined;
}

/** Removes the `consul` service of a server that became a client. A user's service of that name has other metadata. */
function clientActions({ member, serverService: former, datacenter }: MemberFacts): MemberAction[] {
  if (former?.Meta?.["raft_version"] === undefined) return [];
  const request = DeregisterRequest.make({
    Datacenter: datacenter,
    Node: member.name,
    ServiceID: consulService,
  });
  const because = "member is now a client, deregistering its consul service";
  return [{ kind: "deregister", request, because, cause: "demoted" }];
}

/**
 * Frees a name held by a replaced or restored node. Member names are unique, so the old node is gone, but the state
 * store reassigns a name only if its node is critical.
 */
function takeoverActions({ member, node, gossipCheck: known, datacenter }: MemberFacts): MemberAction[] {
  if (node === undefined || !isReplaced(member, node)) return [];
  if (known === undefined || known.Status === "critical") return [];
  return [
    failure(node, {
      datacenter,
      because: "another node has taken this name, marking the previous one critical",
    }),
  ];
}

function isReplaced({ tags }: Member, node: Node): boolean {
  const { id = "" } = tags;
  return id !== "" && node.ID !== "" && id.toLowerCase() !== node.ID.toLowerCase();
}

function joinActions({ member, bootstrapServers }: MemberFacts, server: ServerInfo): MemberAction[] {
  const other = server.bootstrap ? bootstrapServers.find((name) => !sameName(name, member.name)) : undefined;
  if (other !== undefined) {
    // Log scanners match the second sentence too.
    const text =
      "Two nodes are in bootstrap mode. Only one node should be in bootstrap mode, not adding Raft peer. " +
      `node_to_add=${member.name} other=${other}`;
    return [{ kind: "report", level: "error", text }];
  }
  // Servers without an ID predate Raft protocol 3 and cannot join.
  return server.id === "" ? [] : [{ kind: "joinServer", id: server.id, address: hostPort(server.rpc) }];
}

/** Builds a server's `consul` service. */
function serverService(member: Member, server: ServerInfo): NodeService {
  const { tags } = member;
  const meta: Record<string, string> = {
    non_voter: String(tags["nonvoter"] === "1"),
    read_replica: String(tags["read_replica"] === "1"),
    raft_version: String(server.raftVersion),
    serf_protocol_current: String(member.protocolCur),
    serf_protocol_min: String(member.protocolMin),
    serf_protocol_max: String(member.protocolMax),
    version: server.build,
  };
  for (const name of ["grpc_port", "grpc_tls_port"]) {
    const port = Number(tags[name] ?? "");
    if (port > 0) meta[name] = String(port);
  }
  return NodeService.make({
    ID: consulService,
    Service: consulService,
    Port: server.rpc.port,
    Weights: { Passing: 1, Warning: 1 },
    Meta: meta,
  });
}

function isRegistered(
  { member, node, serverService: known, gossipCheck }: MemberFacts,
  service: NodeService | undefined,
): boolean {
  if (node === undefined || isOutdated(member, node)) return false;
  if (service !== undefined && (known?.Port !== service.Port || !isSameValue(known.Meta, service.Meta))) {
    return false;
  }
  return gossipCheck?.Status === "passing";
}

function isOutdated(member: Member, node: Node): boolean {
  const gainsId = node.ID === "" && (member.tags["id"] ?? "") !== "";
  return node.Address !== member.address || gainsId || isReplaced(member, node);
}

/** Returns the fields that a node has until its agent's first sync. */
function initialFields({ member, ownNode }: MemberFacts): NonNullable<MemberFacts["ownNode"]> {
  const build = /\d+\.\d+\.\d+/.exec(member.tags["build"] ?? "")?.[0] ?? "";
  return ownNode ?? { TaggedAddresses: null, NodeMeta: { [agentVersionKey]: build } };
}

/** Updates the ID and the address. The other fields belong to the agent, whose own write may already be in the log. */
function nodeActions(facts: MemberFacts): MemberAction[] {
  const { member, node, datacenter: Datacenter } = facts;
  if (node === undefined || !isOutdated(member, node)) return [];
  const { TaggedAddresses, NodeMeta: Meta } = initialFields(facts);
  // Do not carry over data from a replaced node of the same name.
  const base = isReplaced(member, node)
    ? Node.make({ TaggedAddresses, Meta, ModifyIndex: node.ModifyIndex })
    : node;
  const identity = { Datacenter, Node: member.name, ID: member.tags["id"] ?? "", Address: member.address };
  return [{ kind: "updateNode", node: { ...base, ...identity } }];
}

function registration(facts: MemberFacts, service: NodeService | undefined): MemberAction {
  const { member, datacenter } = facts;
  const request = RegisterRequest.make({
    Datacenter: datacenter,
    Node: member.name,
    ID: member.tags["id"] ?? "",
    Address: member.address,
    Service: service ?? null,
    Check: gossipCheck(member.name, "passing"),
    ...initialFields(facts),
    SkipNodeUpdate: true,
  });
  return { kind: "register", request, because: "member joined, marking health alive" };
}

/** Tests whether a check is one that a leader writes for a member. */
export function isGossipCheck({ CheckID, Output }: HealthCheck): boolean {
  return CheckID === gossipCheckId && (Output === aliveOutput || Output === failedOutput);
}

function gossipCheck(name: string, status: "passing" | "critical"): HealthCheck {
  return HealthCheck.make({
    Node: name,
    CheckID: gossipCheckId,
    Name: gossipCheckName,
    Status: status,
    Output: status === "passing" ? aliveOutput : failedOutput,
  });
}

/**
 * Returns the node of a member that is not running, unless another has taken over its name. A node with neither the
 * member's ID nor a `serfHealth` check is an external one.
 */
function formerNode(facts: MemberFacts): Node | undefined {
  const { member, node, gossipCheck: known, isNameAliveInOtherCase } = facts;
  if (node === undefined || isNameAliveInOtherCase) return undefined;
  const hasMemberId = node.ID !== "" && node.ID.toLowerCase() === member.tags["id"]?.toLowerCase();
  return hasMemberId || known !== undefined ? node : undefined;
}

function failedActions(facts: MemberFacts): MemberAction[] {
  const { gossipCheck: known, datacenter } = facts;
  const node = formerNode(facts);
  if (node === undefined) {
    const text = "ignoring failed event for member because it does not exist in the catalog";
    // Debug level: this recurs every minute until the reap, for example for a renamed agent's old name.
    return [{ kind: "report", level: "debug", text }];
  }
  if (known?.Status === "critical") return [];
  return [failure(node, { datacenter, because: "member failed, marking health critical" })];
}

/** Marks a node's health critical without changing the node. */
function failure(
  { Node: name, ID, Address }: Node,
  { datacenter, because }: { readonly datacenter: string; readonly because: string },
): MemberAction {
  const request = RegisterRequest.make({
    Datacenter: datacenter,
    Node: name,
    ID,
    Address,
    Check: gossipCheck(name, "critical"),
    SkipNodeUpdate: true,
  });
  return { kind: "register", request, because };
}

function goneActions(facts: MemberFacts, because: "left" | "reaped"): MemberAction[] {
  const { member, ownName, datacenter, isIdAliveOnOtherNode, isNameAliveInOtherCase } = facts;
  // Only a leaving leader sees this; the next leader removes it.
  if (sameName(member.name, ownName) && !isNameAliveInOtherCase) {
    return [{ kind: "report", level: "warn", text: "deregistering self should be done by follower" }];
  }
  const id = parseServer(member)?.id ?? "";
  const removal: MemberAction[] = id === "" || isIdAliveOnOtherNode ? [] : [{ kind: "removeServer", id }];
  if (formerNode(facts) === undefined) return removal;
  const request = DeregisterRequest.make({ Datacenter: datacenter, Node: member.name });
  return [...removal, { kind: "deregister", request, because, cause: because }];
}

/** Compares node names case-insensitively. */
export function sameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}
