/**
 * Fetches Raft stats from all servers concurrently, with a timeout.
 *
 * At most one request per server is in flight, so requests to a hanging server do not pile up. Source: Consul's stats
 * fetcher.
 */
import type { Clock } from "../../../lib/clock.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import type { ServerInfo } from "../../../wire/gossip/agent-tags.ts";
import type { RaftStats } from "../../../wire/rpc/status-methods.ts";
import type { ServerLogStats } from "./autopilot-core.ts";
import { toLogStats } from "../../telemetry/raft-stats.ts";

export interface StatsFetcherDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** Calls Status.RaftStats of a server. */
  raftStats(server: ServerInfo): Promise<RaftStats>;
}

export class StatsFetcher {
  readonly #deps: StatsFetcherDeps;
  readonly #inFlight = new Set<string>();
  /** The last error by server ID, to warn only when it changes. */
  readonly #lastErrors = new Map<string, string>();

  constructor(deps: StatsFetcherDeps) {
    this.#deps = deps;
  }

  /** Returns the stats that arrive within `timeoutMs`, by server ID. Never rejects. */
  async fetch(servers: readonly ServerInfo[], timeoutMs: number): Promise<Map<string, ServerLogStats>> {
    const responses = new Map<string, ServerLogStats>();
    const idle = servers.filter((server) => !this.#isBusy(server));
    const responded = Promise.all(
      idle.map(async (server) => {
        const stats = await this.#send(server);
        if (stats !== undefined) responses.set(server.id, stats);
      }),
    );
    if (idle.length > 0) await this.#within(responded, timeoutMs);
    // A copy, so that late responses do not change the caller's map.
    return new Map(responses);
  }

  #isBusy(server: ServerInfo): boolean {
    if (!this.#inFlight.has(server.id)) return false;
    this.#logError(server, "last request still outstanding");
    return true;
  }

  #logError({ id, name }: ServerInfo, error: string): void {
    const isNew = this.#lastErrors.get(id) !== error;
    this.#lastErrors.set(id, error);
    const text = "error getting server health from server";
    this.#deps.log[isNew ? "warn" : "debug"](text, { server: name, error });
  }

  async #send(server: ServerInfo): Promise<ServerLogStats | undefined> {
    this.#inFlight.add(server.id);
    try {
      const stats = toLogStats(await this.#deps.raftStats(server));
      this.#lastErrors.delete(server.id);
      return stats;
    } catch (error) {
      this.#logError(server, messageOf(error));
      return undefined;
    } finally {
      this.#inFlight.delete(server.id);
    }
  }

  #within(done: Promise<unknown>, timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#deps.clock.after(timeoutMs, resolve);
      void done.then(() => {
        timer[Symbol.dispose]();
        resolve();
      });
    });
  }
}
