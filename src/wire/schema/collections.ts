/** Codecs of lists, maps, pointers and values without a schema. */
import type { Collector } from "../msgpack/reader.ts";
import type { MsgpackWriter } from "../msgpack/writer.ts";
import {
  emptyRecord,
  isJsonArray,
  jsonMethods,
  jsonMismatch,
  writeJson,
  type Codec,
  type JsonObject,
  type JsonValue,
} from "./codec.ts";
import { inKeyOrder } from "./json-text.ts";
import type { WriteJson } from "./json-writer.ts";
import { membersJson, sortKeys, writeMembers } from "./json-sliced.ts";

/** Length from which a list or a map is written in steps, if the writer asks for that. */
const longListMin = 256;

export { emptyRecord, isJsonArray } from "./codec.ts";
export { any } from "./free-form.ts";

/** Go slice. `null` is nil, which peers and clients distinguish from empty. */
export function list<T>(item: Codec<T>): Codec<readonly T[] | null> {
  const writeItem: WriteJson<T> = (writer, one) => writeJson(writer, item, one);
  const collector: Collector<T[]> = {
    create: () => [],
    readNext: (reader, items) => void items.push(item.decode(reader)),
  };

  return {
    zero: null,
    get shape() {
      return item.shape === undefined ? undefined : { kind: "list" as const, item: item.shape };
    },
    form: { kind: "list", item },
    isEmpty: (value) => value === null || value.length === 0,

    encode: (writer, value) => {
      if (value === null) return writer.nil();
      writer.arrayHeader(value.length);
      writeElements(writer, value, item);
    },

    decode: (reader) => {
      const count = reader.arrayHeader();
      if (count === null) return null;
      const intercepted = reader.interceptElements?.(reader, count, collector);
      if (intercepted !== undefined) return intercepted;

      // Lists are frequent, and `collect` would cost another indirect call for each element.
      const items: T[] = [];
      reader.enter();
      for (let i = 0; i < count; i += 1) items.push(item.decode(reader));
      reader.leave();
      return items;
    },

    ...jsonMethods<readonly T[] | null>((writer, value) => {
      if (value === null) return writer.raw("null");
      if (writer.omitted === undefined) return writer.array(value, writeItem);
      writer.punctuation("[");
      if (value.length < longListMin) writeMembers(writer, value, writeItem);
      else writer.omitted.push({ at: writer.length, json: membersJson(value, writeItem) });
      writer.punctuation("]");
    }),

    fromJson: (value, path, origin) => {
      if (value === null) return null;
      if (!Array.isArray(value)) throw jsonMismatch(value, path, "[]");
      return (value as readonly JsonValue[]).map((one) =>
        one === null ? item.zero : item.fromJson(one, path, origin),
      );
    },
  };
}

/** Writes the elements without a header, or omits them if the writer asks for that. */
export function writeElements<T>(
  writer: MsgpackWriter,
  elements: readonly T[],
  item: Pick<Codec<T>, "encode">,
): void {
  if (writer.omittedLists !== undefined && elements.length >= writer.omittedLengthMin) {
    return writer.omit(elements, item);
  }
  for (let at = 0; at < elements.length; at += 1) {
    if (writer.isFull) return writer.omit(elements.slice(at), item);
    item.encode(writer, elements[at] as T);
  }
}

/** Go map with string keys. `null` is nil. Printed and written in key order, so that equal maps give equal bytes. */
export function map<T>(item: Codec<T>): Codec<Readonly<Record<string, T>> | null> {
  const entryWriter =
    (value: Readonly<Record<string, T>>): WriteJson<string> =>
    (writer, key) => {
      writer.string(key);
      writer.punctuation(":");
      writeJson(writer, item, value[key] as T);
    };
  const collector: Collector<Record<string, T>> = {
    create: emptyRecord,
    readNext: (reader, entries) => void (entries[reader.text()] = item.decode(reader)),
  };
  const entriesOf = (value: Readonly<Record<string, T>>) => ({
    encode: (writer: MsgpackWriter, key: string): void => {
      writer.text(key);
      item.encode(writer, value[key] as T);
    },
  });

  return {
    zero: null,
    get shape() {
      return item.shape === undefined ? undefined : { kind: "map" as const, value: item.shape };
    },
    form: { kind: "map", item },
    isEmpty: (value) => value === null || Object.keys(value).length === 0,

    encode: (writer, value) => {
      if (value === null) return writer.nil();
      const keys = Object.keys(value);
      writer.mapHeader(keys.length);
      if (writer.omittedLists !== undefined && keys.length >= longListMin) {
        return writer.omit(sortKeys(keys), entriesOf(value));
      }
      for (const key of inKeyOrder(keys)) {
        if (writer.isFull) return writer.omit(keys.slice(keys.indexOf(key)), entriesOf(value));
        writer.text(key);
        item.encode(writer, value[key] as T);
      }
    },

    decode: (reader) => {
      const count = reader.mapHeader();
      if (count === null) return null;
      return reader.interceptElements?.(reader, count, collector) ?? reader.collect(count, collector);
    },

    ...jsonMethods<Readonly<Record<string, T>> | null>((writer, value) => {
      if (value === null) return writer.raw("null");
      const keys = Object.keys(value);
      writer.punctuation("{");
      if (writer.omitted !== undefined && keys.length >= longListMin) {
        writer.omitted.push({ at: writer.length, json: membersJson(sortKeys(keys), entryWriter(value)) });
      } else if (keys.length > 0) writeMembers(writer, inKeyOrder(keys), entryWriter(value));
      writer.punctuation("}");
    }),

    fromJson: (value, path, origin) => {
      if (value === null) return null;
      const entries = emptyRecord<T>();
      for (const [key, one] of Object.entries(asObject(value, path, "map[string]"))) {
        entries[key.toWellFormed()] = one === null ? item.zero : item.fromJson(one, path, origin);
      }
      return entries;
    },
  };
}

/** Go pointer: `null` is nil. */
export function ptr<T>(target: Codec<T>): Codec<T | null> {
  return {
    zero: null,
    get shape() {
      return target.shape;
    },
    get form() {
      return target.form;
    },
    isEmpty: (value) => value === null,
    encode: (writer, value) => (value === null ? writer.nil() : target.encode(writer, value)),
    decode: (reader) => (reader.takeNil() ? null : target.decode(reader)),
    ...jsonMethods<T | null>((writer, value) =>
      value === null ? writer.raw("null") : writeJson(writer, target, value),
    ),
    fromJson: (value, path, origin) => (value === null ? null : target.fromJson(value, path, origin)),
  };
}

/** A codec that is looked up on use, for types that contain themselves. `zero` must not recurse. */
export function lazy<T>(zero: T, target: () => Codec<T>): Codec<T> {
  return {
    zero,
    get form() {
      return target().form;
    },
    isEmpty: (value) => target().isEmpty(value),
    encode: (writer, value) => target().encode(writer, value),
    decode: (reader) => target().decode(reader),
    ...jsonMethods<T>((writer, value) => writeJson(writer, target(), value)),
    fromJson: (value, path, origin) => target().fromJson(value, path, origin),
  };
}

/** Asserts that a JSON value is an object. Throws `DecodeError` otherwise. */
export function asObject(value: JsonValue, path: string, goType: string): JsonObject {
  if (value === null || typeof value !== "object" || isJsonArray(value)) {
    throw jsonMismatch(value, path, goType);
  }
  return value as JsonObject;
}
