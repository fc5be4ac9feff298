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

/** Least time between two reviews of one server. */
const reviewIntervalMs = 1_000;
/** For this long after a search without a result, no read waits for the next one. */
const outageMs = 5_000;
/** The oldest review is forgotten beyond this. */
const reviewsMax = 1_024;

export interface CurrentServersDeps {
  readonly clock: Clock;
  /** Returns the other servers that could take over this one's calls, in order of preference. */
  candidates(server: RpcServer): readonly RpcServer[];
  /** Resolves with `undefined` if the server does not respond in time. */
  statsOf(server: RpcServer): Promise<RaftStats | undefined>;
  onReplaced(server: RpcServer, replacement: RpcServer): void;
}

interface Review {
  running?: Promise<void> | undefined;
  endedMs: number;
  /** The current server that the last review has found in place of this one. */
  replacement?: RpcServer | undefined;
  /** Set if the last review has found no current server. */
  isOutage?: boolean;
  /** Set from a replacement until the server is current again. */
  isAvoided?: boolean;
}

export class CurrentServers {
  readonly #deps: CurrentServersDeps;
  readonly #reviews = new Map<string, Review>();

  constructor(deps: CurrentServersDeps) {
    this.#deps = deps;
  }

  /** Tests whether the server has been replaced. Checks in the background whether it is current again. */
  isAvoided(server: RpcServer): boolean {
    return this.#reviews.get(server.name)?.isAvoided === true && this.#start(server).isAvoided === true;
  }

  /** Starts a review, unless one has ended within `intervalMs`. */
  review(server: RpcServer, intervalMs?: number): void {
    this.#start(server, intervalMs);
  }

  /** Returns a current server in place of one whose reply was old. Does not wait during a known outage. */
  async replace(server: RpcServer): Promise<RpcServer | undefined> {
    const review = this.#start(server);
    const isRecent = this.#deps.clock.monotonicMs() - review.endedMs < outageMs;
    if (review.isOutage !== true || !isRecent) await review.running;
    return review.replacement;
  }

  #start(server: RpcServer, intervalMs = reviewIntervalMs): Review {
    const { clock } = this.#deps;
    const review = this.#reviews.get(server.name) ?? { endedMs: -Infinity };
    if (review.running !== undefined || clock.monotonicMs() - review.endedMs < intervalMs) return review;
    this.#reviews.set(server.name, review);
    const [oldest = ""] = this.#reviews.keys();
    if (this.#reviews.size > reviewsMax) this.#reviews.delete(oldest);
    review.running = this.#run(server, review).finally(() => {
      review.running = undefined;
      review.endedMs = clock.monotonicMs();
    });
    return review;
  }

  async #run(server: RpcServer, review: Review): Promise<void> {
    const { candidates, statsOf, onReplaced } = this.#deps;
    review.replacement = undefined;
    if (candidates(server).length === 0) {
      review.isAvoided = false;
      return;
    }

    // `ServerMonitor` handles a silent server.
    const stats = await statsOf(server);
    const freshness = stats && freshnessOf(stats);
    if (freshness === "current") {
      review.isAvoided = false;
      review.isOutage = false;
    }
    if (freshness === undefined || freshness === "current") return;
    // A lagging server passes reads on within a bound, which protects the leader if all followers lag.
    const found = await this.#findCurrent(server, { allowsLeader: freshness === "isolated" });
    review.isOutage = found === undefined;
    if (found === undefined) return;
    // An election that has ended during the search must move nothing.
    const again = await statsOf(server);
    if (again !== undefined && freshnessOf(again) === "current") return;
    review.replacement = found;
    review.isAvoided = true;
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
