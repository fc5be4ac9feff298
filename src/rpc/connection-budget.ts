import { BufferBudget } from "../lib/async/buffer-budget.ts";

const unsentLimits = { totalBytes: 64 * 1024 * 1024, chargeBytesMax: 16 * 1024 * 1024, exemptBytes: 1024 };

/** Resource limits shared by all streams of one connection. */
export class ConnectionBudget {
  /** Replies that the peer has not read. */
  readonly unsent = new BufferBudget(unsentLimits);
  readonly #requestsMax: number;
  readonly #heldBytesMax: number;
  #requests = 0;
  #heldBytes = 0;

  constructor(max: { readonly requests: number; readonly heldBytes: number }) {
    this.#requestsMax = max.requests;
    this.#heldBytesMax = max.heldBytes;
  }

  /** True if the concurrent request limit is reached. */
  get isBusy(): boolean {
    return this.#requests >= this.#requestsMax;
  }

  /** True if buffered request bytes exceed the limit. */
  get isOverfull(): boolean {
    return this.#heldBytes > this.#heldBytesMax;
  }

  begin(): void {
    this.#requests += 1;
  }

  end(): void {
    this.#requests -= 1;
  }

  /** Accounts for bytes received (positive) or consumed (negative). */
  hold(byteCount: number): void {
    this.#heldBytes += byteCount;
  }
}
