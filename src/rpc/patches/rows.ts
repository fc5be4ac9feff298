/** Rules and conversions that both ends of a patch share. */
import {
  forEachSliced,
  mapSliced,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { hashText } from "../../lib/retention/recurrence.ts";
import { estimateOwnBytes } from "../../lib/retention/reply-size.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import type { Collection, MapEntry, ReplyList } from "../../wire/rpc/patches/reply-list.ts";
import { emptyRecord } from "../../wire/schema/codec.ts";
import { sortKeys } from "../../wire/schema/json-sliced.ts";
import { queryOptions } from "../../wire/structs/common.ts";

export type Rows = readonly unknown[];

export interface ListRequest {
  readonly Token?: string;
  readonly AllowStale?: boolean;
  readonly MinQueryIndex?: number;
  readonly Source?: { readonly Node: string };
}

/** A shorter list always goes whole. */
const rowsMin = 16;

const noRows: Rows = [];

function isMap(collection: Collection): collection is Readonly<Record<string, unknown>> {
  return collection !== null && !Array.isArray(collection);
}

export function isLong(collection: Collection): boolean {
  return (isMap(collection) ? Object.keys(collection) : (collection ?? noRows)).length >= rowsMin;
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
  yield* forEachSliced(rows, (row) => {
    bytes += estimateOwnBytes(row);
  });
  return bytes;
}

/** Adds up the hashes of the rows' keys. Equal lists have equal sums, and a patch updates a sum from its own rows. */
export function* sumOfKeys(list: ReplyList, rows: Rows): SlicedWork<number> {
  let sum = 0;
  yield* forEachSliced(rows, (row) => {
    sum += hashText(list.keyOf(row));
  });
  return sum;
}

export function* isSameRows(one: Rows, other: Rows): SlicedWork<boolean> {
  if (one === other || one.length !== other.length) return one === other;
  for (let at = 0, steps = 0; at < one.length; at += 1) {
    if (one[at] === other[at]) continue;
    if (!isSameValue(one[at], other[at])) return false;
    steps += 1;
    if (steps % stepsPerYield === 0) yield;
  }
  return true;
}

/** Converts rows back into a collection of the same kind as `like`. */
export function collectionOf(retention: Retention, rows: Rows, like: Collection): MaybeSliced<Collection> {
  return isMap(like) ? retention.deriveWork(rows, "map", () => mapOf(rows as readonly MapEntry[])) : rows;
}

function* mapOf(entries: readonly MapEntry[]): SlicedWork<Collection> {
  const map = emptyRecord<unknown>();
  yield* forEachSliced(entries, ([key, value]) => {
    map[key] = value;
  });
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

/** Names the rows that a request selects. Two queries with one name would get longer patches, but right ones. */
export function queryOf(
  { name, namespace = "" }: Pick<RpcMethod<unknown, unknown>, "name" | "namespace">,
  request: ListRequest,
): string {
  const fields = request as Readonly<Record<string, unknown>>;
  let query = `${name} ${namespace} ${request.Source?.Node ?? ""}`;
  for (const field in fields) {
    const value = fields[field];
    if (!value || field === "Source" || (field in queryOptions && field !== "Filter")) continue;
    query += ` ${field}=${JSON.stringify(value)}`;
  }
  return query;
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
