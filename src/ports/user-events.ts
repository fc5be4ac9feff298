/** User event interface of a gossip pool, for the layers above gossip. */

/** Delivery by a push/pull: `late` if this member missed the gossip, `beforeJoin` if it predates the member's join. */
export type EventDelay = "late" | "beforeJoin";

/** A received event, after deduplication. */
export interface PoolEvent {
  readonly lamportTime: number;
  readonly name: string;
  readonly payload: Uint8Array;
  /** Set only for sticky deregistrations, the one kind of event that a join does not skip. */
  readonly delay?: EventDelay;
}

export interface UserEventPool {
  /** Broadcasts an event to every member, including this node. Throws a `ProconsulError` if it is too large. */
  userEvent(name: string, payload: Uint8Array): void;
  /** Calls `listener` for each received event, never reentrantly. Dispose to unsubscribe. */
  onUserEvent(listener: (event: PoolEvent) => void): Disposable;
}

/** A single-member pool that delivers events locally, for agents without gossip and for tests. */
export class SoloEventPool implements UserEventPool {
  readonly #listeners = new Set<(event: PoolEvent) => void>();
  #time = 1;

  userEvent(name: string, payload: Uint8Array): void {
    this.#time += 1;
    for (const listener of this.#listeners) listener({ lamportTime: this.#time, name, payload });
  }

  onUserEvent(listener: (event: PoolEvent) => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => this.#listeners.delete(listener) };
  }
}
