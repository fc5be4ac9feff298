/**
 * Writes JSON as UTF-8 into a reused buffer. Concatenating strings instead would allocate several times the size of the
 * text, and walk it again to encode it.
 */
import type { SlicedItems } from "../../lib/async/sliced-work.ts";
import { quoteJson } from "./json-text.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const bufferBytesMin = 4_096;
/** Larger buffers are not reused. */
const spareBytesMax = 1024 * 1024;
/** Up to this many UTF-16 units, a loop beats the text encoder. */
const shortTextUnits = 64;
const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const colon = 0x3a;
const space = 0x20;
const fourSpaces = 0x2020_2020;
const newline = 0x0a;
const isOpening = (byte: number | undefined): boolean => byte === 0x5b || byte === 0x7b;
const isClosing = (byte: number | undefined): boolean => byte === 0x5d || byte === 0x7d;
/** 1 for each ASCII character that needs no escape. */
const isPlain = Uint8Array.from({ length: 0x80 }, (_, unit) =>
  Number(quoteJson(String.fromCharCode(unit)).length === 3),
);

/** Constant text, prepared to be copied eight bytes at a time. As doubles, because no UTF-8 has the bits of a NaN. */
export interface JsonLiteral {
  readonly length: number;
  readonly words: readonly number[];
}

export function jsonLiteral(text: string): JsonLiteral {
  const view = new DataView(encoder.encode(text + " ".repeat(7)).buffer);
  const words = Array.from({ length: view.byteLength >> 3 }, (_, at) => view.getFloat64(8 * at, true));
  return { length: view.byteLength - 7, words };
}

export type WriteJson<T> = (writer: JsonWriter, value: T) => void;

export class JsonWriter {
  /** Idle writers of this thread. Renderings nest, so there may be several. */
  static readonly #spares: JsonWriter[] = [];
  #bytes = new Uint8Array(bufferBytesMin);
  #view = new DataView(this.#bytes.buffer);
  /** Length of `#bytes`, which is faster to read here. */
  #size = bufferBytesMin;
  #at = 0;
  /** Present while `jsonParts` runs: the members of large collections are recorded here instead of being written. */
  omitted: { readonly at: number; readonly json: SlicedItems<Uint8Array> }[] | undefined = undefined;

