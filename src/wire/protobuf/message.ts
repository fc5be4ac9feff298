/**
 * Protobuf (proto3) messages, whose TypeScript type, binary encoding and JSON all derive from one declaration.
 *
 *     const Server = protoMessage({ id: [1, protoString], tags: [3, protoList(protoString)] });
 *
 * `fields.ts` has the field types, and `struct-message.ts` derives the declaration from a struct. Fields are written in
 * the order of declaration. Absent fields are zero, and unknown fields are ignored. Sources: protobuf.dev, "Encoding"
 * and "ProtoJSON Format".
 */
import { must } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/errors.ts";
import { emptyRecord, isJsonArray, jsonMismatch, type JsonValue } from "../schema/codec.ts";
import { decodeProto, protoText, type FieldBudget, type ProtoField } from "./decode.ts";
import { ProtoWriter } from "./encode.ts";

/** A field type, which reads a `T` and writes an `Input`. */
export interface ProtoType<T, Input = T> {
  readonly zero: T;
  /** Set if "", 0 and `false` are written too. `null` and `undefined` never are. */
  readonly hasPresence?: boolean;
  write(writer: ProtoWriter, fieldNumber: number, value: NonNullable<Input>): void;
  /** Decodes one occurrence of the field. Throws `DecodeError`. */
  read(field: ProtoField, budget: FieldBudget): NonNullable<T>;
  /** Decodes all occurrences of a repeated field. Without it, the last one wins. */
  readAll?(found: readonly ProtoField[], budget: FieldBudget): T;
  /** Only types that are stored as JSON have it. */
  readonly json?: ProtoJson<T>;
}

interface ProtoJson<T> {
  render(value: T): JsonValue;
  /** Throws `DecodeError`. */
  parse(value: JsonValue, path: string): T;
}

export type ProtoFields = Readonly<Record<string, readonly [fieldNumber: number, type: ProtoType<unknown>]>>;
type ValueOf<F extends ProtoFields> = { readonly [K in keyof F]: F[K][1]["zero"] };
type InputOf<F extends ProtoFields> = {
  readonly [K in keyof F]?: Parameters<F[K][1]["write"]>[2] | null | undefined;
};

/** A message type. As a field, it is `null` if absent. */
export interface ProtoMessageType<T, Input = T> extends ProtoType<T | null, Input> {
  readonly json: ProtoJson<T | null>;
  /** Fills omitted fields with zero values. */
  make(given: Partial<T>): T;
  encode(value: Input): Uint8Array;
  /** Throws `DecodeError`. */
  decode(bytes: Uint8Array, budget?: FieldBudget): T;
}

/** Infers the value type of a message. */
export type ProtoValue<M extends { decode(bytes: Uint8Array): unknown }> = ReturnType<M["decode"]>;

type Loose = Readonly<Record<string, unknown>>;

