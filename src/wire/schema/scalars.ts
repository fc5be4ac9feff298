/** Codecs of single values. Each names the Go type whose wire and JSON forms it has. */
import type { LocalName } from "../../domain/qualified-name.ts";
import { displayText, utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { lacksUnit, missingUnitText } from "../../lib/duration.ts";
import { parseGoDuration, renderGoDuration } from "../../lib/go/duration.ts";
import { int64Max, int64Min, uint64Max } from "../../lib/go/integers.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import type { Origin } from "../msgpack/reader.ts";
import { jsonMismatch, type Codec, type JsonValue } from "./codec.ts";
import { quoteJson } from "./json-text.ts";

/** Go `string`. */
export const str: Codec<string> = {
  zero: "",
  shape: { kind: "text" },
  form: { kind: "text" },
  isEmpty: (value) => value === "",
  encode: (writer, value) => writer.text(value),
  decode: (reader) => reader.text(),
  json: quoteJson,
  writeJson: (writer, value) => writer.string(value),
  fromJson: (value, path) => {
    if (typeof value !== "string") throw jsonMismatch(value, path, "string");
    // Replace lone surrogates with U+FFFD now, as Go does. Otherwise only readers of the Raft log would see the
    // replacement.
    return value.toWellFormed();
  },
};

/**
 * A service name whose namespace is in another field.
 *
 * @alias
 */
export const bareName: Codec<LocalName> = str;

/** Go `string` that need not be UTF-8: KV keys. JSON shows it as text. */
export const byteStr: Codec<ByteString> = {
  zero: "" as ByteString,
  form: { kind: "text" },
  isEmpty: (value) => value === "",
  encode: (writer, value) => writer.byteText(value),
  decode: (reader) => reader.byteText(),
  json: (value) => quoteJson(displayText(value)),
  fromJson: (value, path) => utf8ByteString(str.fromJson(value, path)),
};

/** Go `bool`. */
export const bool: Codec<boolean> = {
  zero: false,
  shape: { kind: "bool" },
  form: { kind: "bool" },
  isEmpty: (value) => !value,
  encode: (writer, value) => writer.bool(value),
  decode: (reader) => reader.bool(),
  json: String,
  fromJson: (value, path) => {
    if (typeof value !== "boolean") throw jsonMismatch(value, path, "bool");
    return value;
  },
};

/** The bounds of a 64-bit integer type. */
interface Range {
  readonly min: bigint;
  readonly max: bigint;
}
const signed: Range = { min: int64Min, max: int64Max };
const unsigned: Range = { min: 0n, max: uint64Max };

/** Truncates a fraction and clamps to the range, since the largest values round past its end. */
function nearestIn({ min, max }: Range, value: number): bigint {
  if (value >= max) return max;
  return value <= min ? min : BigInt(Math.trunc(value));
}

/** The wire and JSON output of a 64-bit integer that is held in a double. */
function integerEncoders(range: Range): Pick<Codec<number>, "zero" | "isEmpty" | "encode" | "json"> {
  return {
    zero: 0,
    isEmpty: (value) => value === 0,
    encode: (writer, value) =>
      Number.isSafeInteger(value) ? writer.int(value) : writer.bigint(nearestIn(range, value)),
    json: (value) => (Number.isSafeInteger(value) ? `${value}` : String(nearestIn(range, value))),
  };
}

function integer(goType: string, range: Range): Codec<number> {
  const isSigned = range === signed;
  return {
    ...integerEncoders(range),
    shape: { kind: isSigned ? "int" : "uint" },
    form: { kind: "int" },
    decode: (reader) => {
      const value = reader.wideInt(isSigned);
      if (value < 0 && !isSigned) throw new DecodeError("msgpack: negative value for an unsigned field");
      return value;
    },
    fromJson: (value, path) => {
      const isInteger =
        typeof value === "bigint" || (typeof value === "number" && Number.isSafeInteger(value));
      if (!isInteger || value < range.min || value > range.max) throw jsonMismatch(value, path, goType);
      return Number(value);
    },
  };
}

/** Go `int` and `int64`. Beyond 53 bits the number is rounded, and its struct keeps the digits. */
export const int = integer("int", signed);
/** Go `uint` and `uint64`, rounded likewise. */
export const uint = integer("uint64", unsigned);

/** Go `uint64` used as a protocol counter, such as a Raft term. Rejects more than 53 bits, where incrementing fails. */
export const counter: Codec<number> = {
  ...uint,
  decode: (reader) => reader.uint(),
  fromJson: (value, path) => {
    if (typeof value === "bigint") throw jsonMismatch(value, path, "uint64");
    return uint.fromJson(value, path);
  },
};

/** Rejects values that overflow the Go type, unless they are already stored. */
function narrowed(base: Codec<number>, goType: string, max: number): Codec<number> {
  return {
    ...base,
    decode: (reader) => {
      const value = base.decode(reader);
      if (Math.abs(value) > max && reader.origin !== "stored") {
        throw new DecodeError(`number ${base.json(value)} overflows ${goType}`);
      }
      return value;
    },
    fromJson: (value, path, origin = "stored") => {
      const number = base.fromJson(value, path, origin);
      if (Math.abs(number) > max && origin !== "stored") {
        throw new DecodeError(`${fieldLabel(path)}number ${base.json(number)} overflows ${goType}`);
      }
      return number;
    },
  };
}

/** Returns an error prefix: the field path without the struct name. */
function fieldLabel(path: string): string {
  return path === "" ? "" : `${path.slice(path.indexOf(".") + 1)}: `;
}

/** Go `uint8`. */
export const uint8 = narrowed(integer("uint8", unsigned), "uint8", 0xff);
/** Go `uint32`. */
export const uint32 = narrowed(integer("uint32", unsigned), "uint32", 0xffff_ffff);

/** Go `uint64` as a `bigint`, for user-supplied KV flags. */
export const u64: Codec<bigint> = {
  zero: 0n,
  form: { kind: "int" },
  isEmpty: (value) => value === 0n,
  encode: (writer, value) => writer.bigint(value),
  decode: (reader) => {
    const value = reader.bigint();
    if (value < 0n) throw new DecodeError("msgpack: negative value for an unsigned field");
    return value;
  },
  json: (value) => (value === 0n ? "0" : String(value)),
  fromJson: (value, path) => {
    const isInteger = typeof value === "bigint" || (typeof value === "number" && Number.isSafeInteger(value));
    if (!isInteger || value < 0 || value > uint64Max) throw jsonMismatch(value, path, "uint64");
    return BigInt(value);
  },
};

/** Go `float64`. */
export const float64: Codec<number> = {
  zero: 0,
  shape: { kind: "float" },
  form: { kind: "float" },
  isEmpty: (value) => value === 0,
  encode: (writer, value) => writer.float64(value),
  decode: (reader) => reader.float(),
  json: (value) => (Number.isFinite(value) ? String(value) : "null"),
  fromJson: (value, path) => {
    const isNumber = typeof value === "number" || typeof value === "bigint";
    if (!isNumber || !Number.isFinite(Number(value))) throw jsonMismatch(value, path, "float64");
    return Number(value);
  },
};

const float32Max = (2 - 2 ** -23) * 2 ** 127;

/** Go `float32`, as its shortest decimal. */
export const float32 = narrowed(
  { ...float64, decode: (reader) => shortestFloat32(reader.float()) },
  "float32",
  float32Max,
);

function shortestFloat32(value: number): number {
  if (Math.fround(value) !== value) return value;
  for (let digits = 1; digits < 9; digits += 1) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

/** Go `time.Duration` in nanoseconds; JSON shows the number of nanoseconds. */
export const durationNs: Codec<number> = {
  ...integerEncoders(signed),
  shape: { kind: "int" },
  form: { kind: "duration" },
  decode: (reader) => {
    const value = reader.wideInt(false);
    if (value >= 2 ** 63 && reader.lastWideInt > int64Max) {
      throw new DecodeError("msgpack: duration over 63 bits");
    }
    return value;
  },
  fromJson: durationFromJson,
};

/** Go `time.Duration` in nanoseconds; JSON shows text such as `1m30s`. */
export const durationText: Codec<number> = {
  ...durationNs,
  json: (value) => `"${renderGoDuration(nearestIn(signed, value))}"`,
};

/**
 * Like `durationNs`, but accepts a number below one millisecond. For the fields in which Consul accepts one, unless
 * it would delete data.
 */
export const lenientDurationNs: Codec<number> = {
  ...durationNs,
  // The HTTP API recognizes this object, and warns of such a number.
  form: { kind: "duration" },
  fromJson: (value, path, origin) =>
    typeof value === "number" && lacksUnit(value) ? Math.trunc(value) : durationFromJson(value, path, origin),
};

export const lenientDurationText: Codec<number> = { ...lenientDurationNs, json: durationText.json };

/**
 * Accepts a duration string, or nanoseconds as Go clients send them. Rejects new input with a number below one
 * millisecond.
 */
function durationFromJson(value: JsonValue, path: string, origin?: Origin): number {
  if (typeof value === "string") return value === "" ? 0 : Number(parseGoDuration(value));
  if (typeof value !== "number" && typeof value !== "bigint") {
    throw jsonMismatch(value, path, "time.Duration");
  }
  if (origin === "input") {
    if (value < int64Min || value > int64Max) throw jsonMismatch(value, path, "time.Duration");
    if (lacksUnit(value)) {
      throw new DecodeError(`${fieldLabel(path)}${missingUnitText(value)}; a bare number counts nanoseconds`);
    }
  }
  return Math.trunc(Number(value));
}

/** Go `[]byte`; JSON is base64, `null` when nil. Decoded bytes alias the input. */
export const bytes: Codec<Uint8Array | null> = {
  zero: null,
  form: { kind: "bytes" },
  isEmpty: (value) => value === null || value.length === 0,
  encode: (writer, value) => (value === null ? writer.nil() : writer.bytes(value)),
  decode: (reader) => reader.bytes(),
  json: (value) => (value === null ? "null" : `"${value.toBase64()}"`),
  writeJson: (writer, value) => (value === null ? writer.raw("null") : writer.base64(value)),
  fromJson: (value, path) => {
    if (value === null) return null;
    if (typeof value !== "string") throw jsonMismatch(value, path, "[]uint8");
    return fromBase64(value);
  },
};

/** Decodes any text, so that an unknown value is refused by the endpoint and never fails a log or a snapshot. */
export const oneOf = <Value extends string>(): Codec<Value> => str as unknown as Codec<Value>;
