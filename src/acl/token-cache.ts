import type { Reservation, Retention } from "../lib/retention/retention.ts";

const tokensMax = 10_000;
/** Estimate for a token with its authorizer. It is fixed, so that long rules evict no other tenant's token. */
const tokenBytes = 1_536;
/** A server of a secondary datacenter has two of these caches. */
const budgetShare = 1 / 8;

/** Resolved tokens by secret. The one that was stored longest ago is evicted first. */
export class TokenCache<T> implements Iterable<[string, T]> {
  readonly #entries = new Map<string, T>();
  readonly #reservation: Reservation;
  readonly #sizeMax: number;
  readonly #evicted: ((entry: T) => void) | undefined;

  constructor(retention: Retention, evicted?: (entry: T) => void) {
    this.#reservation = retention.reserve(budgetShare);
    this.#sizeMax = Math.max(1, Math.min(tokensMax, this.#reservation.bytesMax / tokenBytes));
    this.#evicted = evicted;
  }

  get(secret: string): T | undefined {
    return this.#entries.get(secret);
  }

  set(secret: string, entry: T): void {
    this.#entries.delete(secret);
    this.#entries.set(secret, entry);
    for (const [oldest, old] of this.#entries) {
      if (this.#entries.size <= this.#sizeMax) break;
      this.#entries.delete(oldest);
      this.#evicted?.(old);
    }
    this.#reservation.resize(this.#entries.size * tokenBytes);
  }

  delete(secret: string): void {
    if (this.#entries.delete(secret)) this.#reservation.resize(this.#entries.size * tokenBytes);
  }

  /** Iterates over a copy, so the caller may store entries meanwhile. */
  [Symbol.iterator](): Iterator<[string, T]> {
    return [...this.#entries].values();
  }
}
