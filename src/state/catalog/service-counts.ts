/** Counts instances as they are written, since metrics read the totals every few seconds. */
import { consulService } from "../../domain/well-known-names.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";

/** Instances by the exact name of their service. */
export const countsByName = new Cell("service-counts", "scope", () => new OrderedMap<number>());
/** Instances by kind, and under `connect-native`. The ordinary kind "" omits the servers' own service. */
export const countsByKind = new Cell("service-kind-counts", "scope", () => new OrderedMap<number>());

export function countInstance(scope: Scope, row: NodeService | undefined, change: 1 | -1): void {
  if (row === undefined) return;
  add(countsByName.write(scope), row.Service, change);
  const kinds = countsByKind.write(scope);
  if (row.Connect.Native) add(kinds, "connect-native", change);
  if (row.Kind !== "" || row.Service !== consulService) add(kinds, row.Kind, change);
}

function add(counts: OrderedMap<number>, key: string, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
