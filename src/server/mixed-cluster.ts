/**
 * Keeps data out of the log that another server of the datacenter does not understand. Such a server drops unknown
 * fields silently, so its state would differ, and an inverted match or a templated policy would change its meaning.
 */
import { forEachSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { type ServerPool, VersionGate } from "../wire/gossip/version-gate.ts";
import { appliedFeatures } from "../state/cluster/log-use.ts";
import type { GatedConsensus } from "../fsm/propose.ts";
import type { Consensus } from "../ports/consensus.ts";
import { RpcError } from "../wire/rpc/method.ts";
import type { ServerContext, RootContext } from "./context.ts";
import { olderConsulError } from "./older-consul.ts";
import { replicatedAdditions, scanAdditions, type StoredAddition } from "./stored-additions.ts";
import type { Scope } from "../state/store/scope.ts";

type Cluster = Pick<ServerContext, "settings"> & { readonly pool: ServerPool };
type StoringCluster = Cluster & Pick<RootContext, "store">;

/** Throws `RpcError` if an older server could not hold the state of a snapshot. */
export function* refuseSnapshotAdditions(restored: Scope, cluster: Cluster): SlicedWork<void> {
  const additions: StoredAddition[] = [];
  yield* forEachSliced(scanAdditions(restored), (addition) => additions.push(addition));
  const loss = new VersionGate(cluster.pool, cluster.settings.datacenter).findLoss(
    "restore",
    () => additions,
  );
  if (loss !== undefined) throw new RpcError(loss);
}

/** Wraps the consensus so that `propose` rejects a command, field or value that a server lacks. */
export function withFeatureGate(consensus: Consensus, cluster: StoringCluster): GatedConsensus {
  const { pool, settings, store } = cluster;
  const gate = new VersionGate(pool, settings.datacenter, {
    peers: () => consensus.status().servers,
    hasApplied: (marker) => appliedFeatures.read(store).has(marker),
    needsLevel: (level) => {
      for (const addition of replicatedAdditions(store)) if (addition.level >= level) return true;
      return false;
    },
  });
  return {
    ...delegateConsensus(consensus),
    gate,
    propose: (command, decoded) => {
      const error = olderConsulError(cluster, command);
      return error === undefined ? consensus.propose(command, decoded) : Promise.reject(error);
    },
  };
}

/** Returns a plain object with the same methods, of which a wrapper replaces some. */
export function delegateConsensus(consensus: Consensus): Consensus {
  return {
    status: () => consensus.status(),
    isDiverged: () => consensus.isDiverged?.() === true,
    propose: (command, decoded) => consensus.propose(command, decoded),
    lacksRoom: (bytes) => consensus.lacksRoom?.(bytes) === true,
    isReserveSpent: () => consensus.isReserveSpent?.() === true,
    barrier: () => consensus.barrier(),
    verifyLeader: () => consensus.verifyLeader(),
    onLeadership: (listener) => consensus.onLeadership(listener),
    onFollowing: (listener) => consensus.onFollowing?.(listener),
    addServer: (server) => consensus.addServer(server),
    removeServer: (id) => consensus.removeServer(id),
    demoteServer: (id) => consensus.demoteServer(id),
    transferLeadership: (id) => consensus.transferLeadership(id),
    snapshot: () => consensus.snapshot(),
    proposeClusterId: async (id) => consensus.proposeClusterId?.(id),
    compactLog: async (throughIndex) => consensus.compactLog?.(throughIndex),
    restore: (state, lastIndex, check) => consensus.restore(state, lastIndex, check),
    close: () => consensus.close(),
  };
}
