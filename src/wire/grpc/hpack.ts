/**
 * Rewrites HPACK header blocks (RFC 7541) so that they do not depend on the dynamic table.
 *
 * Every field comes out as a static index or as a literal without indexing. The decoder behind it then keeps an empty
 * table, so a field can be dropped or added without shifting later references. Strings are copied in their encoded
 * form; Huffman codes are never decoded.
 */
import { DecodeError } from "../../lib/errors.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";

/** Entries of the static table (appendix A). Dynamic indexes follow them. */
const staticCount = 61;
/** Default of SETTINGS_HEADER_TABLE_SIZE, which our listeners do not raise. */
const tableBytesMax = 4_096;
/** An entry counts 32 bytes more than its text (section 4.1). */
const entryCountMax = tableBytesMax / 32;
/** A Huffman code has at most 30 bits, so a longer field cannot fit into the table. */
const entryBytesMax = tableBytesMax * 4;
/** Bounds memory: one byte can encode a field. */
const fieldCountMax = 256 * 1024;

export interface HeaderField {
  /** Index into the static table, or the encoded string with its length prefix. */
  readonly name: number | Uint8Array;
  /** Encoded string with its length prefix; `undefined` for the value that the static table has at `name`. */
  readonly value: Uint8Array | undefined;
}

/**
 * Resolves the header blocks of one direction of one connection, in the order they were sent.
 *
 * Dynamic indexes count from the newest entry. Keeping the last 128 entries therefore keeps all that the sender can
 * refer to, without tracking sizes or evictions.
 */
export class HeaderBlockReader {
  /** Newest first. */
  readonly #table: HeaderField[] = [];

  /** Returns the fields of a complete block; they may be views of it. Throws `DecodeError`. */
  read(block: Uint8Array): readonly HeaderField[] {
    const cursor = new Cursor(block);
    const fields: HeaderField[] = [];
    for (let first = cursor.peek(); first !== undefined; first = cursor.peek()) {
      if (fields.length === fieldCountMax) throw new DecodeError("hpack: too many fields");
      if (first >= 0x80) fields.push(this.#lookUp(cursor.integer(7)));
      else if (first >= 0x40) fields.push(this.#insert(this.#literal(cursor, 6)));
      else if (first < 0x20) fields.push(this.#literal(cursor, 4));
      else if (cursor.integer(5) > tableBytesMax) throw new DecodeError("hpack: table size above the limit");
    }
    return fields;
  }

  #lookUp(index: number): HeaderField {
    if (index >= 1 && index <= staticCount) return { name: index, value: undefined };
    const field = this.#table[index - staticCount - 1];
    if (field === undefined) throw new DecodeError(`hpack: no table entry ${index}`);
    return field;
  }

  #literal(cursor: Cursor, prefixBits: number): HeaderField {
    const index = cursor.integer(prefixBits);
    const name = index === 0 ? cursor.string() : this.#lookUp(index).name;
    return { name, value: cursor.string() };
  }

  #insert(field: HeaderField): HeaderField {
    const { name, value } = field;
    // An entry larger than the table empties it (section 4.4).
    if (encodedBytes(field) > entryBytesMax) this.#table.length = 0;
    else {
      const ownName = typeof name === "number" ? name : Uint8Array.from(name);
      this.#table.unshift({ name: ownName, value: value && Uint8Array.from(value) });
      if (this.#table.length > entryCountMax) this.#table.pop();
    }
    return field;
  }
}

/** Returns an upper bound of the bytes that `encodeHeaderBlock` writes for a field. */
export function encodedBytes({ name, value }: HeaderField): number {
  return 2 + (typeof name === "number" ? 0 : name.length) + (value?.length ?? 0);
}

/** Returns an upper bound of a field's decoded literals. The shortest Huffman code has five bits (appendix B). */
export function decodedBytes(field: HeaderField): number {
  const isCoded = [field.name, field.value].some((one) => typeof one === "object" && (one[0] ?? 0) >= 0x80);
  return Math.ceil(encodedBytes(field) * (isCoded ? 8 / 5 : 1));
}

/** Encodes fields without adding to the receiver's dynamic table. */
export function encodeHeaderBlock(fields: readonly HeaderField[]): Uint8Array {
  return joinBytes(
    fields.flatMap(({ name, value = new Uint8Array(0) }) => {
      if (typeof name !== "number") return [Uint8Array.of(0), name, value];
      if (value.length === 0) return [Uint8Array.of(0x80 | name)];
      return [name < 15 ? Uint8Array.of(name) : Uint8Array.of(15, name - 15), value];
    }),
  );
}

/** Encodes an ASCII string of at most 126 characters, without Huffman coding. */
export function shortString(text: string): Uint8Array {
  return Uint8Array.of(text.length, ...new TextEncoder().encode(text));
}

/** Returns a test for a name in each of its encodings: plain, Huffman-coded (appendix B), and as a static index. */
export function nameMatcher(
  text: string,
  huffmanHex: string,
  index?: number,
): (field: HeaderField) => boolean {
  const coded = Uint8Array.fromHex(huffmanHex);
  const literals = [shortString(text), Uint8Array.of(0x80 | coded.length, ...coded)];
  return ({ name }) =>
    typeof name === "number" ? name === index : literals.some((one) => sameBytes(one, name));
}

class Cursor {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  peek(): number | undefined {
    return this.#bytes[this.#at];
  }

  /** Reads a prefixed integer (section 5.1). */
  integer(prefixBits: number): number {
    const mask = (1 << prefixBits) - 1;
    let value = this.#byte() & mask;
    if (value < mask) return value;
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.#byte();
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new DecodeError("hpack: integer too large");
  }

  /** Reads a string literal (section 5.2) and returns it with its prefix. */
  string(): Uint8Array {
    const start = this.#at;
    const length = this.integer(7);
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new DecodeError("hpack: truncated string");
    return this.#bytes.subarray(start, this.#at);
  }

  #byte(): number {
    const byte = this.peek();
    if (byte === undefined) throw new DecodeError("hpack: truncated field");
    this.#at += 1;
    return byte;
  }
}
