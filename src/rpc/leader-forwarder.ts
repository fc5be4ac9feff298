/** Forwards RPCs to the leader over the connection pool. */
import type { Clock } from "../lib/clock.ts";
import { parseHostPort } from "../lib/net.ts";
import { RpcConnectionError, gettingClientPrefix } from "../wire/rpc/error-text.ts";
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
  /** Returns the Raft ID of the current leader, if one is known. */
  leaderId(): string | undefined;
}

/** Forwards calls; see `server/forward.ts`. */
export class LeaderForwarder {
  readonly #deps: LeaderForwarderDeps;
  readonly #monitor: ServerMonitor;

  constructor(deps: LeaderForwarderDeps) {
    this.#deps = deps;
    this.#monitor = new ServerMonitor({ ...deps, isGone: ({ name }) => (deps.leaderId() ?? name) !== name });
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
