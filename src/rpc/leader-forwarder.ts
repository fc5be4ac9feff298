/** Forwards RPCs to the leader over the connection pool. */
import type { Clock } from "../lib/clock.ts";
import { parseHostPort } from "../lib/net.ts";
import { RpcConnectionError, gettingClientPrefix } from "../wire/rpc/error-text.ts";
import { callTimeoutMs, type CallTimeouts } from "./call-timeout.ts";
import { withConsistency } from "./consistency.ts";
import type { ServerCaller } from "./call-server.ts";
import type { PoolCall } from "./rpc-pool.ts";
import { ServerMonitor } from "./failover/server-monitor.ts";
import type { RpcServer, SavedSnapshot, SnapshotTarget } from "./service.ts";
import type { SnapshotClient } from "./snapshot-client.ts";

/** A server as identified by Raft. */
export interface ServerAddress {
  readonly id: string;
  /** Node name, if known. */
  readonly name?: string;
  /** host:port of its RPC listener. */
  readonly address: string;
  /** Defaults to the local datacenter. */
  readonly datacenter?: string;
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
    leader: Omit<ServerAddress, "name">,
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
}

/** Forwards snapshot saves and restores to the leader; see `server/endpoints/snapshot.ts`. */
export class LeaderSnapshots {
  readonly #client: SnapshotClient;

  constructor(client: SnapshotClient) {
    this.#client = client;
  }

  async save(leader: ServerAddress, target: SnapshotTarget): Promise<SavedSnapshot> {
    return this.#client.save(serverAt(leader), target);
  }

  async authorize(leader: ServerAddress, target: SnapshotTarget): Promise<void> {
    return this.#client.authorize(serverAt(leader), target);
  }

  async restore(leader: ServerAddress, archive: Uint8Array, target: SnapshotTarget): Promise<void> {
    return this.#client.restore(serverAt(leader), archive, target);
  }
}

/** Raft does not know node names, so the ID serves as the default pool key. */
function serverAt({ id, name = id, address, datacenter }: ServerAddress): RpcServer {
  const rpc = parseHostPort(address);
  if (rpc === undefined) {
    throw new RpcConnectionError(`${gettingClientPrefix}the leader's address ${address} is not host:port`, {
      mayHaveArrived: false,
    });
  }
  return { name, rpc, ...(datacenter === undefined ? {} : { datacenter }) };
}
