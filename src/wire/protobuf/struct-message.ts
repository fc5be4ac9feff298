/** Derives the protobuf message of a struct from its fields and their numbers. */
import { assert, must } from "../../lib/assert.ts";
import { once } from "../../lib/once.ts";
import type { Codec } from "../schema/codec.ts";
import {
  protoBool,
  protoBytes,
  protoDouble,
  protoDuration,
  protoInt64,
  protoString,
  protoStruct,
  protoTime,
} from "./fields.ts";
import {
  protoList,
  protoMap,
  protoMessage,
  type ProtoFields,
  type ProtoMessageType,
  type ProtoType,
} from "./message.ts";

/** Protobuf codec of a struct. */
export type StructMessage<T> = Pick<ProtoMessageType<T>, "encode" | "decode">;

/** Derives the message on first use, since a process loads many structs that it never uses. */
export function structMessage<T extends object>(codec: Codec<T>): StructMessage<T> {
  const message = once(() => protoMessage(structFields(codec)));
  return {
    encode: (value) => message().encode(value as Record<string, never>),
    decode: (bytes) => ({ ...formOf(codec).zero, ...message().decode(bytes) }) as T,
  };
}

/** If no field of the struct has a number, fields are numbered from 1. Otherwise those without one are left out. */
export function structFields(codec: Codec<unknown>): ProtoFields {
  const { members } = formOf(codec);
  const isCounted = members.every(({ proto }) => proto === undefined);
  const fields = members.flatMap(({ name, codec: member, proto }, index) => {
    const fieldNumber = isCounted ? index + 1 : proto;
    return fieldNumber === undefined ? [] : [[name, [fieldNumber, typeOf(member)]] as const];
  });
  return Object.fromEntries(fields);
}

function formOf({ form }: Codec<unknown>): Extract<Codec<unknown>["form"], { kind: "struct" }> {
  assert(form?.kind === "struct", "only structs are messages");
  return form;
}

/** An absent field has the struct's zero value, which is `null` for a list, a map or a pointer. */
function typeOf(codec: Codec<unknown>): ProtoType<unknown> {
  return { ...baseTypeOf(codec), zero: codec.zero };
}

const scalarTypes = {
  text: protoString,
  bool: protoBool,
  int: protoInt64,
  float: protoDouble,
  duration: protoDuration,
  time: protoTime,
  bytes: protoBytes,
};

function baseTypeOf(codec: Codec<unknown>): ProtoType<unknown> {
  const form = must(codec.form, "a message field must have a supported kind");
  if (form.kind === "list") return protoList(typeOf(form.item));
  if (form.kind === "map") {
    const kind = form.item.form?.kind;
    return kind === "any" ? protoStruct : protoMap(kind === "list" ? wrappedStrings : typeOf(form.item));
  }
  if (form.kind !== "struct") {
    assert(form.kind !== "any", "only maps hold schemaless values");
    return scalarTypes[form.kind];
  }
  const message = once(() => protoMessage(structFields(codec)));
  return {
    zero: null,
    write: (writer, fieldNumber, value) => message().write(writer, fieldNumber, value),
    read: (field, budget) => ({ ...form.zero, ...message().read(field, budget) }),
  };
}

const Strings = protoMessage({ values: [1, protoList(protoString)] });

/** A map's value cannot be repeated, so a list is wrapped in a message. */
const wrappedStrings: ProtoType<readonly string[]> = {
  zero: [],
  write: (writer, fieldNumber, values) => Strings.write(writer, fieldNumber, { values }),
  read: (field, budget) => Strings.read(field, budget).values,
};
