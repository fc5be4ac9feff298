/** Earlier versions of long lists, from which a change is computed or applied. All users of a list share its base. */
import { assert } from "../assert.ts";
import type { MaybeSliced } from "../async/sliced-work.ts";
import { diffLists, type KeyOf, type ListEdits } from "../collections/list-edits.ts";
import type { Derivations, Reservation } from "./budget.ts";

/** An element of a list, without its row. */
export const referenceBytes = 8;

/** Only `ListBases` changes the fields. */
export interface Base {
  /** `undefined` once the base is evicted or has no user. */
  rows: readonly unknown[] | undefined;
  userCount: number;
  bytes: number;
}

export interface BaseCost {
  /** Memory of the rows, unless the state store or another base owns them. */
  readonly rowBytes: number;
  /** The list has been read before. Such a base never gives way to one that may have no second read. */
  readonly isFollowed: boolean;
}

export class ListBases {
  readonly #reservation: Reservation;
  readonly #byRows = new Map<object, Base>();
  /** Bases of first reads, oldest first. */
  readonly #unproven = new Set<Base>();
  #bytes = 0;

  constructor(reservation: Reservation) {
    this.#reservation = reservation;
  }

  /** Returns the base of a list, which the caller must release. Returns `undefined` if it does not fit. */
  retain(rows: readonly unknown[], { rowBytes, isFollowed }: BaseCost): Base | undefined {
    const known = this.#byRows.get(rows);
    if (known !== undefined) return this.use(known);
    const bytes = rows.length * referenceBytes + rowBytes;
    const { bytesMax } = this.#reservation;
    if (bytes > bytesMax) return undefined;
    for (const other of this.#unproven) {
      if (this.#bytes + bytes <= bytesMax) break;
      this.#drop(other);
    }
    if (this.#bytes + bytes > bytesMax) return undefined;
    const base: Base = { rows, userCount: 1, bytes: 0 };
    this.#byRows.set(rows, base);
    if (!isFollowed) this.#unproven.add(base);
    this.#charge(base, bytes);
    return base;
  }

  /** Adds a user, who must release the base. Returns `undefined` if it is gone. */
  use(base: Base | undefined): Base | undefined {
    if (base?.rows === undefined) return undefined;
    assert(base.userCount > 0, "a base without a user has no rows");
    base.userCount += 1;
    this.#unproven.delete(base);
    return base;
  }

  release(base: Base | undefined): void {
    if (base === undefined) return;
    assert(base.userCount > 0, "each user releases a base once");
    base.userCount -= 1;
    if (base.userCount === 0) this.#drop(base);
  }

  /** Charges a base anew, such as only for the rows that its successor lacks. Evicts it if they do not fit. */
  recharge(base: Base, rowBytes: number): void {
    if (base.rows === undefined) return;
    this.#charge(base, base.rows.length * referenceBytes + rowBytes);
    if (this.#bytes > this.#reservation.bytesMax) this.#drop(base);
  }

  #drop(base: Base): void {
    if (base.rows === undefined) return;
    assert(this.#byRows.get(base.rows) === base, "a list has one base");
    this.#byRows.delete(base.rows);
    this.#unproven.delete(base);
    base.rows = undefined;
    this.#charge(base, 0);
  }

  #charge(base: Base, bytes: number): void {
    this.#bytes += bytes - base.bytes;
    base.bytes = bytes;
    this.#reservation.resize(this.#bytes);
  }
}

/** Compares two lists once for all callers. The result lives as long as `after`, and does not keep `before` alive. */
export function sharedEdits<T>(
  retention: Derivations,
  [before, after]: readonly [before: readonly T[], after: readonly T[]],
  keyOf: KeyOf<T>,
): MaybeSliced<ListEdits<T>> {
  const origin = retention.derive(before, "origin", () => Symbol("origin"));
  return retention.deriveWork(after, origin, () => diffLists(before, after, keyOf));
}
