/** Encodes a version in a key's flags, or in the port of a service's first instance. */
import type { Subject, View } from "./history.ts";

export interface Row {
  readonly Flags?: number;
  readonly ModifyIndex?: number;
  readonly Service?: { readonly Port: number; readonly ModifyIndex: number };
}

export const subjects: readonly Subject[] = ["key", "quiet", "web", "fleet"];

export function isKey(subject: Subject): boolean {
  return subject === "key" || subject === "quiet";
}

export function pathOf(subject: Subject): string {
  return isKey(subject) ? `/v1/kv/${subject}` : `/v1/health/service/${subject}`;
}

export function topicOf(subject: Subject): string {
  return `${isKey(subject) ? "kv" : "health"}:${subject}`;
}

/** Returns the request line and the body. */
export function writeOf(subject: Subject, version: number, instance = 0): readonly [string, object?] {
  if (isKey(subject)) return [`PUT ${pathOf(subject)}?flags=${version}`];
  const Service = { ID: `${subject}-${instance}`, Service: subject, Port: version };
  const node = { Node: `${subject}-${instance}`, Address: `10.1.0.${instance + 1}` };
  return ["PUT /v1/catalog/register", { ...node, Service }];
}

export function viewOf(rows: readonly Row[]): View {
  let newest: View = { version: 0 };
  for (const row of rows) {
    const version = row.Service?.Port ?? row.Flags ?? 0;
    if (version > newest.version) newest = { version, index: (row.Service ?? row).ModifyIndex };
  }
  return newest;
}
