/**
 * Hides the writes of a command from readers while it is paused.
 *
 * The command writes the store's own data, as any other does. The first write of each slot keeps an O(1) clone, and a
 * pause exchanges the two until the command resumes.
 */
import type { Cloneable, Slot, Slots } from "./slot.ts";

/** A scope that the command has created or discarded, and the map that lists it. */
interface ScopeChange {
  readonly isCreated: boolean;
  readonly scopes: Map<string, Slots>;
  readonly id: string;
  readonly slots: Slots;
}

export class HiddenWrites {
  /** The data that is not in use: that of the last commit while the command runs, and the command's in a pause. */
  readonly #other = new Map<Slots, Slots>();
  readonly #scopeChanges: ScopeChange[] = [];
  #otherIndex: number;
  #isPaused = false;

  /** `index` is the store's highest one. */
  constructor(index: number) {
    this.#otherIndex = index;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Precedes each write of a slot. */
  keep(slots: Slots, slot: Slot<Cloneable>, data: Cloneable): void {
    let other = this.#other.get(slots);
    if (other === undefined) this.#other.set(slots, (other = new Map()));
    if (!other.has(slot)) other.set(slot, data.clone());
  }

  addScopeChange(change: ScopeChange): void {
    this.#scopeChanges.push(change);
  }

  /** Pauses or resumes. Takes the store's highest index, and returns the new one. O(written slots). */
  exchange(index: number): number {
    this.#isPaused = !this.#isPaused;
    for (const [slots, other] of this.#other) {
      for (const [slot, data] of other) {
        other.set(slot, slots.get(slot) as Cloneable);
        slots.set(slot, data);
      }
    }
    const changes = this.#isPaused ? this.#scopeChanges.toReversed() : this.#scopeChanges;
    for (const { scopes, id, slots, isCreated } of changes) {
      if (this.#isPaused === isCreated) scopes.delete(id);
      else scopes.set(id, slots);
    }
    const next = this.#otherIndex;
    this.#otherIndex = index;
    return next;
  }
}
