/**
 * Address changes that await verification.
 *
 * A known node ID at another address is either the same agent after a move, or a clone. Only the old address can tell.
 * The claim is held while that is probed, and applies once the node is suspected there (G3). An ack exposes a clone.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { AliveMessage } from "../../../wire/gossip/messages.ts";
import { formatAddress, type SwimState } from "./state.ts";

/** Probe intervals for which a claim is held. Covers a probe at the worst health score. */
const holdIntervals = 20;

interface Held {
  claim: AliveMessage;
  sinceMs: MonotonicMs;
  /** The known address has acked a probe since the claim. */
  isClone: boolean;
}

export class PendingMoves {
  readonly #state: SwimState;
  readonly #held = new Map<string, Held>();
  /** Names whose known address is to be probed out of turn. */
  readonly #unprobed = new Set<string>();

  constructor(state: SwimState) {
    this.#state = state;
  }

  /** Holds a claim. Returns false if it comes from a clone, or has been made for the whole period. */
  hold(claim: AliveMessage): boolean {
    const { table, nowMs, name } = this.#state;
    const { node, incarnation } = claim;
    if (this.#held.size > table.size) {
      for (const [other, held] of this.#held) if (this.#isOver(held)) this.drop(other);
    }
    const isNew = node !== name && incarnation > (table.get(node)?.incarnation ?? 0);
    // An old claim of another node is delayed gossip about its former address.
    if (node !== name && !isNew) return true;
    const held = this.#heldAt(claim) ?? { claim, sinceMs: nowMs, isClone: false };
    const isLasting = this.#isOver(held);
    if (isNew && (isLasting || held.claim === claim)) this.#unprobed.add(node);
    if (isLasting) held.sinceMs = nowMs;
    if (incarnation > held.claim.incarnation) held.claim = claim;
    this.#held.set(node, held);
    return !held.isClone && !isLasting;
  }

  isClone(claim: AliveMessage): boolean {
    return this.#heldAt(claim)?.isClone === true;
  }

  /** Records that the known address has acked a probe that was sent at `sentMs`. */
  recordAck(name: string, sentMs: MonotonicMs): void {
    const held = this.#held.get(name);
    if (held !== undefined && sentMs >= held.sinceMs) held.isClone = true;
  }

  /** Removes and returns the held claim of a node, unless it is a clone's or too old. */
  take(name: string): AliveMessage | undefined {
    const held = this.#held.get(name);
    if (held === undefined || held.isClone || this.#isOver(held)) return undefined;
    this.drop(name);
    return held.claim;
  }

  /** Returns the next name to probe, once. */
  takeUnprobed(): string | undefined {
    const [name] = this.#unprobed;
    if (name !== undefined) this.#unprobed.delete(name);
    return name;
  }

  drop(name: string): void {
    this.#held.delete(name);
    this.#unprobed.delete(name);
  }

  #heldAt({ node, address }: AliveMessage): Held | undefined {
    const held = this.#held.get(node);
    return held !== undefined && formatAddress(held.claim.address) === formatAddress(address)
      ? held
      : undefined;
  }

  #isOver({ sinceMs }: Held): boolean {
    return this.#state.nowMs - sinceMs > holdIntervals * this.#state.options.probeIntervalMs;
  }
}
