/**
 * Keeps data out of the log that another server of the datacenter does not understand. Such a server drops unknown
 * fields silently, so its state would differ, and an inverted match or a templated policy would change its meaning.
 */
import { forEachSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import {
  type ClusterLevel,
  clusterLevel,
  listAdditions,
  type ServerPool,
} from "../wire/gossip/cluster-level.ts";
import { appliedFeatures } from "../state/cluster/log-use.ts";
import * as codes from "../domain/errors/codes.ts";
import type { Proposer } from "../fsm/propose.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { Feature } from "../wire/gossip/agent-tags.ts";
import { RpcError } from "../wire/rpc/method.ts";
import type { ServerContext, RootContext } from "./context.ts";
import { olderConsulError } from "./older-consul.ts";
import { replicatedAdditions, scanAdditions, type StoredAddition } from "./stored-additions.ts";
import type { Scope } from "../state/store/scope.ts";

type Cluster = Pick<ServerContext, "settings"> & { readonly pool: ServerPool };
type StoringCluster = Cluster & Pick<RootContext, "store">;

/** Counts only Raft peers: a stray gossip member must not discard a history. */
export function peerLevel(server: Cluster & Pick<ServerContext, "consensus">): ClusterLevel {
  return clusterLevel(server, ({ tags }) =>
    server.consensus.status().servers.some(({ id }) => id === tags["id"]),
  );
}

/** Throws `RpcError` if an older server could not hold the state of a snapshot. */
export function* refuseSnapshotAdditions(restored: Scope, cluster: Cluster): SlicedWork<void> {
  const additions: StoredAddition[] = [];
  yield* forEachSliced(scanAdditions(restored), (addition) => additions.push(addition));
  const loss = clusterLevel(cluster).findLoss("restore", () => additions);
  if (loss !== undefined) throw new RpcError(loss);
}

/**
 * Throws `RpcError` if a Raft peer is unknown to gossip, as after a restart while that peer is down. Once additions are
 * stored, all peers are known to have their level, since no older one is added.
 */
function requireKnownPeers(
  consensus: Consensus,
  { pool, store }: StoringCluster,
  { subject, level }: Feature,
): void {
  const known = new Set(pool.members().map(({ tags }) => tags["id"]));
  const peer = consensus.status().servers.find(({ id }) => !known.has(id));
  if (peer === undefined || listAdditions(replicatedAdditions(store), level - 1) !== "") return;
  throw new RpcError(
    `${subject} ${codes.olderServer.text}: the version of the Raft peer ${peer.address} is not known. Start that server, or remove the peer if it is gone`,
  );
}

/** Wraps the consensus so that `propose` rejects a command, field or value that a server lacks. */
export function withFeatureGate(consensus: Consensus, cluster: StoringCluster): Consensus & Proposer {
  return {
    ...delegateConsensus(consensus),
    propose: (command, decoded) => {
      const error = olderConsulError(cluster, command);
      return error === undefined ? consensus.propose(command, decoded) : Promise.reject(error);
    },
    admit: (feature) => {
      if (feature.loggedAs !== undefined && appliedFeatures.read(cluster.store).has(feature.loggedAs)) return;
      clusterLevel(cluster).require(feature);
      requireKnownPeers(consensus, cluster, feature);
    },
  };
}

/** Returns a plain object with the same methods, of which a wrapper replaces some. */
export function delegateConsensus(consensus: Consensus & Proposer): Consensus & Proposer {
  return {
    admit: (feature) => consensus.admit?.(feature),
    status: () => consensus.status(),
    propose: (command, decoded) => consensus.propose(command, decoded),
    lacksRoom: (bytes) => consensus.lacksRoom?.(bytes) === true,
    isReserveSpent: () => consensus.isReserveSpent?.() === true,
    barrier: () => consensus.barrier(),
    verifyLeader: () => consensus.verifyLeader(),
    onLeadership: (listener) => consensus.onLeadership(listener),
    addServer: (server) => consensus.addServer(server),
    removeServer: (id) => consensus.removeServer(id),
    demoteServer: (id) => consensus.demoteServer(id),
    transferLeadership: (id) => consensus.transferLeadership(id),
    snapshot: (pack) => consensus.snapshot(pack),
    compactLog: async (throughIndex) => consensus.compactLog?.(throughIndex),
    restore: (state, lastIndex, check) => consensus.restore(state, lastIndex, check),
    close: () => consensus.close(),
  };
}
