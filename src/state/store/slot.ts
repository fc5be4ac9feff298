/** The unit of storage in a scope: a table, a history log or the tombstones. */

/**
 * `cluster` data exists once, and every scope sees it. `partition` data exists once for the cluster and once for each
 * peer, and their namespaces share it. `scope` data exists separately in each scope.
 */
export type Level = "cluster" | "partition" | "scope";

/** `clone` must be O(1): snapshots and savepoints call it. */
export interface Cloneable {
  clone(): this | Cloneable;
}

/** Identifies a piece of state and creates its empty value. Slots are constants; the store holds their data. */
export interface Slot<Data extends Cloneable> {
  readonly level: Level;
  create(): Data;
  /** Stands in for the data until the first write. Never modified. */
  readonly empty: Data;
}

export function slot<Data extends Cloneable>(level: Level, create: () => Data): Slot<Data> {
  return { level, create, empty: create() };
}

/** The data of one scope. */
export type Slots = Map<Slot<Cloneable>, Cloneable>;

export function cloneSlots(slots: Slots): Slots {
  return new Map(Array.from(slots, ([key, data]) => [key, data.clone()]));
}
