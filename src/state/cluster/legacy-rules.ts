/**
 * Replay of logs in data format 1, whose rules differ from Consul's.
 *
 * Such a log must give the state that it gave when it was written. While the legacy rules hold:
 * - ids of services and checks are case-sensitive, and a node takes the spelling of its last registration;
 * - checks without an id, config entries without a name and further reserved metadata of mesh gateways are stored;
 * - a change of any member of a service or check is stored;
 * - a `cas` of a node or check whose write is refused fails its transaction.
 *
 * The encoding of each registration tells which rules its leader had (`src/fsm/catalog/catalog-commands.ts`).
 * They hold until the next registration, so the log alone decides, on every server alike. Rows stored under them
 * stay afterwards.
 */
import { Table } from "../store/table.ts";
import type { Scope } from "../store/scope.ts";

const key = "legacy-rules";
/** Holds the key while the rules apply. A snapshot carries that in the encoding of its registrations. */
const modes = new Table<string>({
  name: "modes",
  level: "cluster",
  key: (mode) => mode,
  hasNoLastIndex: true,
});

export function hasLegacyRules(scope: Scope): boolean {
  return modes.has(scope, key);
}

export function setLegacyRules(scope: Scope, isLegacy: boolean): void {
  if (!isLegacy) modes.delete(scope, 0, key);
  else if (!hasLegacyRules(scope)) modes.put(scope, 0, key);
}
