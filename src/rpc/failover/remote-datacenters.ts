/** Chooses the server for every call to another datacenter: requests, prepared queries, replication and keyrings. */
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { mayRetry, noPathToDatacenter, RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { isIdempotent, RpcError, type Rpc } from "../../wire/rpc/method.ts";
import type { ServerCaller } from "../call-server.ts";
import { withWaitSpent, type ReadRequest } from "../replica-reads.ts";
import type { PoolCall } from "../rpc-pool.ts";
import { ServerMonitor } from "./server-monitor.ts";
import type { RpcServer } from "../service.ts";

/** Default wait time of cross-datacenter blocking queries. The local timeout adds `marginMs`. */
export const remoteWaitMs = 300_000;
const marginMs = 60_000;
/** A server that refuses later than this has waited for a leader, and the next would wait again. */
const refusalMsMax = 1_000;

export interface RemoteDatacentersDeps<Server> extends ServerCaller {
  readonly clock: Clock;
  /** Returns the servers that are alive in the WAN pool. */
  serversOf(datacenter: string): readonly Server[];
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

export class RemoteDatacenters<Server extends RpcServer = RpcServer> {
  readonly #deps: RemoteDatacentersDeps<Server>;
  readonly #monitor: ServerMonitor;

  constructor(deps: RemoteDatacentersDeps<Server>) {
    this.#deps = deps;
    const alternatives = ({ datacenter = "" }: RpcServer): readonly Server[] => deps.serversOf(datacenter);
    const isGone = (server: RpcServer): boolean =>
      !alternatives(server).some(({ name }) => name === server.name);
    this.#monitor = new ServerMonitor({ ...deps, alternatives, isGone });
  }

  /** Picks a random server, and a failed one only if there is no other. Throws `RpcError` if none is alive. */
  findServer(datacenter: string): Server {
    return this.#choose(this.#deps.serversOf(datacenter));
  }

  /** Reports whether all servers of the datacenter have failed. */
  isFailing(datacenter: string): boolean {
    return this.#monitor.healthy(this.#deps.serversOf(datacenter)).length === 0;
  }

  /** Calls try each server once, as far as that is safe. They reject like `findServer`, or with the last error. */
  rpc(datacenter: string): Rpc {
    return { call: (method, request, signal) => this.#call(datacenter, { method, request, signal }) };
  }

  #choose(servers: readonly Server[]): Server {
    const healthy = this.#monitor.healthy(servers);
    const candidates = healthy.length > 0 ? healthy : servers;
    const chosen = candidates[this.#deps.random(Math.max(1, candidates.length))];
    if (chosen === undefined) throw new RpcError(noPathToDatacenter);
    return chosen;
  }

  async #call<Q, R>(datacenter: string, call: PoolCall<Q, R>): Promise<R> {
    const { clock, serversOf } = this.#deps;
    const { method, signal } = call;
    const tried = new Set<string>();
    let { request } = call;
    for (let left = serversOf(datacenter); ;) {
      const server = this.#choose(left);
      const startMs = clock.monotonicMs();
      try {
        return await this.#monitor.call(server, { method, request, signal, timeoutMs: timeoutOf(request) });
      } catch (error) {
        const spentMs = clock.monotonicMs() - startMs;
        const wasHeld = !(error instanceof RpcConnectionError) && spentMs > refusalMsMax;
        if (wasHeld || signal?.aborted === true || !mayRetry(error, isIdempotent(method))) throw error;
        tried.add(server.name);
        left = serversOf(datacenter).filter(({ name }) => !tried.has(name));
        if (left.length === 0) throw error;
        request = withWaitSpent(request, spentMs);
      }
    }
  }
}

function timeoutOf(request: unknown): number | undefined {
  const { MinQueryIndex = 0, MaxQueryTime = 0 } = request as ReadRequest;
  const waitMs = MaxQueryTime > 0 ? MaxQueryTime / millisecondNs : remoteWaitMs;
  // Allow for the jitter that servers add to the wait time.
  return MinQueryIndex === 0 ? undefined : waitMs * 1.1 + marginMs;
}
