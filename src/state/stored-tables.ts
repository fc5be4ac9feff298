/** Lists the tables whose snapshot records, quota usage and feature level follow from their declarations. */
import { contenders } from "./locks/contenders.ts";
import { kvs } from "./kv/tables.ts";
import { sessions } from "./sessions/table.ts";
import type { Scope } from "./store/scope.ts";
import { anyTable, type AddedRows, type AnyTable } from "./store/table.ts";
import { featureLevels } from "../wire/gossip/agent-tags.ts";
import { namespaceScopes } from "./namespaces/table.ts";
import { mirrors } from "./mirrors/mirrors.ts";
import { queueSettings } from "./queues/settings.ts";

/** In snapshot order. A new table goes last. Consul's other tables have fixed places in `fsm/state-machine.ts`. */
export const storedTables: readonly AnyTable[] = [
  anyTable(sessions),
  anyTable(kvs),
  anyTable(contenders),
  anyTable(mirrors),
  anyTable(queueSettings),
];

/** Describes the tables and groups that Consul lacks and that have rows in any namespace. */
export function addedTablesInUse(scope: Scope): readonly AddedRows[] {
  return storedTables.flatMap((table) => {
    const { addedGroup, added = addedGroup } = table.spec;
    if (added === undefined) return [];
    // A namespace itself keeps out the servers below its level.
    const scopes = added.level > featureLevels.namespaces ? namespaceScopes(scope) : [scope];
    const hasRows = (one: Scope): boolean =>
      (addedGroup === undefined ? table.scan(one) : table.scanIndex(one, addedGroup.group)).size > 0;
    return scopes.some(hasRows) ? added : [];
  });
}
