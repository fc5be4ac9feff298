/** The table of sessions. */
import { Session } from "../../wire/sessions/structs.ts";
import { ownerKey } from "../catalog/tables.ts";
import { trackTenant } from "../namespaces/node-tenants.ts";
import { foldName } from "../store/fold-name.ts";
import { Table } from "../store/table.ts";

/** `byCheck` holds a session under each check that it depends on. */
export const sessions = new Table<Session, "byNode" | "byCheck">({
  name: "sessions",
  level: "scope",
  quota: { Sessions: "rows" },
  key: ({ ID }) => ID.toLowerCase(),
  groups: {
    byNode: ({ Node }) => foldName(Node),
    byCheck: (session) => checkIds(session).map((id) => ownerKey(session.Node, id)),
  },
  logged: ({ key, before, after }) => ({ table: "sessions", key, before, after }),
  onChange: (scope, change) => trackTenant(scope, change, ({ Node }) => Node),
  record: { type: 3, codec: Session, indexOf: ({ ModifyIndex }) => ModifyIndex },
});

/** Returns the checks that the session depends on, from the legacy `Checks` list and the two newer ones. */
export function checkIds(session: Session): readonly string[] {
  const services = (session.ServiceChecks ?? []).map((check) => check.ID);
  return [...(session.Checks ?? []), ...(session.NodeChecks ?? []), ...services];
}
