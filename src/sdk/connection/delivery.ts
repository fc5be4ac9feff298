/**
 * Tracks the attempts of one write, and repeats it while that is safe.
 *
 *     unsent ──sent where receipts are kept──▶ recorded ──▶ repeated, but only where receipts are kept
 *        └─────sent elsewhere, or no key─────▶ unrecorded ──▶ never repeated
 *
 * An attempt that was refused, or that reached no agent, leaves the state as it was.
 */
import { TransportError } from "../../client/http/errors.ts";
import { readAll, replay } from "../../client/http/http-client.ts";
import { covers, isOutageResponse, repetitionWindowMs } from "../../client/http/receipts.ts";
import type { HttpReply, HttpRequest } from "../../client/http/transport.ts";
import type { ReceiptCoverage } from "../../domain/receipt-coverage.ts";
import { pause } from "../../lib/async/pause.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { receiptOf } from "./idempotency.ts";

export interface RepetitionPolicy {
  readonly clock: BaseClock;
  /** The caller's limit, if any. */
  readonly retries: number | undefined;
  /** The call's deadline, on the monotonic clock. */
  readonly endMs: number;
  retryMs(retry: number): number;
}

export interface TrackedRequest extends HttpRequest {
  readonly delivery?: Delivery | undefined;
}

/** Default for reads, and for writes without a receipt. Those with one are repeated until the timeout. */
export const retriesDefault = 3;

/** Ends the repetition at an agent that might apply the write again. */
export class UnsafeRepetitionError extends TransportError {}

export class Delivery {
  /** The receipts that make a repetition safe; `undefined` if the write leaves none, or is not to be repeated. */
  readonly needs: ReceiptCoverage | undefined;
  readonly #key: string | undefined;
  readonly #policy: RepetitionPolicy;
  #state: "unsent" | "recorded" | "unrecorded" = "unsent";

  constructor(request: HttpRequest, policy: RepetitionPolicy) {
    const receipt = receiptOf(request);
    this.needs = policy.retries === 0 ? undefined : receipt?.needs;
    this.#key = receipt?.key;
    this.#policy = policy;
  }

  get mayBeApplied(): boolean {
    return this.#state !== "unsent";
  }

  get isRecorded(): boolean {
    return this.#state === "recorded";
  }

  /** The idempotency key, if the write may have been applied. */
  get pendingKey(): string | undefined {
    return this.mayBeApplied ? this.#key : undefined;
  }

  /** Returns a function that takes the attempt back. Throws `UnsafeRepetitionError`. */
  recordAttempt(coverage: ReceiptCoverage | undefined): () => void {
    const before = this.#state;
    const isCovered = covers(coverage, this.needs);
    if (before === "recorded" && !isCovered)
      throw new UnsafeRepetitionError("the write is not repeated, since receipts may not be kept");
    this.#state = isCovered ? "recorded" : "unrecorded";
    return () => void (this.#state = before);
  }

  /** Settles like the last attempt that reached an agent or failed to. */
  async run(signal: AbortSignal, attempt: () => Promise<HttpReply>): Promise<HttpReply> {
    const { clock, retries = this.needs === undefined ? retriesDefault : Infinity } = this.#policy;
    const endMs = Math.min(this.#policy.endMs, clock.monotonicMs() + repetitionWindowMs);
    let last: HttpReply | NetworkError | undefined;
    for (let retry = 0; !signal.aborted || last === undefined; retry += 1) {
      try {
        last = await attempt();
        if (last.status < 500) return last;
        const bytes = await readAll(last.body);
        last = { ...last, body: replay([bytes]) };
        if (!isOutageResponse(last.status, new TextDecoder().decode(bytes))) break;
      } catch (error) {
        if (error instanceof UnsafeRepetitionError && last !== undefined) break;
        if (!(error instanceof NetworkError)) throw error;
        last = error;
      }
      const delayMs = this.#policy.retryMs(retry);
      if (this.#state === "unrecorded" || retry >= retries || clock.monotonicMs() + delayMs >= endMs) break;
      await pause(clock, delayMs, signal);
      // The process may have been suspended.
      if (clock.monotonicMs() >= endMs) break;
    }
    if (last instanceof NetworkError) throw last;
    return last;
  }
}
