/** Codecs of lists, maps, pointers and values without a schema. */
import {
  emptyRecord,
  isJsonArray,
  jsonMismatch,
  type Codec,
  type JsonObject,
  type JsonValue,
} from "./codec.ts";
import { quoteJson, sortedKeys } from "./json-text.ts";

export { emptyRecord, isJsonArray } from "./codec.ts";
export { any } from "./free-form.ts";

const longListLength = 256;

/** Go slice. `null` is nil, which peers and clients distinguish from empty. */
export function list<T>(item: Codec<T>): Codec<readonly T[] | null> {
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
      if (value.length >= longListLength && writer.omittedLists !== undefined)
        writer.omittedLists.push({ at: writer.length, elements: value, codec: item });
      else for (const one of value) item.encode(writer, one);
    },
    decode: (reader) => {
      const count = reader.arrayHeader();
      if (count === null) return null;
      return reader.nested(() => {
        const items: T[] = [];
        for (let i = 0; i < count; i += 1) items.push(item.decode(reader));
        return items;
      });
    },
    json: (value) => {
      if (value === null) return "null";
      if (value.length === 0) return "[]";
      let text = "";
      for (let i = 0; i < value.length; i += 1)
        text = text + (i === 0 ? "[" : ",") + item.json(value[i] as T);
      return `${text}]`;
    },
    fromJson: (value, path, origin) => {
      if (value === null) return null;
      if (!Array.isArray(value)) throw jsonMismatch(value, path, "[]");
      return (value as readonly JsonValue[]).map((one) =>
        one === null ? item.zero : item.fromJson(one, path, origin),
      );
    },
  };
}

/** Go map with string keys. `null` is nil. Printed and written in key order, so that equal maps give equal bytes. */
export function map<T>(item: Codec<T>): Codec<Readonly<Record<string, T>> | null> {
  return {
    zero: null,
    get shape() {
      return item.shape === undefined ? undefined : { kind: "map" as const, value: item.shape };
    },
    form: { kind: "map", item },
    isEmpty: (value) => value === null || Object.keys(value).length === 0,
    encode: (writer, value) => {
      if (value === null) return writer.nil();
      const keys = sortedKeys(value);
      writer.mapHeader(keys.length);
      for (const key of keys) {
        writer.text(key);
        item.encode(writer, value[key] as T);
      }
    },
    decode: (reader) => {
      const count = reader.mapHeader();
      if (count === null) return null;
      return reader.nested(() => {
        const entries = emptyRecord<T>();
        for (let i = 0; i < count; i += 1) entries[reader.text()] = item.decode(reader);
        return entries;
      });
    },
    json: (value) => {
      if (value === null) return "null";
      let text = "";
      for (const key of sortedKeys(value))
        text = `${text}${text === "" ? "{" : ","}${quoteJson(key)}:${item.json(value[key] as T)}`;
      return text === "" ? "{}" : `${text}}`;
    },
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
    json: (value) => (value === null ? "null" : target.json(value)),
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
    json: (value) => target().json(value),
    fromJson: (value, path, origin) => target().fromJson(value, path, origin),
  };
}

/** Asserts that a JSON value is an object. Throws `DecodeError` otherwise. */
export function asObject(value: JsonValue, path: string, goType: string): JsonObject {
  if (value === null || typeof value !== "object" || isJsonArray(value))
    throw jsonMismatch(value, path, goType);
  return value as JsonObject;
}
