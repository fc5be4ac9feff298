import type { ConsensusServer, PeerPosition } from "../../ports/consensus.ts";
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import type { RootContext } from "../../server/context.ts";
import { ServerQuorum } from "../../server/quorum/server-quorum.ts";
import { peerPositions } from "../../server/quorum/survey.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { findLostWrites } from "./lost-writes.ts";
import type { ServerDeps } from "./server-deps.ts";

/** Builds a server's quorum diagnosis and restart interlock. */
export function openQuorum(deps: ServerDeps, context: RootContext): ServerQuorum {
  const { config, cluster, nodeId } = deps;
  return new ServerQuorum({
    ...context,
    ownId: nodeId,
    lostWrites: () => findLostWrites(deps),
    datacenter: config.datacenter,
    waitMs: parseGoDurationMs(config.settings.text("quorum_wait_time") ?? "0s"),
    call: cluster?.callOne ?? (() => Promise.reject(new RpcError("this server runs standalone"))),
  });
}

/** Returns the log positions of the other running servers. */
export function fetchPeerPositions(
  { config: { datacenter }, cluster, clock, nodeId }: ServerDeps,
  servers: readonly ConsensusServer[],
): Promise<readonly PeerPosition[]> {
  if (cluster === undefined) return Promise.resolve([]);
  return peerPositions({ pool: cluster.pool, call: cluster.callOne, clock, datacenter }, nodeId, servers);
}
