/** Decodes protobuf fields from untrusted input. Source: protobuf.dev, "Encoding". */
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { DecodeError, messageOf } from "../../lib/errors.ts";

/** A varint, length-delimited or float64 field. Fixed 32-bit fields are skipped. */
export type ProtoField =
  | { readonly fieldNumber: number; readonly kind: "int"; readonly value: number }
  /** A number over 53 bits. */
  | { readonly fieldNumber: number; readonly kind: "big"; readonly value: bigint }
  | { readonly fieldNumber: number; readonly kind: "double"; readonly value: number }
  | { readonly fieldNumber: number; readonly kind: "bytes"; readonly value: Uint8Array };

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes a field as UTF-8. Throws `DecodeError` unless it is length-delimited. */
export function protoText(field: ProtoField): string {
  if (field.kind !== "bytes") throw new DecodeError(`protobuf: field ${field.fieldNumber} is not text`);
  return utf8.decode(field.value);
}

/** The fields that a message and its nested messages may still decode. Two bytes become over a hundred. */
export interface FieldBudget {
  left: number;
}

/** Returns all fields in order. Throws `DecodeError`, also when they exceed the budget. */
export function decodeProto(
  bytes: Uint8Array,
  budget: FieldBudget = { left: Infinity },
): readonly ProtoField[] {
  const fields: ProtoField[] = [];
  const reader = new BinaryReader(bytes);
  try {
    while (reader.pos < reader.len) {
      const field = readField(reader);
      if (field !== undefined && fields.push(field) > budget.left) throw new DecodeError("too many fields");
    }
  } catch (cause) {
    throw new DecodeError(`protobuf: ${messageOf(cause)}`, { cause });
  }
  budget.left -= fields.length;
  return fields;
}

function readField(reader: BinaryReader): ProtoField | undefined {
  const [fieldNumber, wireType] = reader.tag();
  if (wireType === WireType.LengthDelimited) return { fieldNumber, kind: "bytes", value: readBytes(reader) };
  if (wireType === WireType.Bit64) return { fieldNumber, kind: "double", value: reader.double() };
  if (wireType === WireType.Varint) {
    const value = BigInt(reader.uint64());
    return value > Number.MAX_SAFE_INTEGER
      ? { fieldNumber, kind: "big", value }
      : { fieldNumber, kind: "int", value: Number(value) };
  }
  if (wireType !== WireType.Bit32) throw new DecodeError(`wire type ${wireType}`);
  reader.skip(wireType);
  return undefined;
}

/** Rejects a length over 32 bits, which `BinaryReader.bytes` would truncate. */
function readBytes(reader: BinaryReader): Uint8Array {
  const start = reader.pos;
  const value = reader.bytes();
  const end = reader.pos;
  if (end - start - value.length > 4) {
    reader.pos = start;
    if (Number(reader.uint64()) !== value.length) throw new DecodeError("the input ends inside a field");
    reader.pos = end;
  }
  return value;
}
