import type { KvCodec, Parser } from "./types.ts";
import { messageOf } from "../../lib/errors.ts";
import { ConsulError } from "../errors.ts";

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

export function jsonCodec<T>(parser: Parser<T> = (value) => value as T): KvCodec<T> {
  return {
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

/** Throws `INVALID_VALUE`. */
export function decodeValue<T>(
  codec: KvCodec<T>,
  { Key, Value }: { readonly Key: string; readonly Value: Uint8Array },
): T {
  try {
    return codec.decode(Value);
  } catch (cause) {
    throw new ConsulError(`invalid value of ${Key}: ${messageOf(cause)}`, { code: "INVALID_VALUE", cause });
  }
}
