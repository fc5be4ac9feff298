import { BufferBudget } from "../lib/async/buffer-budget.ts";

const unsentLimits = { totalBytes: 64 * 1024 * 1024, chargeBytesMax: 16 * 1024 * 1024, exemptBytes: 1024 };

/**
 * Blocking queries count apart, since a follower forwards those of all its agents over one connection. They never take
 * the room of its writes and renewals. Large ones never take the room of ordinary ones, which only their count bounds.
 */
export const waitLimits = { count: 65_536, bytes: 128 * 1024 * 1024, exemptBytes: 2_048 } as const;

/** Resource limits shared by all streams of one connection. */
export class ConnectionBudget {
  /** Replies that the peer has not read. */
  readonly unsent = new BufferBudget(unsentLimits);
  readonly #requestsMax: number;
  readonly #heldBytesMax: number;
  #requests = 0;
  #waits = 0;
  #waitBytes = 0;
  #heldBytes = 0;

  constructor(max: { readonly requests: number; readonly heldBytes: number }) {
    this.#requestsMax = max.requests;
    this.#heldBytesMax = max.heldBytes;
  }

  /** True if buffered request bytes exceed the limit. */
  get isOverfull(): boolean {
    return this.#heldBytes > this.#heldBytesMax;
  }

  /** Returns false at the limit. `waitBytes` is the size of a blocking query, and 0 for any other request. */
  begin(waitBytes: number): boolean {
    const isFull =
      waitBytes === 0
        ? this.#requests >= this.#requestsMax
        : this.#waits >= waitLimits.count ||
          (waitBytes > waitLimits.exemptBytes && this.#waitBytes + waitBytes > waitLimits.bytes);
    if (!isFull) this.#count(1, waitBytes);
    return !isFull;
  }

  end(waitBytes: number): void {
    this.#count(-1, waitBytes);
  }

  #count(sign: 1 | -1, waitBytes: number): void {
    if (waitBytes === 0) this.#requests += sign;
    else this.#waits += sign;
    this.#waitBytes += sign * waitBytes;
  }

  /** Accounts for bytes received (positive) or consumed (negative). */
  hold(byteCount: number): void {
    this.#heldBytes += byteCount;
  }
}
