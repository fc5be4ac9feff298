/** Tables whose rows stay encoded, so that the fields of a newer server survive in the state and in snapshots. */
import type { Encoded } from "../../wire/schema/encoded.ts";
import type { Scope } from "./scope.ts";
import type { Change, Table } from "./table.ts";

export interface RaftIndexes {
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
}

/**
 * Stores a row with its indexes, and returns the change. Ignores a row without a key: Consul's tables reject it, and no
 * leader sends one.
 */
export function upsertEncoded<T extends RaftIndexes, Group extends string, Unique extends string>(
  scope: Scope,
  table: Table<Encoded<T>, Group, Unique>,
  { row, index }: { readonly row: Encoded<T>; readonly index: number },
): Change<Encoded<T>> {
  const key = table.spec.key(row);
  if (key === "") return { key, index, before: undefined, after: undefined };
  const before = table.get(scope, key);
  const after = row.with({
    CreateIndex: before?.get("CreateIndex") ?? index,
    ModifyIndex: index,
  } as Partial<T>);
  table.put(scope, index, after);
  return { key, index, before, after };
}
