/** Chooses the server for every call to another datacenter, including prepared queries, replication and snapshots. */
import * as codes from "../../domain/errors/codes.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { isIdempotent, RpcError, type Rpc } from "../../wire/rpc/method.ts";
import type { ServerCaller } from "../call-server.ts";
import { withWaitSpent } from "../../domain/wait-spent.ts";
import { ListServers, type ListRoute } from "../patches/list-servers.ts";
import type { ReadRequest } from "../replica-reads.ts";
import type { DatacenterIds } from "./datacenter-ids.ts";
import { tickMs } from "./round-trip.ts";
import { ServerMonitor, type Transfer } from "./server-monitor.ts";
import { tryEach, type ServerChoice } from "./try-each.ts";
import type { RpcServer } from "../service.ts";
import type { CallTimeouts } from "../call-timeout.ts";

/** Default wait time of cross-datacenter blocking queries. The local timeout adds `marginMs`. */
export const remoteWaitMs = 300_000;
const marginMs = 60_000;
/** Assumed until any server of a datacenter has been measured. Source: RFC 6298, section 2.1. */
const initialRoundTripMs = 1_000;
/** Least wait for a datacenter: less than the 2 s of an impatient DNS client. */
const datacenterTimeoutMsMin = 1_500;
const failingTimeoutMsMin = 200;
/** Interval at which `pingFailed` must be called. */
export const failedPingIntervalMs = 2_000;

export interface RemoteDatacentersDeps extends ServerCaller {
  readonly clock: Clock;
  /** Without them, the pool's default timeout applies. */
  readonly timeouts?: CallTimeouts;
  /** Returns the servers that are alive in the WAN pool. */
  serversOf(datacenter: string): readonly RpcServer[];
  /** Returns the servers that have failed in the WAN pool. Their RPC port may still be reachable. */
  failedServersOf?(datacenter: string): readonly RpcServer[];
  /** Without it, any failed server that responds is used. */
  readonly ids?: Pick<DatacenterIds, "admit" | "isRefused" | "ping">;
  /** Reports whether the WAN pool has a server of the datacenter that has not left, even a failed one. */
  isKnown(datacenter: string): boolean;
  /** Returns the round trip of the WAN pool's recent probes of the server, if there were any. */
  gossipRoundTripMs(server: RpcServer): number | undefined;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

export class RemoteDatacenters {
  readonly #deps: RemoteDatacentersDeps;
  readonly #monitor: ServerMonitor;
  /** Last known round trip by datacenter. It outlasts the connections, since gossip may measure nothing. */
  readonly #roundTripsMs = new Map<string, number>();
  readonly #lists: ListServers;

