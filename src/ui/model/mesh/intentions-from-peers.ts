/**
 * Edits intentions whose source is in a peer cluster. They can be written only through the destination's
 * `service-intentions` config entry. Unknown fields are preserved.
 */
import * as wireIntentions from "../../../wire/structs/config/intentions.ts";
import { toList, toRecord, type JsonRecord } from "../../../client/json/shape.ts";
import { pickOf } from "../../../client/json/derive.ts";
import type { Endpoints } from "./intentions.ts";
import { relativeName, splitRelativeName } from "./relative-names.ts";

const toSource = pickOf(wireIntentions.SourceIntention, { Name: true, Namespace: true, Peer: true });

const sourcesOf = (entry: JsonRecord | undefined): readonly JsonRecord[] =>
  toList(entry?.["Sources"] ?? []).map((row) => toRecord(row));

const isOf = (entry: JsonRecord | undefined, row: JsonRecord, { source, peer = "" }: Endpoints): boolean => {
  const { Name, Namespace, Peer } = toSource(row);
  return relativeName(toSource(entry ?? {}).Namespace, Namespace, Name) === source && Peer === peer;
};

/** Writable fields of an intention. */
export interface IntentionBody {
  readonly Action?: unknown;
  readonly Permissions?: unknown;
  readonly Description?: unknown;
}

/** Returns the entry with this intention added, replacing one for the same source. */
export function withSource(entry: JsonRecord | undefined, ends: Endpoints, body: IntentionBody): JsonRecord {
  const { Action, Permissions, Description } = body;
  const fields = { Description, ...(Permissions === undefined ? { Action } : { Permissions }) };
  const { name: Name, namespace: Namespace } = splitRelativeName(ends.source);
  const fresh = { Name, Namespace, Peer: ends.peer, ...fields };
  const sources = sourcesOf(entry);
  const Sources = sources.some((row) => isOf(entry, row, ends))
    ? sources.map((row) => {
        if (!isOf(entry, row, ends)) return row;
        const { Action: _, Permissions: __, ...rest } = row;
        return { ...rest, ...fields };
      })
    : [...sources, fresh];
  return { ...entry, Kind: "service-intentions", Name: ends.destination, Sources };
}

/** Returns the entry without this intention, or undefined if none remain. */
export function withoutSource(entry: JsonRecord | undefined, ends: Endpoints): JsonRecord | undefined {
  const Sources = sourcesOf(entry).filter((row) => !isOf(entry, row, ends));
  return Sources.length === 0 ? undefined : { ...entry, Sources };
}
