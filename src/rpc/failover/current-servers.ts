/**
 * Asks the servers in use whether they are current, and finds a replacement for one that is not.
 *
 * Nothing leaves a server until another has reported that it is current, so an outage of all servers changes nothing.
 * See docs/internals/rpc.md#current-servers.
 */
import type { Clock } from "../../lib/clock.ts";
import { freshnessOf, isLeaderStats } from "../../wire/rpc/freshness.ts";
import type { RaftStats } from "../../wire/rpc/status-methods.ts";
import type { RpcServer } from "../service.ts";

/** Least time between two polls of one server. */
const pollIntervalMs = 1_000;
/** For this long after a search without a result, no read waits for the next one. */
const outageMs = 5_000;
/** The oldest poll is forgotten beyond this. */
const pollsMax = 1_024;

export interface CurrentServersDeps {
  readonly clock: Clock;
  /** Returns the other servers that could take over this one's calls, in order of preference. */
  candidates(server: RpcServer): readonly RpcServer[];
  /** Resolves with `undefined` if the server does not respond in time. */
  statsOf(server: RpcServer): Promise<RaftStats | undefined>;
  onReplaced(server: RpcServer, replacement: RpcServer): void;
}

interface Poll {
  running?: Promise<void> | undefined;
  endedMs: number;
  /** The current server that the last poll has found in place of this one. */
  replacement?: RpcServer | undefined;
  /** Set if the last poll has found no current server. */
  isOutage?: boolean;
  /** Set from a replacement until the server is current again. */
  isReplaced?: boolean;
}

export class CurrentServers {
  readonly #deps: CurrentServersDeps;
  readonly #polls = new Map<string, Poll>();

  constructor(deps: CurrentServersDeps) {
    this.#deps = deps;
  }

  isReplaced(server: RpcServer): boolean {
    return this.#polls.get(server.name)?.isReplaced === true;
  }

  /** Starts a poll, unless one has ended within `intervalMs`. */
  poll(server: RpcServer, intervalMs?: number): void {
    this.#start(server, intervalMs);
  }

  /** Returns a current server in place of one whose reply was old. Does not wait during a known outage. */
  async replace(server: RpcServer): Promise<RpcServer | undefined> {
    const poll = this.#start(server);
    const isRecent = this.#deps.clock.monotonicMs() - poll.endedMs < outageMs;
    if (poll.isOutage !== true || !isRecent) await poll.running;
    return poll.replacement;
  }

  #start(server: RpcServer, intervalMs = pollIntervalMs): Poll {
    const { clock } = this.#deps;
    const poll = this.#polls.get(server.name) ?? { endedMs: -Infinity };
    if (poll.running !== undefined || clock.monotonicMs() - poll.endedMs < intervalMs) return poll;
    this.#polls.set(server.name, poll);
    const [oldest = ""] = this.#polls.keys();
    if (this.#polls.size > pollsMax) this.#polls.delete(oldest);
    poll.running = this.#run(server, poll).finally(() => {
      poll.running = undefined;
      poll.endedMs = clock.monotonicMs();
    });
    return poll;
  }

  async #run(server: RpcServer, poll: Poll): Promise<void> {
    const { candidates, statsOf, onReplaced } = this.#deps;
    poll.replacement = undefined;
    if (candidates(server).length === 0) {
      poll.isReplaced = false;
      return;
    }

    // `ServerMonitor` handles a silent server.
    const stats = await statsOf(server);
    const freshness = stats && freshnessOf(stats);
    if (freshness === "current") {
      poll.isReplaced = false;
      poll.isOutage = false;
    }
    if (freshness === undefined || freshness === "current") return;
    // A lagging server passes reads on within a bound, which protects the leader if all followers lag.
    const found = await this.#findCurrent(server, { allowsLeader: freshness === "isolated" });
    poll.isOutage = found === undefined;
    if (found === undefined) return;
    // An election that has ended during the search must move nothing.
    const again = await statsOf(server);
    if (again !== undefined && freshnessOf(again) === "current") return;
    poll.replacement = found;
    poll.isReplaced = true;
    onReplaced(server, found);
  }

  /** Returns the first current follower, or else the leader. */
  async #findCurrent(
    server: RpcServer,
    { allowsLeader }: { readonly allowsLeader: boolean },
  ): Promise<RpcServer | undefined> {
    const { candidates, statsOf } = this.#deps;
    let leader: RpcServer | undefined;
    for (const { other, asking } of candidates(server).map((one) => ({ other: one, asking: statsOf(one) }))) {
      const stats = await asking;
      if (stats === undefined || freshnessOf(stats) !== "current") continue;
      if (!isLeaderStats(stats)) return other;
      leader = other;
    }
    return allowsLeader ? leader : undefined;
  }
}
