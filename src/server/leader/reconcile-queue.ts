import type { ReconcileTarget } from "./reconciler.ts";

/** Queue capacity. Further members are dropped and covered by a full reconciliation. */
const waitingMax = 256;

/** FIFO queue of members to reconcile. Holds each at most once, with its latest event. */
export class ReconcileQueue {
  readonly #waiting = new Map<string, ReconcileTarget>();
  #overflowed = false;

  /** Returns and clears the overflow flag. */
  takeOverflow(): boolean {
    const overflowed = this.#overflowed;
    this.#overflowed = false;
    return overflowed;
  }

  add(target: ReconcileTarget): void {
    const key = target.member.name;
    if (this.#waiting.size >= waitingMax && !this.#waiting.has(key)) {
      this.#overflowed = true;
      return;
    }
    this.#waiting.set(key, target);
  }

  /** Dequeues the oldest member. */
  next(): ReconcileTarget | undefined {
    for (const [key, target] of this.#waiting) {
      this.#waiting.delete(key);
      return target;
    }
    return undefined;
  }
}
