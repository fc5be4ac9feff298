/**
 * Measures how long this leader's writes wait, whatever the cause: a long command, a slow or full disk, or the quorum.
 *
 * Proposals end in order, so one sample stands for all that were made while the sample before it was in flight. That
 * overestimates a wait by at most the one before it, and costs a busy server one promise for each batch.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Consensus } from "../../ports/consensus.ts";
import type { Renewal } from "../../domain/kv-verbs.ts";

/** Shorter waits are ordinary latency. */
export const waitMsMin = 25;
/** A failure shows that writes fail for this long afterwards, unless one succeeds. */
const failureMs = 2_000;

export interface WriteWait {
  readonly kind: "slow" | "failed";
  readonly lengthMs: number;
}

/** An authorized write with a TTL that never reached the engine. Its sender tries again within that TTL. */
export interface RefusedRenewal {
  readonly kind: "refused";
  readonly namespace: string;
  readonly key: string;
  readonly renewal: Renewal;
}

type Listener = (event: WriteWait | RefusedRenewal) => void;

export class WriteWaits {
  #waitingSinceMs: number | undefined;
  /** The last proposal since the sample in flight, and the time of the first. */
  #next: Promise<unknown> | undefined;
  #nextSinceMs = 0;
  #failures: { readonly sinceMs: number; readonly lastMs: number } | undefined;
  readonly #listeners = new Set<Listener>();

  /** Monotonic time of the oldest proposal in flight. */
  get waitingSinceMs(): number | undefined {
    return this.#waitingSinceMs;
  }

  /** True from a failed proposal until one succeeds. */
  get isFailing(): boolean {
    return this.#failures !== undefined;
  }

  /** Returns the engine's `propose`, measured. */
  measure(consensus: Pick<Consensus, "propose">, clock: Clock): Consensus["propose"] {
    return (command, decoded) => {
      const sinceMs = this.#next === undefined ? clock.monotonicMs() : this.#nextSinceMs;
      const proposal = consensus.propose(command, decoded);
      this.#next = proposal;
      this.#nextSinceMs = sinceMs;
      if (this.#waitingSinceMs === undefined) this.#sample(clock);
      return proposal;
    };
  }

  recordRefusal(refused: Omit<RefusedRenewal, "kind">): void {
    for (const listener of this.#listeners) listener({ kind: "refused", ...refused });
  }

  /** Calls `listener` at each refusal, and at the end of each wait of at least `waitMsMin`. */
  onWait(listener: Listener): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  #sample(clock: Clock): void {
    const proposal = this.#next;
    const sinceMs = this.#nextSinceMs;
    this.#next = undefined;
    this.#waitingSinceMs = proposal && sinceMs;
    proposal?.then(
      () => {
        this.#report(sinceMs, clock.monotonicMs());
        this.#sample(clock);
      },
      () => {
        this.#failures = { sinceMs: this.#failingSinceMs(sinceMs) ?? sinceMs, lastMs: clock.monotonicMs() };
        this.#sample(clock);
      },
    );
  }

  #failingSinceMs(atMs: number): number | undefined {
    const failures = this.#failures;
    return failures !== undefined && atMs - failures.lastMs <= failureMs ? failures.sinceMs : undefined;
  }

  #report(sinceMs: number, nowMs: number): void {
    const failingSinceMs = this.#failingSinceMs(sinceMs);
    this.#failures = undefined;
    const lengthMs = Math.ceil(nowMs - (failingSinceMs ?? sinceMs));
    if (lengthMs < waitMsMin) return;
    for (const listener of this.#listeners) {
      listener({ kind: failingSinceMs === undefined ? "slow" : "failed", lengthMs });
    }
  }
}
