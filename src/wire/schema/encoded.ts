/**
 * A struct in its MessagePack encoding, with typed access to single fields.
 *
 * Only the fields that are read or replaced are decoded. All others, including those that the struct does not declare,
 * round-trip byte for byte, so a server loses nothing that a newer one wrote.
 */
import { assert } from "../../lib/assert.ts";
import { MsgpackReader } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import { decodeMsgpack, encodeMsgpack, type Codec } from "./codec.ts";
import { bytes as bytesCodec } from "./scalars.ts";
import type { Field, StructCodec } from "./struct.ts";

const nil = Uint8Array.of(0xc0);

/** Pass-through codec for one undecoded MessagePack value. */
export const rawValueCodec: Codec<Uint8Array> = {
  ...(bytesCodec as Codec<Uint8Array>),
  encode: (writer, value) => writer.raw(value),
  decode: (reader) => reader.unread(),
};

type Name<T> = keyof T & string;
type Item<List> = List extends readonly (infer Element)[] ? NonNullable<Element> : never;

/** All reads throw `DecodeError` on a value of another type. A missing field, or a nil struct, reads as zero. */
export class Encoded<T> {
  readonly bytes: Uint8Array;
  readonly #codec: StructCodec<T>;

  constructor(codec: StructCodec<T>, bytes: Uint8Array) {
    this.#codec = codec;
    this.bytes = bytes;
  }

  decode(): T {
    return decodeMsgpack(this.#codec, this.bytes);
  }

  /** Scans the fields before this one, so a loop should not call it on a large struct. */
  get<K extends Name<T>>(name: K): T[K] {
    const { codec, wire } = this.#field(name);
    return codec.decode(this.#find(name, wire ?? name) ?? new MsgpackReader(nil)) as T[K];
  }

  /** Reports whether the field was written, even as nil. */
  has(name: Name<T>): boolean {
    return this.#find(name) !== undefined;
  }

  isNil(name: Name<T>): boolean {
    return (this.#find(name)?.peek() ?? "nil") === "nil";
  }

  /** Returns a field's encoding. It aliases `bytes`. */
  raw(name: Name<T>): Uint8Array {
    return this.#find(name)?.unread() ?? nil;
  }

  child<K extends Name<T>>(name: K, codec: StructCodec<NonNullable<T[K]>>): Encoded<NonNullable<T[K]>> {
    return new Encoded(codec, this.raw(name));
  }

  children<K extends Name<T>>(name: K, codec: StructCodec<Item<T[K]>>): readonly Encoded<Item<T[K]>>[] {
    const reader = new MsgpackReader(this.raw(name));
    return Array.from({ length: reader.arrayHeader() ?? 0 }, () => new Encoded(codec, reader.unread()));
  }

  /** Returns a copy in its own buffer, with some fields replaced and all sorted by name, as Consul writes them. */
  with(values: Partial<T>, encodings: Partial<Record<Name<T>, Uint8Array>> = {}): Encoded<T> {
    const reader = new MsgpackReader(this.bytes);
    const fields = new Map<string, Uint8Array>();
    for (let left = reader.mapHeader() ?? 0; left > 0; left -= 1) fields.set(reader.text(), reader.unread());
    for (const [name, value] of Object.entries(values)) {
      fields.set(this.#wireName(name), encodeMsgpack(this.#field(name).codec, value));
    }
    for (const [name, encoding] of Object.entries(encodings)) {
      fields.set(this.#wireName(name), encoding as Uint8Array);
    }
    const writer = new MsgpackWriter();
    writer.mapHeader(fields.size);
    for (const name of [...fields.keys()].sort()) {
      writer.text(name);
      writer.raw(fields.get(name) ?? nil);
    }
    return new Encoded(this.#codec, writer.take().slice());
  }

  #field(name: string): Field<unknown> {
    const found = this.#codec.fieldOf(name);
    assert(found !== undefined, "the struct declares the field");
    return found;
  }

  #wireName(name: string): string {
    return this.#field(name).wire ?? name;
  }

  #find(name: string, wanted = this.#wireName(name)): MsgpackReader | undefined {
    const reader = new MsgpackReader(this.bytes);
    for (let left = reader.mapHeader() ?? 0; left > 0; left -= 1) {
      if (reader.matchesText(wanted)) return reader;
      reader.skip();
    }
    return undefined;
  }
}

/** Encodes a list of structs without decoding them. */
export function encodeList<T>(items: readonly Encoded<T>[]): Uint8Array {
  const writer = new MsgpackWriter();
  writer.arrayHeader(items.length);
  for (const { bytes } of items) writer.raw(bytes);
  return writer.take();
}

/** Returns the codec of stored rows. A decoded row is a copy, so that the source buffer can be freed. */
export function encodedCodec<T>(codec: StructCodec<T>): Pick<Codec<Encoded<T>>, "encode" | "decode"> {
  return {
    encode: (writer, { bytes }) => writer.raw(bytes),
    decode: (reader) => new Encoded(codec, new Uint8Array(reader.unread())),
  };
}
