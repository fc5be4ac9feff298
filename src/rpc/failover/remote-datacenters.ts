/** Chooses the server for every call to another datacenter, including prepared queries, replication and snapshots. */
import * as codes from "../../domain/errors/codes.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { isIdempotent, RpcError, type Rpc } from "../../wire/rpc/method.ts";
import type { ServerCaller } from "../call-server.ts";
import { withWaitSpent } from "../../domain/wait-spent.ts";
import type { ReadRequest } from "../replica-reads.ts";
import { ServerMonitor, type Transfer } from "./server-monitor.ts";
import { tryEach, type ServerChoice } from "./try-each.ts";
import type { RpcServer } from "../service.ts";

/** Default wait time of cross-datacenter blocking queries. The local timeout adds `marginMs`. */
export const remoteWaitMs = 300_000;
const marginMs = 60_000;

export interface RemoteDatacentersDeps extends ServerCaller {
  readonly clock: Clock;
  /** Returns the servers that are alive in the WAN pool. */
  serversOf(datacenter: string): readonly RpcServer[];
  /** Reports whether the WAN pool has a server of the datacenter that has not left, even a failed one. */
  isKnown(datacenter: string): boolean;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

export class RemoteDatacenters {
  readonly #deps: RemoteDatacentersDeps;
  readonly #monitor: ServerMonitor;

  constructor(deps: RemoteDatacentersDeps) {
    this.#deps = deps;
    const alternatives = ({ datacenter = "" }: RpcServer): readonly RpcServer[] => deps.serversOf(datacenter);
    const isGone = (server: RpcServer): boolean =>
      !alternatives(server).some(({ name }) => name === server.name);
    this.#monitor = new ServerMonitor({ ...deps, alternatives, isGone });
  }

  /** Reports whether all servers of the datacenter have failed. */
  isFailing(datacenter: string): boolean {
    return this.#monitor.healthy(this.#deps.serversOf(datacenter)).length === 0;
  }

  /** Calls reject as `tryEach` does, or with `RpcError` if no server is alive. */
  rpc(datacenter: string): Rpc {
    return {
      call: (method, original, signal) =>
        tryEach(this.#choiceIn(datacenter), {
          isIdempotent: isIdempotent(method),
          signal,
          send: (server, spentMs) => {
            const request = withWaitSpent(original, spentMs);
            return this.#monitor.call(server, { method, request, signal, timeoutMs: timeoutOf(request) });
          },
        }),
    };
  }

  /** Rejects as a call does. */
  transfer<T>(transfer: Transfer<T>, datacenter: string): Promise<T> {
    return tryEach(this.#choiceIn(datacenter), {
      isIdempotent: transfer.kind !== "restore",
      send: (server) => this.#monitor.transfer(server, transfer),
    });
  }

  #choiceIn(datacenter: string): ServerChoice {
    const { clock, serversOf } = this.#deps;
    return {
      clock,
      servers: () => serversOf(datacenter),
      choose: (servers) => this.#choose(datacenter, servers),
    };
  }

  /** Picks a random server, and a failed one only if there is no other. */
  #choose(datacenter: string, servers: readonly RpcServer[]): RpcServer {
    const healthy = this.#monitor.healthy(servers);
    const candidates = healthy.length > 0 ? healthy : servers;
    const chosen = candidates[this.#deps.random(Math.max(1, candidates.length))];
    if (chosen === undefined)
      throw new RpcError(
        this.#deps.isKnown(datacenter) ? codes.datacenterDown.text : codes.noPathToDatacenter.text,
      );
    return chosen;
  }
}

function timeoutOf(request: unknown): number | undefined {
  const { MinQueryIndex = 0, MaxQueryTime = 0 } = request as ReadRequest;
  const waitMs = MaxQueryTime > 0 ? MaxQueryTime / millisecondNs : remoteWaitMs;
  // Allow for the jitter that servers add to the wait time.
  return MinQueryIndex === 0 ? undefined : waitMs * 1.1 + marginMs;
}