  /** Writes a value and passes the output to `finish`, which must copy what it keeps. */
  static render<T, Result>(write: WriteJson<T>, value: T, finish: (output: Uint8Array) => Result): Result {
    const writer = JsonWriter.#spares.pop() ?? new JsonWriter();
    writer.#at = 0;
    write(writer, value);
    const result = finish(writer.#bytes.subarray(0, writer.#at));
    if (writer.#size <= spareBytesMax) JsonWriter.#spares.push(writer);
    return result;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#at;
  }

  punctuation(mark: "[" | "]" | "{" | "}" | "," | ":"): void {
    this.#byte(mark.charCodeAt(0));
  }

  literal({ length, words }: JsonLiteral): void {
    this.#reserve(length + 7);
    const view = this.#view;
    const at = this.#at;
    for (let i = 0; i < words.length; i += 1) view.setFloat64(at + 8 * i, words[i] as number, true);
    this.#at = at + length;
  }

  /** Writes a string as `quoteJson` does. */
  string(text: string): void {
    const { length } = text;
    if (length > shortTextUnits) return this.#encode(quoteJson(text));
    this.#reserve(length + 2);
    const bytes = this.#bytes;
    const at = this.#at + 1;
    for (let i = 0; i < length; i += 1) {
      const unit = text.charCodeAt(i);
      if (unit > 0x7f || isPlain[unit] === 0) return this.#encode(quoteJson(text));
      bytes[at + i] = unit;
    }
    bytes[at - 1] = bytes[at + length] = quote;
    this.#at = at + length + 1;
  }

  /** Appends text that is JSON already. */
  raw(json: string): void {
    const { length } = json;
    if (length > shortTextUnits) return this.#encode(json);
    this.#reserve(length);
    const bytes = this.#bytes;
    const at = this.#at;
    for (let i = 0; i < length; i += 1) {
      const unit = json.charCodeAt(i);
      if (unit > 0x7f) return this.#encode(json);
      bytes[at + i] = unit;
    }
    this.#at = at + length;
  }

  /** Writes bytes as a string. Adding the quotes to the text would copy it. */
  base64(value: Uint8Array): void {
    this.#byte(quote);
    this.raw(value.toBase64());
    this.#byte(quote);
  }

  /** Like `raw`, for UTF-8. */
  encoded(json: Uint8Array): void {
    this.#reserve(json.length);
    this.#bytes.set(json, this.#at);
    this.#at += json.length;
  }

  array<T>(items: readonly T[], write: WriteJson<T>): void {
    this.punctuation("[");
    for (let i = 0; i < items.length; i += 1) {
      if (i > 0) this.punctuation(",");
      write(this, items[i] as T);
    }
    this.punctuation("]");
  }

  /**
   * Appends compact JSON, indented by four spaces. It may be a part of a text that begins `startDepth` levels deep.
   * Returns the depth at its end.
   */
  indented(json: Uint8Array, startDepth = 0): number {
    let depth = startDepth;
    for (let at = 0; at < json.length; at += 1) {
      const byte = json[at] as number;
      if (isClosing(byte) && !isOpening(json[at - 1])) this.#newLine((depth -= 1));
      this.#byte(byte);
      if (byte === quote) at = this.#restOfString(json, at + 1);
      else if (byte === colon) this.#byte(space);
      else if (byte === comma) this.#newLine(depth);
      else if (isOpening(byte) && !isClosing(json[at + 1])) this.#newLine((depth += 1));
    }
    return depth;
  }

  /** Copies a string up to its closing quote, and returns the position of that quote. */
  #restOfString(json: Uint8Array, start: number): number {
    this.#reserve(json.length - start);
    const bytes = this.#bytes;
    let to = this.#at;
    let at = start;
    for (; at < json.length; at += 1) {
      const byte = (bytes[to++] = json[at] as number);
      if (byte === quote) break;
      if (byte === backslash) bytes[to++] = json[(at += 1)] as number;
    }
    this.#at = to;
    return at;
  }

  #newLine(depth: number): void {
    this.#byte(newline);
    this.#reserve(4 * depth);
    for (let level = 0; level < depth; level += 1) this.#view.setInt32(this.#at + 4 * level, fourSpaces);
    this.#at += 4 * depth;
  }

  #byte(byte: number): void {
    this.#reserve(1);
    this.#bytes[this.#at++] = byte;
  }

  /** Reserves for ASCII, plus room for one character of any length, and continues with what did not fit. */
  #encode(json: string): void {
    this.#reserve(json.length + 4);
    const { read, written } = encoder.encodeInto(json, this.#bytes.subarray(this.#at));
    this.#at += written;
    if (read < json.length) this.#encode(json.slice(read));
  }

  #reserve(count: number): void {
    if (this.#at + count > this.#size) this.#grow(count);
  }

  #grow(count: number): void {
    const written = this.#bytes.subarray(0, this.#at);
    this.#size = Math.max(2 * this.#size, this.#at + count + bufferBytesMin);
    this.#bytes = new Uint8Array(this.#size);
    this.#view = new DataView(this.#bytes.buffer);
    this.#bytes.set(written);
  }
}

const decode = (output: Uint8Array): string => decoder.decode(output);

export function jsonText<T>(write: WriteJson<T>, value: T): string {
  return JsonWriter.render(write, value, decode);
}

/** Writes a whole compact text for `?pretty`: indented, and with a final newline. */
export function writePretty(writer: JsonWriter, compact: Uint8Array): void {
  writer.indented(compact);
  writer.raw("\n");
}
