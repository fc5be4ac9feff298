/** Lists the tables whose snapshot records, quota usage and feature level follow from their declarations. */
import { contenders } from "./locks/contenders.ts";
import { kvs } from "./kv/tables.ts";
import { sessions } from "./sessions/table.ts";
import type { Scope } from "./store/scope.ts";
import { anyTable, type AddedRows, type AnyTable } from "./store/table.ts";
import { namespaceScopes } from "./namespaces/table.ts";
import { mirrors } from "./mirrors/mirrors.ts";
import { queueSettings } from "./queues/settings.ts";
import { features } from "../wire/gossip/features.ts";
import { overrides } from "./overrides/table.ts";
import { invitations, invitationUses } from "./joining/invitations.ts";

/** In snapshot order. A new table goes last. Consul's other tables have fixed places in `fsm/state-machine.ts`. */
export const storedTables: readonly AnyTable[] = [
  anyTable(sessions),
  anyTable(kvs),
  anyTable(contenders),
  anyTable(mirrors),
  anyTable(queueSettings),
  anyTable(overrides),
  anyTable(invitations),
  anyTable(invitationUses),
];

/** Describes the tables and groups that Consul lacks and that have rows in any namespace. */
export function addedTablesInUse(scope: Scope): readonly AddedRows[] {
  const inUse = (added: AddedRows, countIn: (one: Scope) => number): readonly AddedRows[] => {
    // A namespace itself keeps out the servers below its level.
    const scopes = added.level > features.namespaces.level ? namespaceScopes(scope) : [scope];
    return scopes.some((one) => countIn(one) > 0) ? [added] : [];
  };
  return storedTables.flatMap((table) => {
    const { added, addedGroups = [] } = table.spec;
    return [
      ...(added === undefined ? [] : inUse(added, (one) => table.scan(one).size)),
      ...addedGroups.flatMap((rows) => inUse(rows, (one) => table.scanIndex(one, rows.group).size)),
    ];
  });
}
