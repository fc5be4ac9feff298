/**
 * Carries query options in gRPC request metadata, and query metadata in response headers. Other RPCs have both as
 * struct fields.
 *
 *     x-consul-token: …      min-query-index: 7      max-query-time: 5m0s      ▶
 *                                                          ◀ index: 9      knownleader: true      lastcontact: 0s
 *
 * Source: Consul's agent/grpc-external/options.go and querymeta.go (1.16).
 */
import { DecodeError } from "../../lib/errors.ts";
import { parseGoDuration, renderGoDuration } from "../../lib/go/duration.ts";
import type { Codec } from "../schema/codec.ts";

type Kind = "text" | "number" | "flag" | "duration";
type Names = readonly (readonly [member: string, kind: Kind, name: string])[];

const options: Names = [
  ["Token", "text", "x-consul-token"],
  ["MinQueryIndex", "number", "min-query-index"],
  ["MaxQueryTime", "duration", "max-query-time"],
  ["AllowStale", "flag", "allow-stale"],
  ["RequireConsistent", "flag", "require-consistent"],
  ["MaxStaleDuration", "duration", "max-stale-duration"],
  ["Filter", "text", "filter"],
];

/** Omits the consistency level: the caller knows which one it requested. */
const meta: Names = [
  ["Index", "number", "index"],
  ["LastContact", "duration", "lastcontact"],
  ["KnownLeader", "flag", "knownleader"],
  ["ResultsFilteredByACLs", "flag", "resultsfilteredbyacls"],
];

export type Metadata = Readonly<Record<string, string>>;
/** Looks up a lower-case metadata key; "" if absent. */
export type FindMetadata = (name: string) => string;

/** Encodes the query options of a request. */
export const optionsOf = (request: object): Metadata => encodeMetadata(options, request, false);
/** Encodes the query metadata of a response. */
export const metaOf = (reply: object): Metadata => encodeMetadata(meta, reply, true);

/** Merges the query options from the metadata into the request. Throws `DecodeError`. */
export function withOptions<T extends object>(codec: Codec<T>, request: T, find: FindMetadata): T {
  return mergeMetadata(options, { codec, value: request }, find);
}

/** Merges the query metadata from the headers into the response. Throws `DecodeError`. */
export function withMeta<T extends object>(codec: Codec<T>, reply: T, find: FindMetadata): T {
  return mergeMetadata(meta, { codec, value: reply }, find);
}

function encodeMetadata(names: Names, value: object, includesEmpty: boolean): Metadata {
  const members = value as Readonly<Record<string, unknown>>;
  const found = names.flatMap(([member, kind, name]) => {
    const given = members[member];
    if (given === undefined) return [];
    const isEmpty = given === "" || given === 0 || given === false;
    return isEmpty && !includesEmpty ? [] : [[name, textOf(kind, given)] as const];
  });
  return Object.fromEntries(found);
}

function textOf(kind: Kind, value: unknown): string {
  // A duration from the monotonic clock can have a fraction of a nanosecond.
  if (kind === "duration") return renderGoDuration(BigInt(Math.round(value as number)));
  // Metadata must be printable ASCII. No valid token has other characters.
  return String(value).replaceAll(/[^\x20-\x7e]/gu, "?");
}

function mergeMetadata<T extends object>(
  names: Names,
  { codec, value }: { readonly codec: Codec<T>; readonly value: T },
  find: FindMetadata,
): T {
  const found = names.flatMap(([member, kind, name]) => {
    if (!(member in codec.zero)) return [];
    // Consul before 1.16 writes option names without hyphens.
    const text = find(name) || find(name.replaceAll("-", ""));
    return text === "" ? [] : [[member, valueOf(kind, text, name)] as const];
  });
  return { ...value, ...Object.fromEntries(found) };
}

function valueOf(kind: Kind, text: string, name: string): unknown {
  switch (kind) {
    case "text":
      return text;
    case "flag":
      return text === "true" || text === "1";
    case "duration":
      return Number(parseGoDuration(text));
    case "number": {
      const value = Number(text);
      if (!Number.isSafeInteger(value) || value < 0) {
        throw new DecodeError(`grpc: ${name} is not a number: ${text}`);
      }
      return value;
    }
  }
}
