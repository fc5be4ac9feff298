/** Field types of protobuf messages: scalars and Google's well-known types. */
import { secondNs } from "../../lib/duration.ts";
import { DecodeError } from "../../lib/errors.ts";
import { isJsonArray, jsonMismatch, type JsonObject, type JsonValue } from "../schema/codec.ts";
import { bool, int, str } from "../schema/scalars.ts";
import { time } from "../schema/time.ts";
import { decodeProto, protoText, type FieldBudget, type ProtoField } from "./decode.ts";
import type { ProtoWriter } from "./encode.ts";
import { bytesOf, protoMap, protoMessage, type ProtoType } from "./message.ts";

const same = <T>(value: T): T => value;
const writeVarint = (writer: ProtoWriter, fieldNumber: number, value: number | bigint): void =>
  writer.varintAlways(fieldNumber, value);
const notANumber = ({ fieldNumber }: ProtoField): Error =>
  new DecodeError(`protobuf: field ${fieldNumber} is not a number`);

function varintOf(field: ProtoField): bigint {
  if (field.kind !== "int" && field.kind !== "big") throw notANumber(field);
  return BigInt(field.value);
}

export const protoString: ProtoType<string> = {
  zero: "",
  write: (writer, fieldNumber, value) => writer.textAlways(fieldNumber, value),
  read: protoText,
  json: { render: same, parse: str.fromJson },
};

/** Written even if empty. A decoded value is a view of the input. */
export const protoBytes: ProtoType<Uint8Array> = {
  zero: new Uint8Array(0),
  write: (writer, fieldNumber, value) => writer.chunk(fieldNumber, value),
  read: bytesOf,
};

export const protoBool: ProtoType<boolean> = {
  zero: false,
  write: (writer, fieldNumber, value) => writer.varintAlways(fieldNumber, Number(value)),
  read: (field) => varintOf(field) !== 0n,
  json: { render: same, parse: bool.fromJson },
};

/** An index, a count or an enum. Rejects a number that is negative or over 53 bits. */
export const protoUint: ProtoType<number> = {
  zero: 0,
  write: writeVarint,
  read: (field) => {
    if (field.kind !== "int") throw notANumber(field);
    return field.value;
  },
};

export const protoInt32: ProtoType<number> = {
  ...protoUint,
  read: (field) => Number(BigInt.asIntN(32, varintOf(field))),
  json: { render: same, parse: int.fromJson },
};

/** Rounded above 53 bits. */
export const protoInt64: ProtoType<number> = {
  ...protoUint,
  read: (field) => (field.kind === "int" ? field.value : Number(BigInt.asIntN(64, varintOf(field)))),
};

/** A string in JSON, whose numbers have only 53 bits. */
export const protoUint64: ProtoType<bigint> = {
  zero: 0n,
  write: writeVarint,
  read: varintOf,
  json: {
    render: String,
    parse: (value, path) => {
      if (typeof value !== "string" || !/^\d{1,20}$/u.test(value)) throw jsonMismatch(value, path, "uint64");
      return BigInt(value);
    },
  },
};

export const protoDouble: ProtoType<number> = {
  zero: 0,
  write: (writer, fieldNumber, value) => writer.double(fieldNumber, value),
  read: (field) => {
    if (field.kind !== "double") {
      throw new DecodeError(`protobuf: field ${field.fieldNumber} is not a float64`);
    }
    return field.value;
  },
};

const Seconds = protoMessage({ seconds: [1, protoInt64], nanos: [2, protoInt64] });

/** google.protobuf.Timestamp, as milliseconds since 1970. */
export const protoTime: ProtoType<number | null> = {
  zero: null,
  hasPresence: true,
  write: (writer, fieldNumber, ms) => {
    const seconds = Math.floor(ms / 1000);
    Seconds.write(writer, fieldNumber, { seconds, nanos: (ms - seconds * 1000) * 1e6 });
  },
  read: (field, budget) => {
    const { seconds, nanos } = Seconds.read(field, budget);
    return seconds * 1000 + Math.floor(nanos / 1e6);
  },
  json: {
    render: (value) => (value === null ? null : (JSON.parse(time.json(value)) as string)),
    parse: (value, path) => (value === null ? null : time.fromJson(value, path)),
  },
};

/** google.protobuf.Duration, as nanoseconds. */
export const protoDuration: ProtoType<number> = {
  zero: 0,
  hasPresence: true,
  write: (writer, fieldNumber, ns) =>
    Seconds.write(writer, fieldNumber, { seconds: Math.trunc(ns / secondNs), nanos: ns % secondNs }),
  read: (field, budget) => {
    const { seconds, nanos } = Seconds.read(field, budget);
    return seconds * secondNs + nanos;
  },
};

/** google.protobuf.Value. */
const protoValue: ProtoType<JsonValue> = {
  zero: null,
  write: (writer, fieldNumber, value) => writer.message(fieldNumber, () => writeValue(writer, value)),
  // The cast is safe: only maps and lists hold this type, and both allow `null`.
  read: (field, budget) => readValue(bytesOf(field), budget) as NonNullable<JsonValue>,
};
const StructFields = protoMessage({ fields: [1, protoMap(protoValue)] });

/** google.protobuf.Struct. */
export const protoStruct: ProtoType<JsonObject> = {
  zero: {},
  write: (writer, fieldNumber, fields) => StructFields.write(writer, fieldNumber, { fields }),
  read: (field, budget) => StructFields.read(field, budget).fields,
};

function writeValue(writer: ProtoWriter, value: JsonValue): void {
  if (value === null) writer.varintAlways(1, 0);
  else if (typeof value === "number" || typeof value === "bigint") writer.double(2, Number(value));
  else if (typeof value === "string") protoString.write(writer, 3, value);
  else if (typeof value === "boolean") protoBool.write(writer, 4, value);
  else if (isJsonArray(value)) {
    writer.message(6, () => {
      for (const one of value) writer.message(1, () => writeValue(writer, one));
    });
  } else protoStruct.write(writer, 5, value);
}

function readValue(bytes: Uint8Array, budget: FieldBudget): JsonValue {
  const field = decodeProto(bytes, budget).at(-1);
  if (field?.fieldNumber === 6) {
    return decodeProto(bytesOf(field), budget).map((one) => protoValue.read(one, budget));
  }
  const types = [undefined, undefined, protoDouble, protoString, protoBool, protoStruct];
  return field === undefined ? null : (types[field.fieldNumber]?.read(field, budget) ?? null);
}
