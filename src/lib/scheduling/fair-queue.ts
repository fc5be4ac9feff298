/**
 * Orders the waiting steps. The agent's own share has every other turn, and the callers have the rest in rotation.
 * Within a share, the queues rotate too: each step of a join would otherwise wait behind thousands of woken queries.
 */
import { Fifo } from "../collections/fifo.ts";
import { getOrCreate } from "../collections/get-or-create.ts";
import { boundedKey } from "./callers.ts";
import type { SlicerQueue } from "./slicer.ts";

/** In order of priority. */
type Share<T> = Map<SlicerQueue, Fifo<T>>;

export class FairQueue<T> {
  readonly #own: Share<T> = new Map();
  readonly #callers = new Map<string, Share<T>>();
  readonly #rotation = new Fifo<string>();
  /** Rejoins the rotation after its turn, behind the callers that have arrived meanwhile. */
  #lastCaller: string | undefined;
  #wasOwnTurn = false;

  /** An `undefined` caller is the agent itself. */
  push(caller: string | undefined, queue: SlicerQueue, step: T): void {
    const share = caller === undefined ? this.#own : this.#shareOf(boundedKey(this.#callers, caller));
    getOrCreate(share, queue, () => new Fifo<T>()).push(step);
  }

  /** Returns the queue whose turn begins, or `undefined` if all are empty. */
  nextTurn(): Fifo<T> | undefined {
    const turn = this.#wasOwnTurn ? this.#callersTurn() : undefined;
    const own = turn === undefined ? rotate(this.#own) : undefined;
    this.#wasOwnTurn = own !== undefined;
    return turn ?? own ?? this.#callersTurn();
  }

  #shareOf(caller: string): Share<T> {
    if (!this.#callers.has(caller)) this.#rotation.push(caller);
    return getOrCreate(this.#callers, caller, (): Share<T> => new Map());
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
  for (const [name, queue] of share) {
    share.delete(name);
    if (queue.first === undefined) continue;
    share.set(name, queue);
    return queue;
  }
  return undefined;
}
