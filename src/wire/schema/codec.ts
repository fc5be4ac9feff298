/**
 * Codecs convert values between TypeScript, MessagePack and the HTTP API's JSON.
 *
 * `struct()` composes them, so each field list is declared once. Go's zero values are explicit: an absent string is "",
 * and an absent list, map, pointer or byte slice is `null` (peers and clients distinguish `null` from empty).
 */
import { DecodeError } from "../../lib/errors.ts";
import { MsgpackReader, type Origin } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import { jsonText, type JsonWriter, type WriteJson } from "./json-writer.ts";
import type { Shape } from "./shape.ts";

/** A parsed JSON document. Integers that do not fit a double arrive as `bigint`. */
export type JsonValue = null | boolean | number | bigint | string | readonly JsonValue[] | JsonObject;
export interface JsonObject {
  readonly [key: string]: JsonValue;
}

/** Scalar types. In JSON, `bytes` is base64 and `time` is RFC 3339. */
export type ScalarKind = "text" | "bool" | "int" | "float" | "duration" | "time" | "bytes" | "any";

/** Type description of a codec, for deriving configuration file schemas and the API reference. */
export type Form =
  // `only`: the single allowed string.
  | { readonly kind: ScalarKind; readonly only?: string }
  | { readonly kind: "list"; readonly item: Codec<unknown> }
  | { readonly kind: "map"; readonly item: Codec<unknown> }
  | {
      readonly kind: "struct";
      readonly name: string;
      readonly members: readonly FormMember[];
      /** Zero value, including internal fields. */
      readonly zero: object;
    };

/** A user-visible struct field. */
export interface FormMember {
  readonly name: string;
  readonly codec: Codec<unknown>;
  /** Name in configuration files; `null` if it cannot be set there. */
  readonly file: string | null;
  /** Omitted from JSON if empty. */
  readonly omitEmpty: boolean;
  /** Protobuf field number, if declared. */
  readonly proto: number | undefined;
  /** Version that introduced the field, if Consul 1.16 lacks it. */
  readonly since: string | undefined;
}

/** Converts values of one type. Methods never retain or modify the value. */
export interface Codec<T> {
  /** Go's zero value of this type, shared and frozen where it is an object. */
  readonly zero: T;
  /** Structure for filter expressions; `undefined` if opaque to them. */
  readonly shape?: Shape | undefined;
  /** `undefined` for internal types. */
  readonly form?: Form | undefined;
  /** Tests whether `omitempty` would drop the value. */
  isEmpty(value: T): boolean;
  encode(writer: MsgpackWriter, value: T): void;
  /** Throws `DecodeError`. Bytes may alias the reader's buffer. */
  decode(reader: MsgpackReader): T;
  /** JSON text as Go's encoder prints it. */
  json(value: T): string;
  /** Writes the same as `json`, without a string in between. Override both or neither. */
  writeJson?(writer: JsonWriter, value: T): void;
  /**
   * Converts parsed JSON by the rules of Go's decoder. `path` locates errors, and `origin` defaults to `stored`. Throws
   * `DecodeError`.
   */
  fromJson(value: JsonValue, path: string, origin?: Origin): T;
}

/** The TypeScript type that a codec converts. */
export type Infer<C> = C extends Codec<infer T> ? T : never;

/** Encodes `value` into a new buffer. An `outer` writer, which will embed the bytes, learns of their added field. */
export function encodeMsgpack<T>(
  codec: Pick<Codec<T>, "encode">,
  value: T,
  outer?: MsgpackWriter,
): Uint8Array {
  const writer = new MsgpackWriter();
  codec.encode(writer, value);
  outer?.recordAddition(writer.addedField);
  return writer.take();
}

/** Decodes exactly one value that fills `bytes`. Throws `DecodeError`. */
export function decodeMsgpack<T>(codec: Codec<T>, bytes: Uint8Array): T {
  const reader = new MsgpackReader(bytes);
  const value = codec.decode(reader);
  reader.expectEnd();
  return value;
}

export function writeJson<T>(writer: JsonWriter, codec: Codec<T>, value: T): void {
  if (codec.writeJson === undefined) writer.raw(codec.json(value));
  else codec.writeJson(writer, value);
}

/** Derives both JSON methods of a codec from one function. */
export function jsonMethods<T>(write: WriteJson<T>): Pick<Codec<T>, "json" | "writeJson"> {
  return { writeJson: write, json: (value) => jsonText(write, value) };
}

/** Creates a JSON type mismatch error, worded as by Go's decoder. */
export function jsonMismatch(value: JsonValue, path: string, wanted: string): DecodeError {
  const location = path === "" ? "value" : `struct field ${path}`;
  return new DecodeError(`json: cannot unmarshal ${kindOfJson(value)} into Go ${location} of type ${wanted}`);
}

/** `Array.isArray` for read-only JSON arrays, which the library's type guard does not cover. */
export function isJsonArray(value: JsonValue): value is readonly JsonValue[] {
  return Array.isArray(value);
}

export function isJsonObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A record without a prototype, so that keys such as `__proto__` are only keys. */
export function emptyRecord<T>(): Record<string, T> {
  return Object.create(null) as Record<string, T>;
}

function kindOfJson(value: JsonValue): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  if (typeof value === "boolean") return "bool";
  if (typeof value === "bigint") return "number";
  return typeof value;
}

/** Names of the fields of `T` that hold a `Value`. */
export type FieldOf<T, Value> = { [Name in keyof T & string]: T[Name] extends Value ? Name : never }[keyof T &
  string];
