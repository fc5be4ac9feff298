/** Editable JSON of a prepared query. */
import type { JsonRecord } from "../../../client/json/shape.ts";

/** Stands for the stored token. The servers send the same text to a reader without `acl:write`. */
export const hiddenToken = "<hidden>";

/** A filter with an empty value still requires its key. */
const filterFields = new Set(["NodeMeta", "ServiceMeta"]);

/** Omits the token's secret, empty fields, and those that the servers assign. */
export function renderQueryText(query: JsonRecord): string {
  const { ID: _id, CreateIndex: _created, ModifyIndex: _modified, ...rest } = query;
  return `${JSON.stringify(withoutEmpty({ ...rest, Token: rest["Token"] ? hiddenToken : "" }), null, 2)}\n`;
}

/** Gives an edited definition the ID of the stored query, and its token in place of the mask. */
export function applyDefinition(stored: JsonRecord, edited: JsonRecord): JsonRecord {
  const keepsToken = edited["Token"] === hiddenToken && Boolean(stored["Token"]);
  return { ...edited, ID: stored["ID"], ...(keepsToken && { Token: stored["Token"] }) };
}

function withoutEmpty(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(withoutEmpty);

  const entries = Object.entries(value)
    .map(([name, member]) => [name, filterFields.has(name) ? member : withoutEmpty(member)] as const)
    .filter(([, member]) => !isEmpty(member));
  return Object.fromEntries(entries);
}

function isEmpty(value: unknown): boolean {
  if (value === null || value === "" || value === 0 || value === false) return true;
  return typeof value === "object" && Object.keys(value).length === 0;
}
