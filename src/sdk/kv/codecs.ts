import type { KvCodec, Parser } from "./types.ts";
import { messageOf } from "../../lib/errors.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { keepUnseen } from "./json-update.ts";
import { ConsulError } from "../errors.ts";

interface Stored {
  readonly Key: string;
  readonly Value: Uint8Array;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Rejects invalid UTF-8, which an update would otherwise corrupt. */
export const textCodec: KvCodec<string> = {
  encode: (value) => {
    if (typeof value !== "string") {
      throw new TypeError(
        `the value must be a string, not of type ${typeof value}: use kv.json() or kv.bytes()`,
      );
    }
    return encoder.encode(value);
  },
  decode: (bytes) => strictDecoder.decode(bytes),
};

export const bytesCodec: KvCodec<Uint8Array> = {
  encode: (value) => {
    // `instanceof` fails across realms, such as in Jest.
    if (!ArrayBuffer.isView(value)) throw new TypeError("the value must be a Uint8Array");
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  },
  decode: (bytes) => bytes,
};

/** A codec whose values may lack parts of the stored bytes. */
export interface LossyCodec<T> extends KvCodec<T> {
  /** Encodes a changed value with those parts. Throws if it cannot keep them. */
  encodeChange?(value: T, stored: Uint8Array): Uint8Array;
}

export function jsonCodec<T>(parser: Parser<T> = (value) => value as T): LossyCodec<T> {
  const textOf = (value: T): string => decoder.decode(codec.encode(value));
  const reread = (text: string): string => textOf(codec.decode(encoder.encode(text)));

  const codec: LossyCodec<T> = {
    encodeChange: (value, bytes) => {
      const [stored, wanted] = [strictDecoder.decode(bytes).replace(/^\uFEFF/u, ""), textOf(value)];
      const seen = reread(stored);
      const merged = seen === stored ? wanted : mergeOrThrow({ stored, seen, wanted });
      // A field that the parser reads under another name would undo the change.
      const isFaithful =
        merged === wanted || isSameValue(parseJson(reread(merged)), parseJson(reread(wanted)));
      if (isFaithful) return encoder.encode(merged);
      return encoder.encode(mergeOrThrow({ stored, seen: JSON.stringify(parseJson(stored)), wanted }));
    },
    encode: (value) => {
      const text = JSON.stringify(value) as string | undefined;
      if (text === undefined) throw new TypeError(`a value of type ${typeof value} has no JSON form`);
      return encoder.encode(text);
    },
    decode: (bytes) => {
      const value = parseJson(decoder.decode(bytes));
      return typeof parser === "function" ? parser(value) : parser.parse(value);
    },
  };
  return codec;
}

function mergeOrThrow(versions: Parameters<typeof keepUnseen>[0]): string {
  const merged = keepUnseen(versions);
  if (merged !== undefined) return merged;
  throw new Error("the update would drop digits or unknown fields from the elements of an array");
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    // The runtime's message quotes the value, which may be a secret.
    if (cause instanceof SyntaxError) throw new SyntaxError("the value is not valid JSON");
    throw cause;
  }
}

/** Encodes the new value of a stored key. Throws `INVALID_VALUE` if that would lose a part of the old one. */
export function encodeChange<T>(codec: LossyCodec<T>, value: T, { Key, Value }: Stored): Uint8Array {
  // A value that cannot be encoded is the caller's error.
  const encoded = codec.encode(value);
  return orInvalid(Key, () => codec.encodeChange?.(value, Value)) ?? encoded;
}

/** Throws `INVALID_VALUE`. */
export function decodeValue<T>(codec: KvCodec<T>, { Key, Value }: Stored): T {
  return orInvalid(Key, () => codec.decode(Value));
}

function orInvalid<T>(key: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new ConsulError(`invalid value of ${key}: ${messageOf(cause)}`, { code: "INVALID_VALUE", cause });
  }
}
