import type { RootContext } from "../context.ts";

/** Bounds the reuse of a status, since a sole voter's endless lease ends when it gets peers. */
const reuseMsMax = 20;

/** Tells whether this leader may answer from its state without asking a quorum (R22). */
export class ReadLease {
  readonly #deps: Pick<RootContext, "clock" | "consensus">;
  #untilMs = -Infinity;

  constructor(deps: Pick<RootContext, "clock" | "consensus">) {
    this.#deps = deps;
  }

  holds(): boolean {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs >= this.#untilMs) {
      this.#untilMs = nowMs + Math.min(reuseMsMax, this.#deps.consensus.status().leaseMs ?? Infinity);
    }
    return nowMs < this.#untilMs;
  }
}
