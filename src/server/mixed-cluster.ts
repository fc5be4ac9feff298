/**
 * Keeps data out of the log that another server of the datacenter does not understand. Such a server drops unknown
 * fields silently, so its state would differ, and an inverted match or a templated policy would change its meaning.
 */
import * as codes from "../domain/errors/codes.ts";
import type { Proposer } from "../fsm/propose.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { Member } from "../ports/members.ts";
import {
  featureLevelOf,
  featureLevels,
  findNonProconsulServer,
  ownFeatureLevel,
} from "../wire/gossip/agent-tags.ts";
import { additionText, requiredLevel } from "../wire/rpc/additions.ts";
import { RpcError } from "../wire/rpc/method.ts";
import type { ServerContext, RootContext } from "./context.ts";
import { replicatedAdditions, storedAdditions, type StoredAddition } from "./stored-additions.ts";
import type { Scope } from "../state/store/scope.ts";

type Cluster = Pick<ServerContext, "settings"> & { readonly pool: Pick<ServerContext["pool"], "members"> };
type StoringCluster = Cluster & Pick<RootContext, "store">;

/** Returns the name of a server below a feature level, if any. The default is `featureLevels.addedFields`. */
export function findOlderServer(
  { pool, settings }: Cluster,
  level: number = featureLevels.addedFields,
): string | undefined {
  return findNonProconsulServer(pool.members(), settings.datacenter, level);
}

/** Throws `RpcError` if a server is below the feature level, as in `findOlderServer`. `subject` begins the message. */
export function requireProconsulServers(cluster: Cluster, subject: string, level?: number): void {
  const server = findOlderServer(cluster, level);
  if (server === undefined) return;
  throw new RpcError(
    `${subject} ${codes.olderServer.text}: ${server} does not. Replace that server, or force-leave it if it is gone`,
  );
}

const shownMax = 5;

/** Lists the first few stored additions that a server of `serverLevel` would drop; "" if there are none. */
function listAdditions(additions: Iterable<StoredAddition>, serverLevel: number): string {
  const shown: string[] = [];
  for (const { clause, level } of additions) {
    if (level <= serverLevel) continue;
    if (shown.length === shownMax) return `${shown.join(", ")}, and more`;
    shown.push(clause);
  }
  return shown.join(", ");
}

/** Explains why `member` cannot be a Raft peer, if it is an older server that cannot hold the state of `scope`. */
export function olderPeerProblem(scope: Scope, member: Member, datacenter: string): string | undefined {
  if (findNonProconsulServer([member], datacenter, ownFeatureLevel) === undefined) return undefined;
  const additions = listAdditions(replicatedAdditions(scope), featureLevelOf(member));
  if (additions === "") return undefined;
  return `${member.name} is not added as a Raft peer, because it does not run a current Proconsul and would lose stored data: ${additions}. Remove these to let it join; "proconsul operator rollback check" says how`;
}

/** Throws `RpcError` if an older server could not hold the state of a snapshot. */
export function refuseSnapshotAdditions(restored: Scope, { pool, settings }: Cluster): void {
  for (const member of pool.members()) {
    if (findNonProconsulServer([member], settings.datacenter, ownFeatureLevel) === undefined) continue;
    const additions = listAdditions(storedAdditions(restored), featureLevelOf(member));
    if (additions !== "")
      throw new RpcError(
        `This snapshot ${codes.olderServer.text}: ${member.name} does not, and ${additions}`,
      );
  }
}

/**
 * Throws `RpcError` if a Raft peer is unknown to gossip, as after a restart while that peer is down. Once additions are
 * stored, all peers are known to have their level, since no older one is added.
 */
function requireKnownPeers(
  consensus: Consensus,
  { pool, store }: StoringCluster,
  { subject, level }: { readonly subject: string; readonly level: number },
): void {
  const known = new Set(pool.members().map(({ tags }) => tags["id"]));
  const peer = consensus.status().servers.find(({ id }) => !known.has(id));
  if (peer === undefined || listAdditions(replicatedAdditions(store), level - 1) !== "") return;
  throw new RpcError(
    `${subject} ${codes.olderServer.text}: the version of the Raft peer ${peer.address} is not known. Start that server, or remove the peer if it is gone`,
  );
}

/** Wraps the consensus so that `propose` rejects commands with a field or value that a server would drop. */
export function withFieldGate(consensus: Consensus, cluster: StoringCluster): Consensus & Proposer {
  return {
    ...delegateConsensus(consensus),
    admitField: (field) => {
      const subject = `The ${additionText(field)}`;
      const level = requiredLevel(field);
      requireProconsulServers(cluster, subject, level);
      requireKnownPeers(consensus, cluster, { subject, level });
    },
  };
}

/** Returns a plain object with the same methods, of which a wrapper replaces some. */
export function delegateConsensus(consensus: Consensus & Proposer): Consensus & Proposer {
  return {
    admitField: (field) => consensus.admitField?.(field),
    status: () => consensus.status(),
    propose: (command, decoded) => consensus.propose(command, decoded),
    barrier: () => consensus.barrier(),
    verifyLeader: () => consensus.verifyLeader(),
    onLeadership: (listener) => consensus.onLeadership(listener),
    addServer: (server) => consensus.addServer(server),
    removeServer: (id) => consensus.removeServer(id),
    demoteServer: (id) => consensus.demoteServer(id),
    transferLeadership: (id) => consensus.transferLeadership(id),
    snapshot: (pack) => consensus.snapshot(pack),
    compactLog: async (throughIndex) => consensus.compactLog?.(throughIndex),
    restore: (state, lastIndex) => consensus.restore(state, lastIndex),
    close: () => consensus.close(),
  };
}
