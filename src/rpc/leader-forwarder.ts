/** Forwards RPCs to the leader over the connection pool. */
import type { Clock } from "../lib/clock.ts";
import { parseHostPort } from "../lib/net.ts";
import { RpcConnectionError, gettingClientPrefix } from "../wire/rpc/error-text.ts";
import type { ConsensusStatus } from "../ports/consensus.ts";
import type { RaftStats } from "../wire/rpc/status-methods.ts";
import { callTimeoutMs, type CallTimeouts } from "./call-timeout.ts";
import { withConsistency } from "./consistency.ts";
import type { ServerCaller } from "./call-server.ts";
import type { PoolCall } from "./rpc-pool.ts";
import { ServerMonitor, type Transfer } from "./failover/server-monitor.ts";
import type { RpcServer } from "./service.ts";

/** A server as identified by Raft. */
export interface ServerAddress {
  readonly id: string;
  /** host:port of its RPC listener. */
  readonly address: string;
}

export interface LeaderForwarderDeps extends ServerCaller {
  readonly timeouts: CallTimeouts;
  readonly clock: Clock;
  status(): Pick<ConsensusStatus, "leaderId" | "leaderAddress" | "unfollowedLeader">;
  /** See `ServerMonitorDeps`. */
  readonly goneWriteMs?: number;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

/** A failed server is checked every second, so a running one has sent something within this time. */
const reachedWithinMs = 2_000;

/** Forwards calls; see `server/forward.ts`. */
export class LeaderForwarder {
  readonly #deps: LeaderForwarderDeps;
  readonly #monitor: ServerMonitor;

  constructor(deps: LeaderForwarderDeps) {
    this.#deps = deps;
    this.#monitor = new ServerMonitor({
      ...deps,
      isGone: ({ name }) => {
        const { leaderId, unfollowedLeader } = deps.status();
        return (leaderId ?? unfollowedLeader?.id ?? name) !== name;
      },
      successors: () => {
        const { leaderId, leaderAddress, unfollowedLeader } = deps.status();
        const name = leaderId ?? unfollowedLeader?.id ?? "";
        const rpc = parseHostPort(leaderAddress ?? unfollowedLeader?.address ?? "");
        return rpc === undefined ? [] : [{ name, rpc }];
      },
    });
  }

  async statsOf({ id, address }: ServerAddress): Promise<RaftStats | undefined> {
    const rpc = parseHostPort(address);
    return rpc && this.#monitor.statsOf({ name: id, rpc });
  }

  reaches({ id, address }: ServerAddress): boolean {
    const { clock, pool } = this.#deps;
    const rpc = parseHostPort(address);
    if (rpc === undefined) return false;
    const server = { name: id, rpc };
    return (
      this.#monitor.healthy([server]).length > 0 ||
      clock.monotonicMs() - pool.lastReceivedMs(server) < reachedWithinMs
    );
  }

  awaitContact(
    { id, address }: ServerAddress,
    missedHeartbeatMs: number | undefined,
  ): Promise<void> | undefined {
    const rpc = parseHostPort(address);
    return rpc && this.#monitor.awaitContact({ name: id, rpc }, missedHeartbeatMs);
  }

  async forward<Q, R>(
    leader: ServerAddress,
    call: Pick<PoolCall<Q, R>, "method" | "request" | "onDependency">,
    signal: AbortSignal | undefined,
  ): Promise<R> {
    const { method, request, onDependency } = call;
    const timeoutMs = callTimeoutMs(request, this.#deps.timeouts);
    const reply = await this.#monitor.call(serverAt(leader), {
      method,
      request,
      signal,
      timeoutMs,
      onDependency,
    });
    return withConsistency(reply, request);
  }

  async transfer<T>(leader: ServerAddress, transfer: Transfer<T>): Promise<T> {
    return this.#monitor.transfer(serverAt(leader), transfer);
  }
}

/** Raft does not know node names, so the ID serves as the pool key. */
function serverAt({ id, address }: ServerAddress): RpcServer {
  const rpc = parseHostPort(address);
  if (rpc === undefined) {
    throw new RpcConnectionError(`${gettingClientPrefix}the leader's address ${address} is not host:port`, {
      mayHaveArrived: false,
    });
  }
  return { name: id, rpc };
}
