import { Backoff } from "../../lib/async/backoff.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { isTransient, problemOf, type Problem } from "./problem.ts";

/** A transient failure and the delay until the retry. */
export interface TransientFailure {
  readonly kind: "failure";
  readonly problem: Problem;
  /** The error that `problem` classifies. */
  readonly error: ProconsulError;
  readonly retryMs: number;
}

/** Decides whether and when a watch or stream retries. */
export type WatchRetry = Pick<Retry, "succeeded" | "recordFailure">;

/** Exponential backoff: 1, 2, 4, 8, 15, 15 … seconds. */
export class Retry {
  readonly #backoff = new Backoff({ firstMs: 1_000, maxMs: 15_000 });

  /** Resets the backoff. */
  succeeded(): void {
    this.#backoff.reset();
  }

  /** Counts a failure and returns the delay; `undefined` if it is not retryable. */
  next(problem: Problem): number | undefined {
    return isTransient(problem) ? this.#backoff.nextMs() : undefined;
  }

  /** Describes a retryable failure. Rethrows any other. */
  recordFailure(error: unknown): TransientFailure {
    const problem = problemOf(error);
    const retryMs = problem === undefined ? undefined : this.next(problem);
    if (problem === undefined || retryMs === undefined || !(error instanceof ProconsulError)) throw error;
    return { kind: "failure", problem, error, retryMs };
  }
}