  constructor(deps: RemoteDatacentersDeps) {
    this.#deps = deps;
    this.#lists = new ListServers({ ...deps, retention: deps.pool.retention });
    const alternatives = ({ datacenter = "" }: RpcServer): readonly RpcServer[] =>
      this.#serversOf(datacenter);
    const isGone = (server: RpcServer): boolean =>
      !alternatives(server).some(({ name }) => name === server.name);
    // Not `alternatives`, which depends on this estimate.
    const expectedRoundTripMs = (server: RpcServer): number =>
      deps.gossipRoundTripMs(server) ??
      this.#roundTripMs(deps.serversOf(server.datacenter ?? "")) ??
      initialRoundTripMs;
    this.#monitor = new ServerMonitor({
      ...deps,
      alternatives,
      isGone,
      expectedRoundTripMs,
      admit: (server, connection) => deps.ids?.admit(server, connection),
    });
  }

  /**
   * Returns how long to wait for a read before also asking another datacenter. That covers the replacement of one
   * silent server. If all servers have failed, it covers only the response of one that has just recovered.
   *
   *     read sent       ping sent      ping times out     another server responds  repeated read returns
   *     ├─ untilPingMs ─┼─ responseMs ─┼─── responseMs ───┼──────── readMs ────────┤
   */
  timeoutMs(datacenter: string): number {
    const servers = this.#serversOf(datacenter);
    if (servers.length === 0) return failingTimeoutMsMin;

    const roundTripMs = this.#roundTripMs(servers);
    const readMs = (roundTripMs ?? initialRoundTripMs) + tickMs;
    if (this.#monitor.healthy(servers).length === 0) return Math.max(failingTimeoutMsMin, readMs);

    const responseMs = Math.max(...servers.map((server) => this.#monitor.responseTimeoutMs(server)));
    // An assumed round trip allows for one attempt, since a replacement would then take ten seconds.
    if (roundTripMs === undefined) return responseMs;

    // A frozen server's last bytes may arrive a round trip after the read was sent. A ping follows within two ticks.
    const untilPingMs = roundTripMs + 2 * tickMs;
    return Math.max(datacenterTimeoutMsMin, untilPingMs + 2 * responseMs + readMs);
  }

  /** Calls reject as `tryEach` does, or with `RpcError` if no server is alive or responds. */
  rpc(datacenter: string): Rpc {
    return {
      call: async (method, original, signal) => {
        using list = this.#lists.begin(method, original, datacenter);
        return await tryEach(this.#choiceIn(datacenter, list), {
          isIdempotent: isIdempotent(method),
          signal,
          send: async (server, spentMs) => {
            const request = withWaitSpent(original, spentMs, this.#deps.timeouts);
            const timeoutMs = timeoutOf(request, this.#deps.timeouts);
            const reply = await this.#monitor.call(server, { method, request, signal, timeoutMs });
            list?.record(server, reply);
            return reply;
          },
        });
      },
    };
  }

  /** Rejects as a call does. */
  transfer<T>(transfer: Transfer<T>, datacenter: string): Promise<T> {
    return tryEach(this.#choiceIn(datacenter), {
      isIdempotent: transfer.kind !== "restore",
      signal: transfer.signal,
      send: (server) => this.#monitor.transfer(server, transfer),
    });
  }

  /** Pings the failed servers of a datacenter that has no live one. Returns false if there is nothing to ping. */
  pingFailed(datacenter: string): boolean {
    if (this.#deps.serversOf(datacenter).length > 0) return false;

    const failed = this.#deps.failedServersOf?.(datacenter) ?? [];
    for (const server of failed) {
      this.#monitor.ping(server);
      this.#deps.ids?.ping(server);
    }
    return failed.length > 0;
  }

  /** Returns the live servers, or else the failed ones that respond and are not known to be of another cluster. */
  #serversOf(datacenter: string): readonly RpcServer[] {
    const alive = this.#deps.serversOf(datacenter);
    if (alive.length > 0) return alive;

    const failed = this.#deps.failedServersOf?.(datacenter) ?? [];
    return failed.filter(
      (server) =>
        this.#monitor.isResponding(server, failedPingIntervalMs) &&
        this.#deps.ids?.isRefused(server) !== true,
    );
  }

  /** Returns the longest round trip that has been measured to the servers of one datacenter. */
  #roundTripMs(servers: readonly RpcServer[]): number | undefined {
    const { pool, gossipRoundTripMs } = this.#deps;
    const measured = servers.flatMap(
      (server) => pool.roundTrip(server)?.smoothedMs ?? gossipRoundTripMs(server) ?? [],
    );
    const datacenter = servers[0]?.datacenter ?? "";
    if (measured.length > 0) this.#roundTripsMs.set(datacenter, Math.max(...measured));
    return this.#roundTripsMs.get(datacenter);
  }

  #choiceIn(datacenter: string, list?: ListRoute): ServerChoice {
    return {
      clock: this.#deps.clock,
      monitor: this.#monitor,
      servers: () => this.#serversOf(datacenter),
      choose: (servers) =>
        list?.choose(() => this.#monitor.healthy(servers)) ?? this.#choose(datacenter, servers),
    };
  }

  /** Picks a random server, and a failed one only if there is no other. */
  #choose(datacenter: string, servers: readonly RpcServer[]): RpcServer {
    const healthy = this.#monitor.healthy(servers);
    const candidates = healthy.length > 0 ? healthy : servers;
    const chosen = candidates[this.#deps.random(Math.max(1, candidates.length))];
    if (chosen === undefined) {
      throw new RpcError(
        this.#deps.isKnown(datacenter) ? codes.datacenterDown.text : codes.noPathToDatacenter.text,
      );
    }
    return chosen;
  }
}

function timeoutOf(request: unknown, timeouts: CallTimeouts | undefined): number | undefined {
  const { MinQueryIndex = 0, MaxQueryTime = 0 } = request as ReadRequest;
  // The other datacenter applies its own wait times, so shorter local ones do not count.
  const defaultMs = Math.max(remoteWaitMs, timeouts?.defaultQueryTimeMs ?? 0);
  const waitMs = MaxQueryTime > 0 ? MaxQueryTime / millisecondNs : defaultMs;
  // Allow for the jitter that servers add to the wait time.
  return MinQueryIndex === 0 ? timeouts?.rpcClientTimeoutMs : waitMs * 1.1 + marginMs;
}
