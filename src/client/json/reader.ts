/**
 * Composable JSON decoders.
 *
 *     const toServer = objectOf({ ID: text, Port: number, Tags: listOf(text) });
 *     type Server = Read<typeof toServer>;
 *
 * As in Go, an absent or null value decodes to the zero value, and a wrong type is an error. Agents omit empty fields;
 * a decoded row needs no presence checks. Readers of API structs come from `derive.ts`.
 */
import { mismatch, toList, toRecord, type JsonRecord } from "./shape.ts";

/** Decodes one value; `where` names it in errors. Throws `DecodeError`. */
export type Reader<T> = (value: unknown, where?: string) => T;

/** Result type of a reader. */
export type Read<R> = R extends Reader<infer T> ? T : never;

export const text: Reader<string> = (value, where = "the whole") => {
  if (value === null || value === undefined) return "";
  if (typeof value !== "string") throw mismatch(where, "string", value);
  return value;
};

export const number: Reader<number> = (value, where = "the whole") => {
  if (value === null || value === undefined) return 0;
  if (typeof value !== "number") throw mismatch(where, "number", value);
  return value;
};

/** Decodes a 64-bit integer of an exactly parsed reply. */
export const bigInteger: Reader<bigint> = (value, where = "the whole") => {
  if (value === null || value === undefined) return 0n;
  if (typeof value === "bigint") return value;
  if (typeof value !== "number" || !Number.isInteger(value)) throw mismatch(where, "integer", value);
  return BigInt(value);
};

export const flag: Reader<boolean> = (value, where = "the whole") => {
  if (value === null || value === undefined) return false;
  if (typeof value !== "boolean") throw mismatch(where, "boolean", value);
  return value;
};

/** Decodes a timestamp to Unix milliseconds; `undefined` for Go's zero time. */
export const instant: Reader<number | undefined> = (value, where) => {
  const parsed = text(value, where);
  const ms = parsed === "" || parsed.startsWith("0001-01-01") ? Number.NaN : Date.parse(parsed);
  return Number.isNaN(ms) ? undefined : ms;
};

/** Passes an object through unchanged, for display-only data. */
export const anyObject: Reader<JsonRecord> = toRecord;

export function listOf<T>(item: Reader<T>): Reader<readonly T[]> {
  return (value, where) =>
    toList(value, where).map((one) => item(one, `an element of ${where ?? "the whole"}`));
}

/** Decodes an object with arbitrary keys, such as metadata. */
export function mapOf<T>(item: Reader<T>): Reader<Readonly<Record<string, T>>> {
  return (value, where) => {
    const record = toRecord(value, where);
    return Object.fromEntries(Object.keys(record).map((name) => [name, item(record[name], name)]));
  };
}

/** Decodes an absent value to `undefined`, for fields where that differs from the zero value. */
export function maybe<T>(item: Reader<T>): Reader<T | undefined> {
  return (value, where) => (value === null || value === undefined ? undefined : item(value, where));
}

/** Decodes an object with these fields and drops others. */
export function objectOf<F extends Readonly<Record<string, Reader<unknown>>>>(
  members: F,
): Reader<{ readonly [K in keyof F]: Read<F[K]> }> & { readonly members: F } {
  const entries = Object.entries(members);
  const read = (value: unknown, where?: string): { readonly [K in keyof F]: Read<F[K]> } => {
    const record = toRecord(value, where);
    const row: Record<string, unknown> = {};
    for (const [name, member] of entries) row[name] = member(record[name], name);
    return row as { readonly [K in keyof F]: Read<F[K]> };
  };
  return Object.assign(read, { members });
}

/** Passes any JSON value through. */
export const anyValue: Reader<unknown> = (value) => value;
