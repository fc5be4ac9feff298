/** Declares the list of a reply that agents exchange as patches. */
import type { KeyOf } from "../../../lib/collections/list-edits.ts";
import type { Codec } from "../../schema/codec.ts";

/** A map counts as the list of its entries in key order. */
export type Collection = readonly unknown[] | Readonly<Record<string, unknown>> | null;
export type MapEntry = readonly [key: string, value: unknown];

/** The types are erased, so that registries can hold any method. */
export interface ReplyList {
  get(reply: unknown): Collection;
  with<R>(reply: R, list: Collection): R;
  keyOf(row: unknown): string;
  /** Copies the bytes of a decoded row, which would keep its whole message in memory. */
  detach?(row: unknown): unknown;
}

type RowOf<C> = C extends readonly (infer Row)[] ? Row : MapEntry;

/** Declares the list or map in a field of a struct. */
export function listIn<S, Field extends keyof S & string>(
  _struct: Codec<S>,
  field: Field,
  keyOf: KeyOf<RowOf<NonNullable<S[Field]>>>,
): ReplyList {
  return {
    get: (reply: S) => reply[field] as Collection,
    with: (reply, list) => ({ ...reply, [field]: list }),
    keyOf,
  };
}

/** Declares a list within the field `NodeServices`, which may be null. */
export function inNodeServices(inner: ReplyList): ReplyList {
  const ownerOf = (reply: unknown): object | null =>
    (reply as { readonly NodeServices: object | null }).NodeServices;
  return {
    ...inner,
    get: (reply) => ownerOf(reply) && inner.get(ownerOf(reply)),
    with: (reply, list) => ({ ...reply, NodeServices: inner.with(ownerOf(reply), list) }),
  };
}
