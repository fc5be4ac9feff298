/**
 * Learns the cluster IDs of other datacenters, and compares their failed servers with them. An unrelated cluster may
 * have taken a failed server's address. See docs/internals/cluster-id.md#other-datacenters.
 */
import * as codes from "../../domain/errors/codes.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort } from "../../lib/net.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { statusRaftStats, type RaftStats } from "../../wire/rpc/status-methods.ts";
import type { RpcPool } from "../rpc-pool.ts";
import type { RpcServer } from "../service.ts";

/** Gossip may not show a quick rebuild, so a known ID is requested again at this interval. */
export const idRefreshMs = 30_000;
const backoff = { firstMs: 1_000, maxMs: idRefreshMs };
/** For this long after a gossip event, each call also requests a missing ID. A new cluster soon gets one. */
const eagerMs = 30_000;
const timeoutMs = 10_000;

/** A datacenter as WAN gossip shows it. */
export interface DatacenterView {
  /** Live servers that support cluster IDs. */
  readonly sources: readonly RpcServer[];
  /** Node IDs of all live servers. */
  readonly liveNodeIds: readonly string[];
  /** Names of the failed servers. */
  readonly failed: ReadonlySet<string>;
}

export interface DatacenterIdsDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly pool: Pick<RpcPool, "call" | "connectionOf">;
}

interface Tracked {
  view: DatacenterView;
  /** "" if it is unknown. */
  id: string;
  /** Names of the failed servers that last reported another ID, or none. */
  readonly refused: Set<string>;
  retryCount: number;
  /** Advances past a source that gave no ID. */
  sourceIndex: number;
  eagerUntilMs: number;
  isLearning: boolean;
  timer?: Disposable;
}

export class DatacenterIds implements Disposable {
  readonly #deps: DatacenterIdsDeps;
  readonly #tracked = new Map<string, Tracked>();
  /** The ID reported on each pooled connection. A new connection may reach another process. */
  readonly #reported = new WeakMap<object, string>();

  constructor(deps: DatacenterIdsDeps) {
    this.#deps = deps;
  }

  [Symbol.dispose](): void {
    for (const datacenter of this.#tracked.keys()) this.forget(datacenter);
  }

  /** Must follow each gossip event of the datacenter. */
  update(datacenter: string, view: DatacenterView): void {
    const known = this.#tracked.get(datacenter) ?? {
      id: "",
      refused: new Set<string>(),
      sourceIndex: 0,
      isLearning: false,
    };
    const eagerUntilMs = this.#deps.clock.monotonicMs() + eagerMs;
    const tracked = Object.assign(known, { view, retryCount: 0, eagerUntilMs });
    this.#tracked.set(datacenter, tracked);

    if (view.liveNodeIds.length > 0) tracked.refused.clear();
    void this.#learn(datacenter, tracked);
  }

  forget(datacenter: string): void {
    this.#tracked.get(datacenter)?.timer?.[Symbol.dispose]();
    this.#tracked.delete(datacenter);
  }

  isRefused({ name, datacenter = "" }: RpcServer): boolean {
    return this.#tracked.get(datacenter)?.refused.has(name) === true;
  }

  /** Asks a failed server for its ID in the background. The response counts for `isRefused` and `admit`. */
  ping(server: RpcServer): void {
    const tracked = this.#tracked.get(server.datacenter ?? "");
    if (tracked !== undefined && tracked.id !== "") void this.#verify(server, tracked);
  }

  /** Returns `undefined` if a request may go to the server now. Rejects with `RpcConnectionError` if none may. */
  admit(server: RpcServer, connection: "pooled" | "separate"): Promise<void> | undefined {
    const { clock, pool } = this.#deps;
    const { datacenter = "" } = server;
    const tracked = this.#tracked.get(datacenter);
    if (tracked === undefined) return undefined;

    if (tracked.id === "" && clock.monotonicMs() < tracked.eagerUntilMs) {
      void this.#learn(datacenter, tracked);
    }
    if (tracked.id === "" || !tracked.view.failed.has(server.name)) return undefined;

    // A host that loses power leaves the pooled connection open, so only a new response covers a separate one.
    const pooled = connection === "pooled" ? pool.connectionOf(server) : undefined;
    if (pooled !== undefined && this.#reported.get(pooled) === tracked.id) return undefined;

    return this.#verify(server, tracked).then((isVerified) => {
      if (!isVerified) throw new RpcConnectionError(codes.datacenterDown.text, { mayHaveArrived: false });
    });
  }

  async #learn(datacenter: string, tracked: Tracked): Promise<void> {
    const { view } = tracked;
    const source = view.sources[tracked.sourceIndex % view.sources.length];
    if (source === undefined || tracked.isLearning) return;

    tracked.timer?.[Symbol.dispose]();
    tracked.isLearning = true;
    const stats = await this.#statsOf(source);
    tracked.isLearning = false;
    if (this.#tracked.get(datacenter) !== tracked) return;

    // Gossip shows a dead server as alive for up to a minute. Another cluster at its address has other voters.
    const isMember = stats?.Voters?.some((id) => view.liveNodeIds.includes(id)) === true;
    if (isMember) tracked.id = stats.ClusterID;

    const isLearned = isMember && tracked.id !== "" && view === tracked.view;
    const delayMs = isLearned ? idRefreshMs : backoffMs(backoff, tracked.retryCount);
    tracked.retryCount = isLearned ? 0 : tracked.retryCount + 1;
    if (!isLearned) tracked.sourceIndex += 1;
    tracked.timer = this.#deps.clock.after(delayMs, () => void this.#learn(datacenter, tracked));
  }

  /** Resolves with true if the server reports its datacenter's ID. */
  async #verify(server: RpcServer, tracked: Tracked): Promise<boolean> {
    const { log, pool } = this.#deps;
    const stats = await this.#statsOf(server);
    if (stats === undefined) return false;

    if (stats.ClusterID === tracked.id) {
      tracked.refused.delete(server.name);
      return true;
    }

    if (tracked.view.failed.has(server.name) && !tracked.refused.has(server.name)) {
      tracked.refused.add(server.name);
      log.warn("not using a failed server that does not report its datacenter's cluster ID", {
        server: server.name,
        address: hostPort(server.rpc),
        cluster_id: stats.ClusterID,
        expected_cluster_id: tracked.id,
      });
      // Ends the blocking queries that went there before gossip showed the failure.
      pool.connectionOf(server)?.close();
    }
    return false;
  }

  /** Resolves with `undefined` if the call fails. */
  async #statsOf(server: RpcServer): Promise<RaftStats | undefined> {
    const { pool } = this.#deps;
    try {
      const stats = await pool.call(server, { method: statusRaftStats, request: {}, timeoutMs });
      const connection = pool.connectionOf(server);
      if (connection !== undefined) this.#reported.set(connection, stats.ClusterID);
      return stats;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      return undefined;
    }
  }
}
