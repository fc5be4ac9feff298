/**
 * Remembers the waiters for which a barrier has opened, because its key may be deleted before their agents read it.
 *
 * Every server derives this from the log. Snapshots omit it, so it may decide replies, but never a change of the state.
 */
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";
import type { ContenderId } from "./contenders.ts";

export type Arrival = ContenderId & { readonly Round: number };

/** Holds about 30,000 waiters. An agent normally reads its outcome within a round trip. */
const bytesMax = 4 * 1024 * 1024;
const overheadBytes = 80;

class Passages {
  /** The index of each opening, oldest first. */
  #indexes = new Map<string, number>();
  #bytes = 0;

  clone(): Passages {
    const copy = new Passages();
    copy.#indexes = new Map(this.#indexes);
    copy.#bytes = this.#bytes;
    return copy;
  }

  get(id: string): number | undefined {
    return this.#indexes.get(id);
  }

  set(id: string, index: number): void {
    this.delete(id);
    this.#indexes.set(id, index);
    this.#bytes += overheadBytes + id.length;
    if (this.#bytes <= bytesMax) return;
    // Evicts in batches, since an iterator must skip the entries that were deleted before it.
    for (const oldest of this.#indexes.keys()) {
      if (this.#bytes <= 0.9 * bytesMax) break;
      this.delete(oldest);
    }
  }

  delete(id: string): void {
    if (this.#indexes.delete(id)) this.#bytes -= overheadBytes + id.length;
  }
}

const passages = new Cell("barrier-passages", "cluster", () => new Passages());

const idOf = ({ namespace }: Scope, { Session, Round, Key }: Arrival): string =>
  [namespace, Session.toLowerCase(), Round, Key].join("/");

export function recordPassage(scope: Scope, index: number, arrival: Arrival): void {
  passages.write(scope).set(idOf(scope, arrival), index);
}

export function forgetPassage(scope: Scope, arrival: Arrival): void {
  passages.write(scope).delete(idOf(scope, arrival));
}

/** Returns the index at which the waiter passed. */
export function passageIndex(scope: Scope, arrival: Arrival): number | undefined {
  return passages.read(scope.unwatched("the contender changes in the same write")).get(idOf(scope, arrival));
}
