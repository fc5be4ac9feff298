/** Editable JSON of a prepared query, without server-assigned fields. */
import type { PreparedQuery } from "../../../client/queries/queries.ts";

/** Placeholder ID of a new query. Real IDs are UUIDs. */
export const newQueryId = "create";

/** Template for a new query. */
export const firstDraft = `${JSON.stringify(
  { Name: "web", Service: { Service: "web", OnlyPassing: true, Failover: { NearestN: 2 } } },
  null,
  2,
)}\n`;

/** Renders the editable fields of a definition, omitting empty ones. */
export function draftOf(definition: PreparedQuery): string {
  const { ID: _id, CreateIndex: _created, ModifyIndex: _modified, ...rest } = definition;
  return `${JSON.stringify(withoutEmpty(rest), null, 2)}\n`;
}

function withoutEmpty(value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value)
    .map(([name, member]) => [name, withoutEmpty(member)] as const)
    .filter(([, member]) => !isEmpty(member));
  return Object.fromEntries(entries);
}

function isEmpty(value: unknown): boolean {
  if (value === null || value === "" || value === 0 || value === false) return true;
  return typeof value === "object" && Object.keys(value).length === 0;
}