export function protoMessage<const F extends ProtoFields>(
  fields: F,
): ProtoMessageType<ValueOf<F>, InputOf<F>> {
  const all = Object.entries(fields).map(([name, [fieldNumber, type]]) => ({ name, fieldNumber, type }));
  const build = (valueOf: (field: (typeof all)[number]) => unknown): ValueOf<F> => {
    const built: Record<string, unknown> = {};
    for (const field of all) built[field.name] = valueOf(field);
    // The cast is safe: it has the fields of `F`, each with a value of its type.
    return built as ValueOf<F>;
  };

  const writeFields = (writer: ProtoWriter, message: Loose): ProtoWriter => {
    for (const { name, fieldNumber, type } of all) {
      const value = message[name];
      if (value === null || value === undefined) continue;
      const isZero = value === "" || value === 0 || value === 0n || value === false;
      if (!isZero || type.hasPresence === true) type.write(writer, fieldNumber, value);
    }
    return writer;
  };

  const decode = (bytes: Uint8Array, budget: FieldBudget = { left: Infinity }): ValueOf<F> => {
    const byNumber = new Map<number, ProtoField[]>();
    for (const field of decodeProto(bytes, budget)) {
      byNumber.getOrInsertComputed(field.fieldNumber, () => []).push(field);
    }
    return build(({ fieldNumber, type }) => {
      const found = byNumber.get(fieldNumber);
      const last = found?.at(-1);
      if (found === undefined || last === undefined) return type.zero;
      return type.readAll === undefined ? type.read(last, budget) : type.readAll(found, budget);
    });
  };

  return {
    zero: null,
    make: (given: Loose) => build(({ name, type }) => given[name] ?? type.zero),
    encode: (value) => writeFields(new ProtoWriter(), value).bytes(),
    decode,
    write: (writer, fieldNumber, value) => writer.message(fieldNumber, () => writeFields(writer, value)),
    read: (field, budget) => decode(bytesOf(field), budget),
    json: {
      render: (value: Loose | null) =>
        value && Object.fromEntries(all.map(({ name, type }) => [name, jsonOf(type).render(value[name])])),
      parse: (value, path) => {
        if (value === null) return null;
        if (typeof value !== "object" || isJsonArray(value)) throw jsonMismatch(value, path, "message");
        return build(({ name, type }) => {
          const member = value[name];
          return member === undefined
            ? type.zero
            : jsonOf(type).parse(member, path === "" ? name : `${path}.${name}`);
        });
      },
    },
  };
}

/** A repeated field of strings, bytes or messages. */
export function protoList<T, Input>(
  item: ProtoType<T, Input>,
): ProtoType<readonly NonNullable<T>[], readonly NonNullable<Input>[]> {
  return {
    zero: [],
    write: (writer, fieldNumber, values) => {
      for (const value of values) item.write(writer, fieldNumber, value);
    },
    read: (field, budget) => [item.read(field, budget)],
    readAll: (found, budget) => found.map((field) => item.read(field, budget)),
    json: {
      render: (values) => values.map((value) => jsonOf(item).render(value)),
      parse: (values, path) => {
        if (values !== null && !isJsonArray(values)) throw jsonMismatch(values, path, "list");
        return (values ?? []).map((value) => jsonOf(item).parse(value, path)).filter(isPresent);
      },
    },
  };
}

/** A `map<string, T>`, which is a list of messages {1: key, 2: value}. */
export function protoMap<T, Input>(
  item: ProtoType<T, Input>,
): ProtoType<Readonly<Record<string, T>>, Readonly<Record<string, Input>>> {
  const readAll = (found: readonly ProtoField[], budget: FieldBudget): Record<string, T> => {
    const entries = emptyRecord<T>();
    for (const field of found) {
      const parts = decodeProto(bytesOf(field), budget);
      const [key, value] = [1, 2].map((wanted) =>
        parts.findLast(({ fieldNumber }) => fieldNumber === wanted),
      );
      entries[key === undefined ? "" : protoText(key)] =
        value === undefined ? item.zero : item.read(value, budget);
    }
    return entries;
  };

  return {
    zero: Object.freeze(emptyRecord<T>()),
    write: (writer, fieldNumber, entries) => {
      for (const [key, value] of Object.entries(entries)) {
        writer.message(fieldNumber, () => {
          writer.text(1, key);
          // The cast is safe: a type whose map values may be `null` writes that too.
          item.write(writer, 2, value as NonNullable<Input>);
        });
      }
    },
    read: (field, budget) => readAll([field], budget),
    readAll,
  };
}

/** Throws `DecodeError` unless the field is length-delimited. */
export function bytesOf(field: ProtoField): Uint8Array {
  if (field.kind !== "bytes") throw new DecodeError(`protobuf: field ${field.fieldNumber} is not a message`);
  return field.value;
}

const isPresent = <T>(value: T): value is NonNullable<T> => value !== null && value !== undefined;

function jsonOf<T>({ json }: { readonly json?: ProtoJson<T> }): ProtoJson<T> {
  return must(json, "a message in JSON has only types with a JSON form");
}
