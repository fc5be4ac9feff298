/**
 * Keeps the reads of a long list at one server, since any other would send it whole.
 *
 * A list is pinned to the server that first returns it. Each review then assigns it to the server with the fewest of
 * this agent's reviewed lists. Each agent breaks ties in a fixed random order, so agents with a single list spread out
 * too, and no list moves once the shares are even.
 */
import { assert } from "../../lib/assert.ts";
import type { Clock } from "../../lib/clock.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import { seededRng, type Rng } from "../../lib/rng.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import type { RpcServer } from "../service.ts";
import { isLong, queryOf, type ListRequest } from "./rows.ts";

/** With a wait of ten minutes before the pin and another after the interval, a review still comes within an hour. */
const reviewMinMs = 15 * 60_000;
const reviewJitterMs = 20 * 60_000;
/** The least interval at which an agent chooses a server for new queries. */
const unansweredMaxMs = 120_000;
const rankLimit = 2 ** 30;

export interface ListServersDeps {
  readonly clock: Clock;
  readonly retention: Retention;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

interface Pin {
  server: string;
  repliedAtMs: number;
  reviewAtMs: number;
  isReviewed: boolean;
  isWatched: boolean;
}

/**
 * One read of a list. A blocking query keeps the pin from going idle until disposal. The methods also work after it.
 *
 * Disposal unpins a list whose server has long sent no reply. A refused or cancelled read shows no contact with a
 * leader, and a server without any refuses new tokens.
 */
export interface ListRoute extends Disposable {
  /** Tests whether the list is pinned, and has had a blocking query. */
  isWatched(): boolean;
  /** Returns the list's server, if it has one. Unpins it from a server that is not among the healthy ones. */
  readonly choose: (healthy: () => readonly RpcServer[]) => RpcServer | undefined;
  /** Pins a long list, or unpins it if the reply shows that its server is behind. */
  record(server: RpcServer, reply: unknown): void;
  /** Unpins the list from a failed server, which may count as healthy again by the next read. */
  leave(server: RpcServer): void;
}

export class ListServers {
  readonly #deps: ListServersDeps;
  readonly #pins: RetainedMap<string, Pin>;
  /** Number of reviewed pins, by server. */
  readonly #loads = new Map<string, number>();
  #ranks: Rng | undefined;

  constructor(deps: ListServersDeps) {
    this.#deps = deps;
    this.#pins = deps.retention.map((pin) => this.#addLoad(pin, -1), { isProtected: true });
  }

  /** Returns `undefined` if the method has no list. `scope` names the set of servers that may serve the read. */
  begin<Q, R>(method: RpcMethod<Q, R>, request: Q, scope: string): ListRoute | undefined {
    const { list } = method;
    if (list === undefined) return undefined;

    const pins = this.#pins;
    const isBlocking = ((request as ListRequest).MinQueryIndex ?? 0) > 0;
    let known: string | undefined;
    const key = (): string => {
      known ??= `${scope} ${queryOf(method, request as ListRequest)}`;
      return known;
    };
    const find = (): Pin | undefined => (pins.size === 0 ? undefined : pins.get(key()));

    const watched = isBlocking ? find() : undefined;
    if (watched !== undefined) watched.isWatched = true;
    const holding = watched && pins.hold(key());

    const { clock } = this.#deps;
    let used: Pin | undefined;
    const leave = ({ name }: RpcServer): void => {
      if (find()?.server === name) pins.delete(key());
    };

    return {
      leave,
      isWatched: () => find()?.isWatched === true,
      choose: (healthy) => {
        used = find();
        return used && this.#choose(key(), used, healthy());
      },

      record: (server, reply) => {
        if (isBehind(request as ListRequest, reply)) return leave(server);
        const pin = find();
        const repliedAtMs = clock.monotonicMs();
        if (pin?.server === server.name) pin.repliedAtMs = repliedAtMs;
        else if (pin === undefined && isLong(list.get(reply))) {
          const reviewAtMs = this.#nextReviewMs();
          pins.set(
            key(),
            { server: server.name, repliedAtMs, reviewAtMs, isReviewed: false, isWatched: isBlocking },
            2 * key().length,
          );
        }
      },

      [Symbol.dispose]: () => {
        holding?.[Symbol.dispose]();
        if (used !== undefined && clock.monotonicMs() - used.repliedAtMs >= unansweredMaxMs) {
          pins.delete(key(), used);
        }
      },
    };
  }

  #choose(key: string, pin: Pin, healthy: readonly RpcServer[]): RpcServer | undefined {
    if (this.#deps.clock.monotonicMs() >= pin.reviewAtMs) this.#review(pin, healthy);
    const server = healthy.find(({ name }) => name === pin.server);
    if (server === undefined) this.#pins.delete(key);
    return server;
  }

  #review(pin: Pin, healthy: readonly RpcServer[]): void {
    this.#ranks ??= seededRng(this.#deps.random(rankLimit));
    const ranks = this.#ranks;
    const costOf = ({ name }: RpcServer): number =>
      (this.#loads.get(name) ?? 0) * rankLimit + ranks.fork(name).below(rankLimit);
    this.#addLoad(pin, -1);
    pin.server = healthy.toSorted((one, other) => costOf(one) - costOf(other))[0]?.name ?? pin.server;
    pin.reviewAtMs = this.#nextReviewMs();
    pin.isReviewed = true;
    this.#addLoad(pin, 1);
  }

  /** Ignores a pin before its first review, so that short-lived lists displace no others. */
  #addLoad({ server, isReviewed }: Pin, by: number): void {
    if (!isReviewed) return;
    const load = (this.#loads.get(server) ?? 0) + by;
    assert(load >= 0, "a pin leaves its server once");
    if (load === 0) this.#loads.delete(server);
    else this.#loads.set(server, load);
  }

  #nextReviewMs(): number {
    return this.#deps.clock.monotonicMs() + reviewMinMs + this.#deps.random(reviewJitterMs);
  }
}

/** Consul reports no lag, but ends a stale query below the index that another has returned. */
function isBehind({ AllowStale = false, MinQueryIndex = 0 }: ListRequest, reply: unknown): boolean {
  return AllowStale && (reply as { readonly Index: number }).Index < MinQueryIndex;
}
