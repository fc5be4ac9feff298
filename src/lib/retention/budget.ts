/** The interfaces of `Retention` that its own parts use. */
import type { MaybeSliced } from "../async/sliced-work.ts";

/** A part of the budget for a cache that evicts by its own rules, such as one that must outlast an outage. */
export interface Reservation {
  readonly bytesMax: number;
  /** Reports the cache's size. The maps use whatever it leaves, so this may evict their entries. */
  resize(bytes: number): void;
}

export interface Derivations {
  derive<T>(source: object, variant: unknown, compute: () => T): T;
  deriveWork<T>(source: object, variant: unknown, compute: () => MaybeSliced<T>): MaybeSliced<T>;
}
