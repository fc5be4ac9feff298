/** Starts a limited number of items in each turn of the event loop, oldest first. */
export class TurnLimiter<T> {
  readonly #perTurnMax: number;
  readonly #start: (item: T) => void;
  readonly #queued = new Set<T>();
  #startCount = 0;

  constructor(perTurnMax: number, start: (item: T) => void) {
    this.#perTurnMax = perTurnMax;
    this.#start = start;
  }

  /** Starts the item at once if this turn has room. */
  add(item: T): void {
    if (this.#startCount >= this.#perTurnMax) return void this.#queued.add(item);
    if (this.#startCount === 0) setImmediate(() => this.#nextTurn());
    this.#startCount += 1;
    this.#start(item);
  }

  delete(item: T): void {
    this.#queued.delete(item);
  }

  #nextTurn(): void {
    this.#startCount = 0;
    for (const item of this.#queued) {
      if (this.#startCount >= this.#perTurnMax) return;
      this.#queued.delete(item);
      this.add(item);
    }
  }
}
