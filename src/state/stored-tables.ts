/** Lists the tables whose snapshot records, quota usage and feature level follow from their declarations. */
import { contenders } from "./coordination/contenders.ts";
import { kvs } from "./kv/tables.ts";
import { sessions } from "./sessions/table.ts";
import type { Scope } from "./store/scope.ts";
import { anyTable, type AnyTable, type TableAddition } from "./store/table.ts";
import { featureLevels } from "../wire/gossip/agent-tags.ts";
import { namespaceScopes } from "./namespaces/table.ts";
import { mirrors } from "./kv/mirrors.ts";

/** In snapshot order. A new table goes last. Consul's other tables have fixed places in `fsm/state-machine.ts`. */
export const storedTables: readonly AnyTable[] = [
  anyTable(sessions),
  anyTable(kvs),
  anyTable(contenders),
  anyTable(mirrors),
];

/** Describes the tables that Consul lacks and that have rows in any namespace. */
export function addedTablesInUse(scope: Scope): readonly TableAddition[] {
  return storedTables.flatMap((table) => {
    const { added } = table.spec;
    if (added === undefined) return [];
    // A namespace itself keeps out the servers below its level.
    const scopes = added.level > featureLevels.namespaces ? namespaceScopes(scope) : [scope];
    return scopes.some((one) => table.scan(one).size > 0) ? added : [];
  });
}
