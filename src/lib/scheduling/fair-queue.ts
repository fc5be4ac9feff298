/**
 * Orders the waiting steps. The agent's own share has every other turn, and the callers have the rest in rotation.
 * Within a share, the queues rotate too: each step of a join would otherwise wait behind thousands of woken queries.
 */
import { Fifo } from "../collections/fifo.ts";
import { boundedKey } from "./callers.ts";
import type { SlicerQueue } from "./slicer.ts";

/** In order of priority. Each woken query may create one, so it is not a map. */
type Share<T> = { readonly name: SlicerQueue; readonly steps: Fifo<T> }[];

export class FairQueue<T> {
  readonly #own: Share<T> = [];
  readonly #callers = new Map<string, Share<T>>();
  readonly #rotation = new Fifo<string>();
  /** Rejoins the rotation after its turn, behind the callers that have arrived meanwhile. */
  #lastCaller: string | undefined;
  #wasOwnTurn = false;

  /** An `undefined` caller is the agent itself. */
  push(caller: string | undefined, queue: SlicerQueue, step: T): void {
    const share = caller === undefined ? this.#own : this.#shareOf(boundedKey(this.#callers, caller));
    let steps = share.find(({ name }) => name === queue)?.steps;
    if (steps === undefined) share.push({ name: queue, steps: (steps = new Fifo<T>()) });
    steps.push(step);
  }

  /** Returns the queue whose turn begins, or `undefined` if all are empty. */
  nextTurn(): Fifo<T> | undefined {
    const turn = this.#wasOwnTurn ? this.#callersTurn() : undefined;
    const own = turn === undefined ? rotate(this.#own) : undefined;
    this.#wasOwnTurn = own !== undefined;
    return turn ?? own ?? this.#callersTurn();
  }

  #shareOf(caller: string): Share<T> {
    let share = this.#callers.get(caller);
    if (share !== undefined) return share;
    this.#rotation.push(caller);
    this.#callers.set(caller, (share = []));
    return share;
  }

  #callersTurn(): Fifo<T> | undefined {
    if (this.#lastCaller !== undefined) this.#rotation.push(this.#lastCaller);
    while ((this.#lastCaller = this.#rotation.shift()) !== undefined) {
      const turn = rotate(this.#shareOf(this.#lastCaller));
      if (turn !== undefined) return turn;
      this.#callers.delete(this.#lastCaller);
    }
    return undefined;
  }
}

function rotate<T>(share: Share<T>): Fifo<T> | undefined {
  for (let queue = share.shift(); queue !== undefined; queue = share.shift()) {
    if (queue.steps.first === undefined) continue;
    share.push(queue);
    return queue.steps;
  }
  return undefined;
}
