/**
 * Decides whether the request of a save ends with a half-close.
 *
 * A Consul server that forwards a save reads until EOF first. One that responds itself reads nothing after the request.
 * A TLS close alert then stays unread, so its close sends a reset, which cuts off the end of the archive. Bun cannot
 * send a FIN without that alert. Proconsul servers need no half-close.
 */
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { SnapshotTarget } from "../../ports/snapshots.ts";
import { isLeaderStats } from "../../wire/rpc/freshness.ts";
import { statusRaftStats } from "../../wire/rpc/status-methods.ts";
import type { RpcPool } from "../rpc-pool.ts";
import type { RpcServer } from "../service.ts";
import type { ArchiveConnection } from "./archive-connection.ts";

const pollIntervalMs = 1_000;

interface Deps {
  readonly pool: RpcPool;
  readonly clock: Clock;
}

/** Half-closes once the server is known to forward the save. Dispose of the result when the response has arrived. */
export function endIfForwarded(
  deps: Deps,
  peer: ArchiveConnection,
  { server, target }: { readonly server: RpcServer; readonly target: SnapshotTarget },
): Disposable {
  const { featureLevel = 0, datacenter = target.datacenter } = server;
  const responded = new AbortController();

  if (featureLevel === 0) {
    if (datacenter !== target.datacenter) peer.end();
    else if (!target.allowStale) void endAtFollower(deps, peer, { server, signal: responded.signal });
  }
  return { [Symbol.dispose]: () => responded.abort() };
}

/** Keeps polling, because a call may fail, and a leader may step down before it reads the request. */
async function endAtFollower(
  { pool, clock }: Deps,
  peer: ArchiveConnection,
  { server, signal }: { readonly server: RpcServer; readonly signal: AbortSignal },
): Promise<void> {
  while (!signal.aborted) {
    const stats = await pool
      .call(server, { method: statusRaftStats, request: {} })
      .catch((error: unknown) => {
        if (!(error instanceof ProconsulError)) throw error;
        return undefined;
      });
    if (stats !== undefined && !isLeaderStats(stats) && !signal.aborted) return peer.end();

    await pause(clock, pollIntervalMs, signal);
  }
}
