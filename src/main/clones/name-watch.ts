/**
 * Keeps two agents with one name from overwriting each other's services.
 *
 * A client that loses the vote on its name stops gossiping, as in Consul. It also loses if no response arrives, or if
 * the other claimant has failed. So it keeps asking its last peers who has the name, and only that suspends its writes.
 */
import type { Agent } from "../../agent/agent.ts";
import { lostNameRemedy } from "../../domain/joining/remedies.ts";
import { gossipAddressOf } from "../../gossip/node/former-pool.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Member } from "../../ports/members.ts";

const peersMax = 5;
const pollTimeoutMs = 2_000;
/** Each poll fetches whole member lists, so an unchanged verdict is checked less and less often. */
const pollBackoff = { firstMs: 10_000, maxMs: 160_000 };
const pollsPerStep = 6;
/** Time after a vote by which the loser has polled, and its last writes have arrived. */
const settleMs = pollTimeoutMs + 1_000;

interface NameWatchDeps {
  readonly lan: GossipNode;
  readonly agent: Pick<Agent, "suspendSync" | "serverUp">;
  readonly clock: Clock;
  readonly log: Log;
}

/** Returns the other address to which most of the lists of live members give the name of `own`. */
export function findNameOwner(own: Member, lists: readonly (readonly Member[])[]): string | undefined {
  const votes = lists.flatMap((list) => list.filter(({ name }) => name === own.name).map(gossipAddressOf));
  const winner = votes.find((one) => 2 * votes.filter((other) => other === one).length > lists.length);
  return winner === gossipAddressOf(own) ? undefined : winner;
}

export class NameWatch implements Disposable {
  readonly #deps: NameWatchDeps;
  readonly #subscriptions: readonly Disposable[];
  #timer: Disposable | undefined;
  #owner: string | undefined;
  #pollCount = 0;
  #isDisposed = false;

  constructor(deps: NameWatchDeps) {
    const { lan, agent, clock } = deps;
    this.#deps = deps;
    this.#subscriptions = [
      // The winner repairs what the loser has written.
      lan.onNameVote((remainingMs) =>
        this.#setTimer(clock.after(remainingMs + settleMs, () => agent.serverUp())),
      ),
      lan.onShutdown(() => void this.#poll()),
    ];
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    for (const part of [this.#timer, ...this.#subscriptions]) part?.[Symbol.dispose]();
  }

  #setTimer(timer: Disposable): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = timer;
  }

  /** Keeps its verdict while no peer responds. Never rejects. */
  async #poll(): Promise<void> {
    const { lan, agent, clock, log } = this.#deps;
    const own = lan.localMember();
    const peers = [...new Set([...lan.servers(), ...lan.members()])]
      .filter(({ name, status }) => name !== own.name && status === "alive")
      .slice(0, peersMax);
    const lists = await lan.readMemberLists(peers, pollTimeoutMs);
    if (this.#isDisposed) return;

    this.#setTimer(
      clock.after(
        backoffMs(pollBackoff, Math.floor(this.#pollCount++ / pollsPerStep)),
        () => void this.#poll(),
      ),
    );

    const owner = findNameOwner(own, lists);
    if (lists.length === 0 || owner === this.#owner) return;

    this.#owner = owner;
    this.#pollCount = 0;
    agent.suspendSync(owner !== undefined);
    if (owner === undefined) {
      log.warn("No other live node has this agent's name: catalog writes resume. Gossip needs a restart");
    } else {
      log.error("Another live node has this agent's name: catalog writes are suspended", {
        address: owner,
        suggested_action: lostNameRemedy,
      });
    }
  }
}
