/**
 * Derives the client's row types from the wire structs. Only types are imported, so the UI bundle does not grow.
 *
 *     type Node = Row<wire.Node>;
 *     const toNode = rowOf<Node>({ ID: text, … });
 *
 * Adding, removing or changing a struct field is then a compile error at the reader.
 */
import { objectOf, type Reader } from "./json/reader.ts";

/** A wire value after JSON and a reader: null becomes the zero value, and bytes are Base64. */
type Decoded<T> = T extends null
  ? never
  : T extends Uint8Array
    ? string
    : T extends readonly (infer Item)[]
      ? readonly Decoded<Item>[]
      : T extends object
        ? { readonly [K in keyof T]: Decoded<T[K]> }
        : T;

/** The row of a wire struct. `Own` adds fields, and replaces those whose JSON form differs, such as times. */
export type Row<Wire, Own = unknown> = Decoded<Omit<Wire, keyof Own | OptionalNamespace<Wire>>> &
  Readonly<Own>;

/** The rows of a read are in the namespace that it named, so a row has that field only if `Own` adds it. */
type OptionalNamespace<Wire> = Wire extends { readonly Namespace: string } ? never : "Namespace";

/** One reader per field of a row. */
export type Readers<T> = { readonly [K in keyof T]-?: Reader<T[K]> };

/** Like `objectOf`, but the row type dictates the fields. */
export function rowOf<T>(members: NoInfer<Readers<T>>): Reader<T> {
  return objectOf(members as Readonly<Record<string, Reader<unknown>>>) as Reader<unknown> as Reader<T>;
}
