/**
 * Remembers the waiters for which a barrier has opened, because its key may be deleted before their agents read it.
 *
 * Every server derives this from the log. Snapshots omit it, so it may decide replies, but never a change of the state.
 */
import { must } from "../../lib/assert.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";
import type { ContenderId } from "./contenders.ts";

export type Arrival = ContenderId & { readonly Round: number };

/** Holds about 30,000 waiters. An agent normally reads its outcome within a round trip. */
const bytesMax = 4 * 1024 * 1024;
const overheadBytes = 80;
/** Any safe integer fits, in base 36. */
const ageDigits = 11;

class Passages {
  /** The index of each opening, and its key in `#idsByAge`. */
  #openings = new OrderedMap<{ readonly index: number; readonly age: string }>();
  /** Oldest first. */
  #idsByAge = new OrderedMap<string>();
  #setCount = 0;
  #bytes = 0;

  clone(): Passages {
    const copy = new Passages();
    copy.#openings = this.#openings.clone();
    copy.#idsByAge = this.#idsByAge.clone();
    copy.#setCount = this.#setCount;
    copy.#bytes = this.#bytes;
    return copy;
  }

  get(id: string): number | undefined {
    return this.#openings.get(id)?.index;
  }

  set(id: string, index: number): void {
    this.delete(id);
    const age = (this.#setCount += 1).toString(36).padStart(ageDigits, "0");
    this.#openings.set(id, { index, age });
    this.#idsByAge.set(age, id);
    this.#bytes += overheadBytes + id.length;
    while (this.#bytes > bytesMax) {
      this.delete(must(this.#idsByAge.first(), "counted bytes have an opening"));
    }
  }

  delete(id: string): void {
    const opening = this.#openings.get(id);
    if (opening === undefined) return;
    this.#openings.delete(id);
    this.#idsByAge.delete(opening.age);
    this.#bytes -= overheadBytes + id.length;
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
