/** Rules and conversions that both ends of a patch share. */
import { forEachSliced, mapSliced, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { estimateOwnBytes } from "../../lib/retention/reply-size.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import type { Collection, MapEntry, ReplyList } from "../../wire/rpc/patches/reply-list.ts";
import { emptyRecord } from "../../wire/schema/codec.ts";
import { sortKeys } from "../../wire/schema/json-sliced.ts";

export type Rows = readonly unknown[];

export interface ListRequest {
  readonly Token?: string;
  readonly Source?: { readonly Node: string };
}

const noRows: Rows = [];

function isMap(collection: Collection): collection is Readonly<Record<string, unknown>> {
  return collection !== null && !Array.isArray(collection);
}

/** Returns the same list for each use of a collection. */
export function rowsOf(retention: Retention, collection: Collection): MaybeSliced<Rows> {
  if (!isMap(collection)) return collection ?? noRows;
  return retention.deriveWork<Rows>(collection, "entries", () =>
    mapSliced(sortKeys(Object.keys(collection)), (key): MapEntry => [key, collection[key]]),
  );
}

/** Estimates the memory of rows. Those with raw bytes differ too much in size for a sample. */
export function* bytesOf(list: ReplyList, rows: Rows): SlicedWork<number> {
  if (list.detach === undefined) return estimateOwnBytes(rows);
  let bytes = 0;
  yield* forEachSliced(rows, (row) => (bytes += estimateOwnBytes(row)));
  return bytes;
}

/** Converts rows back into a collection of the same kind as `like`. */
export function collectionOf(retention: Retention, rows: Rows, like: Collection): MaybeSliced<Collection> {
  return isMap(like) ? retention.deriveWork(rows, "map", () => mapOf(rows as readonly MapEntry[])) : rows;
}

function* mapOf(entries: readonly MapEntry[]): SlicedWork<Collection> {
  const map = emptyRecord<unknown>();
  yield* forEachSliced(entries, ([key, value]) => (map[key] = value));
  return map;
}

/**
 * Returns the token if a reply may lack hidden rows, which an anonymous caller is not told. All other tokens get the
 * same list, and share one series.
 */
export function audienceOf({ Token = "" }: ListRequest, reply: unknown): string | undefined {
  const { ResultsFilteredByACLs } = reply as { readonly ResultsFilteredByACLs?: boolean };
  return Token === "" || ResultsFilteredByACLs === true ? Token : undefined;
}

/** Calls `use` for each confirmation of a ticket, which keeps the base of a retained reply from going idle. */
export function onEachUse(dependency: Dependency, use: () => void): Dependency {
  return {
    confirm: () => {
      use();
      return dependency.confirm();
    },
    [Symbol.dispose]: () => dependency[Symbol.dispose](),
  };
}
