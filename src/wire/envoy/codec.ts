/**
 * Converts Envoy API messages between ProtoJSON and binary protobuf.
 *
 * `src/runtime/envoy` loads the schema on demand, so agents without proxies never load it. Sources: protobuf.dev,
 * "ProtoJSON Format"; Envoy's "Extension configuration" for `TypedStruct`.
 */
import { fromBinary, fromJson, toBinary, toJson } from "@bufbuild/protobuf";
import type { DescMessage, FileRegistry, JsonValue } from "@bufbuild/protobuf";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import { EnvoyDescriptors } from "./descriptors.ts";
import { typePrefix } from "./type-names.ts";

/** Wraps the JSON of a message type that only Envoy knows. */
const typedStruct = `${typePrefix}xds.type.v3.TypedStruct`;

/** Matches errors about enums and durations, whose values are safe to show. */
const harmless = /^cannot decode (?:enum|message google\.protobuf\.Duration) /u;

/** Returns the error message with string values redacted: it is logged, and a misplaced string may be a secret. */
function redactedMessage(error: unknown): string {
  const text = messageOf(error);
  return harmless.test(text) ? text : text.replace(/(?<=[: ])"(?:[^"\\]|\\.)*"$/u, "a text");
}

function requireMessage(registry: FileRegistry, name: string): DescMessage {
  const message = registry.getMessage(name);
  if (message === undefined) throw new DecodeError(`Envoy has no message ${name}`);
  return message;
}

function bytesOf(value: JsonValue, name: string, registry: FileRegistry): Uint8Array {
  const message = requireMessage(registry, name);
  return toBinary(message, fromJson(message, value, { registry }));
}

export class EnvoyCodec {
  readonly #described: EnvoyDescriptors;

  /** Takes an encoded `FileDescriptorSet` in dependency order. */
  constructor(schema: Uint8Array) {
    this.#described = new EnvoyDescriptors(schema);
  }

  /** Encodes JSON as the message with this full name. Throws `DecodeError`, which names the invalid field. */
  encode(name: string, json: string): Uint8Array {
    const value = JSON.parse(json) as JsonValue;
    try {
      return bytesOf(value, name, this.#described.baseRegistry);
    } catch {
      return this.#encodeWellKnown(value, name);
    }
  }

  #encodeWellKnown(value: JsonValue, name: string): Uint8Array {
    const registry = this.#described.all;
    try {
      return bytesOf(value, name, registry);
    } catch (error) {
      // Unknown types are rare, so search for them only after a failure.
      const { changed, value: known } = wrapUnknownTypes(value, registry);
      if (!changed) throw new DecodeError(redactedMessage(error));
      try {
        return bytesOf(known, name, registry);
      } catch (second) {
        throw new DecodeError(redactedMessage(second));
      }
    }
  }

  /** Decodes a message to JSON. Throws `DecodeError`. */
  decode(name: string, bytes: Uint8Array): JsonValue {
    const registry = this.#described.all;
    const message = requireMessage(registry, name);
    try {
      return toJson(message, fromBinary(message, bytes), { registry });
    } catch (error) {
      throw new DecodeError(messageOf(error));
    }
  }
}

/** Wraps types missing from our schema in `TypedStruct`. Other builds or versions of Envoy may know them. */
function wrapUnknownTypes(
  value: JsonValue,
  registry: FileRegistry,
): { readonly changed: boolean; readonly value: JsonValue } {
  if (typeof value !== "object" || value === null) return { changed: false, value };
  let changed = false;
  const inner = (one: JsonValue): JsonValue => {
    const found = wrapUnknownTypes(one, registry);
    changed ||= found.changed;
    return found.value;
  };
  if (Array.isArray(value)) {
    const items = value.map(inner);
    return { changed, value: items };
  }
  const { "@type": type, ...rest } = value;
  if (typeof type === "string" && registry.getMessage(type.slice(type.lastIndexOf("/") + 1)) === undefined) {
    return { changed: true, value: { "@type": typedStruct, type_url: type, value: rest } };
  }
  const members = Object.entries(value).map(([name, one]) => [name, inner(one)] as const);
  return { changed, value: Object.fromEntries(members) };
}
