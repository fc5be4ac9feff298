/**
 * Reads untrusted MessagePack. Lengths are bounds-checked, recursion is limited, and every failure is a `DecodeError`.
 *
 * The reader is a cursor over one buffer, which the views returned by `bytes()` alias. Numbers are assembled from
 * bytes: a `DataView` per message would double the cost of a small one. Source: the decoder of go-msgpack 0.5.5, whose
 * type conversions apply rather than the spec's.
 */
import { byteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { shortAscii, shortBytesMax, shortCopy } from "./short-values.ts";
import { kindOfTag, sizeOfTag, type MsgpackKind } from "./tags.ts";

/** Deepest nesting of structs, which are read by recursion. Free-form and skipped values do not count. */
const nestingMax = 64;
/** Maximum number of unknown field names that one reader records. */
const unknownFieldsMax = 32;
/** A new array up to this size has no `ArrayBuffer`. Its first view allocates one, which costs more than a copy. */
const inlineBytesMax = 1_000;
const emptyRaw = 0xa0;

/**
 * Source of a value, which decides how strictly codecs read it.
 *
 * - `stored`: the log, a snapshot, a file or a peer. Anything that this program or Consul may have written is read.
 * - `copy`: stored data that is about to be written again. Numbers must fit the types of Consul's structs.
 * - `input`: new data. The limits on new values apply as well.
 */
export type Origin = "stored" | "copy" | "input";

/** Includes UUIDs, which most commands and RPCs carry. */
const shortTextMax = 36;

// A leading U+FEFF is part of the text.
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** An offset, and the nesting depth there. */
export interface ReaderPlace {
  readonly position: number;
  readonly depth: number;
}

/** Builds a list or a map from its elements. `readNext` adds nothing if it throws. */
export interface Collector<C> {
  create(): C;
  readNext(reader: MsgpackReader, collection: C): void;
}

export class MsgpackReader {
  /** Set by `decodeSliced`. Consumes and returns the elements after a header, or leaves that to the caller. */
  interceptElements:
    | (<C>(reader: MsgpackReader, count: number, collector: Collector<C>) => C | undefined)
    | undefined;
  readonly #bytes: Uint8Array;
  #at: number;
  #depth = 0;
  #lastWideInt = 0n;
  /** Reader whose value embeds this reader's bytes. */
  #outer: MsgpackReader | undefined;
  #unknownFields: Set<string> | undefined;
  readonly origin: Origin;

  constructor(bytes: Uint8Array, start = 0, origin: Origin = "stored") {
    this.#bytes = bytes;
    this.#at = start;
    this.origin = origin;
  }

  /** Offset of the next byte. */
  get position(): number {
    return this.#at;
  }

  get place(): ReaderPlace {
    return { position: this.#at, depth: this.#depth };
  }

  moveTo({ position, depth }: ReaderPlace): void {
    this.#at = position;
    this.#depth = depth;
  }

  get atEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** Fails unless everything was consumed. */
  expectEnd(): void {
    if (!this.atEnd) throw new DecodeError(`msgpack: ${this.#bytes.length - this.#at} bytes after the value`);
  }

  /** Reads one raw byte of framing, such as a command's type byte. */
  byte(): number {
    return this.#bytes[this.#need(1)] as number;
  }

  /** Consumes the next byte if it equals `wanted`. */
  takeByte(wanted: number): boolean {
    if (this.#bytes[this.#at] !== wanted) return false;
    this.#at += 1;
    return true;
  }

  /** Returns the type of the next value without consuming it. */
  peek(): MsgpackKind {
    const tag = this.#bytes[this.#at];
    if (tag === undefined) throw new DecodeError("msgpack: the input ends where a value was expected");
    if (tag <= 0x7f || tag >= 0xe0) return "int";
    if (tag <= 0x8f) return "map";
    if (tag <= 0x9f) return "array";
    if (tag <= 0xbf) return "raw";
    const kind = kindOfTag[tag - 0xc0];
    if (kind === undefined) throw new DecodeError("msgpack: byte c1 starts no value");
    return kind;
  }

  /** Consumes a nil if that is next. */
  takeNil(): boolean {
    if (this.#bytes[this.#at] !== 0xc0) return false;
    this.#at += 1;
    return true;
  }

  /** Reads a boolean. Accepts 0 and 1; nil is false. */
  bool(): boolean {
    const tag = this.#bytes[this.#need(1)] as number;
    if (tag === 0xc3 || tag === 1) return true;
    if (tag === 0xc2 || tag === 0 || tag === 0xc0) return false;
    throw this.#unexpected(tag, "a boolean");
  }

  /** An integer that fits in 53 bits; nil is 0. */
  int(): number {
    const tag = this.#bytes[this.#need(1)] as number;
    if (tag <= 0x7f) return tag;
    if (tag >= 0xe0) return tag - 0x100;

    switch (tag) {
      case 0xc0:
        return 0;
      case 0xcc:
        return this.#uint8();
      case 0xcd:
        return this.#uint16();
      case 0xce:
        return this.#uint32();
      case 0xcf:
      case 0xd3: {
        const high = tag === 0xcf ? this.#uint32() : this.#uint32() | 0;
        const value = high * 0x1_0000_0000 + this.#uint32();
        if (!Number.isSafeInteger(value)) throw new DecodeError("msgpack: integer over 53 bits");
        return value;
      }
      case 0xd0:
        return (this.#uint8() << 24) >> 24;
      case 0xd1:
        return (this.#uint16() << 16) >> 16;
      case 0xd2:
        return this.#uint32() | 0;
      default:
        throw this.#unexpected(tag, "an integer");
    }
  }

  /** A non-negative integer that fits in 53 bits. */
  uint(): number {
    const value = this.int();
    if (value < 0) throw new DecodeError("msgpack: negative value for an unsigned field");
    return value;
  }

  /** A 64-bit integer; nil is 0. */
  bigint(): bigint {
    if (this.takeByte(0)) return 0n;
    const tag = this.#bytes[this.#at];
    if (tag === 0xcf || tag === 0xd3) {
      this.#need(1);
      const high = BigInt(tag === 0xcf ? this.#uint32() : this.#uint32() | 0);
      return (high << 32n) | BigInt(this.#uint32());
    }
    const small = this.int();
    return small === 0 ? 0n : BigInt(small);
  }

  /** A 64-bit integer as the nearest double; nil is 0. Like Go, reads 2⁶³ and more as negative if `isSigned`. */
  wideInt(isSigned: boolean): number {
    const tag = this.#bytes[this.#at];
    if (tag === undefined || tag > 0x7f) return this.#longInt(tag, isSigned);
    this.#at += 1;
    return tag;
  }

  #longInt(tag: number | undefined, isSigned: boolean): number {
    if (tag !== 0xcf && tag !== 0xd3) return this.int();
    const start = this.#at;
    this.#need(1);
    const high = this.#uint32();
    // Below 2⁵³, as all times in milliseconds are, no `bigint` is needed.
    if (high < 0x20_0000) return high * 0x1_0000_0000 + this.#uint32();
    this.#at = start;
    this.#lastWideInt = isSigned ? BigInt.asIntN(64, this.bigint()) : this.bigint();
    return Number(this.#lastWideInt);
  }

  /** The exact value, after `wideInt` has returned one beyond 53 bits. */
  get lastWideInt(): bigint {
    return this.#lastWideInt;
  }

  /** A float in either width, or any integer form. */
  float(): number {
    const tag = this.#bytes[this.#at];
    if (tag === 0xcb) {
      this.#need(1);
      return this.#floatBytes(8).getFloat64(0);
    }
    if (tag === 0xca) {
      this.#need(1);
      return this.#floatBytes(4).getFloat32(0);
    }
    return Number(this.bigint());
  }

  /** Reads a string; nil is "". Rejects the bin formats, as Consul does. */
  text(): string {
    return this.takeByte(emptyRaw) ? "" : this.#anyText();
  }

  /** Reads a string, and tests if it is the ASCII text `wanted`. Builds no string. */
  matchesText(wanted: string): boolean {
    const length = this.#textLength();
    const start = this.#need(length);
    if (length !== wanted.length) return false;
    for (let i = 0; i < length; i += 1) if (this.#bytes[start + i] !== wanted.charCodeAt(i)) return false;
    return true;
  }

  #anyText(): string {
    const length = this.#textLength();
    const start = this.#need(length);
    const short = length <= shortTextMax ? shortAscii(this.#bytes, start, length) : undefined;
    return short ?? utf8.decode(this.#bytes.subarray(start, start + length));
  }

  /** Reads a string as a byte string; nil is "". */
  byteText(): ByteString {
    const length = this.#textLength();
    const start = this.#need(length);
    const short = length <= shortBytesMax ? shortAscii(this.#bytes, start, length) : undefined;
    return short ?? byteString(this.#bytes.subarray(start, start + length));
  }

  /** Bytes in any raw or bin form, as a view of the input unless they are few; nil is `null`. */
  bytes(): Uint8Array | null {
    const tag = this.#bytes[this.#need(1)] as number;
    if (tag === 0xc0) return null;
    const length = this.#bytesLength(tag);
    const start = this.#need(length);
    if (length <= shortBytesMax) return shortCopy(this.#bytes, start, length);
    const input = this.#bytes;
    const isCopied = this.origin === "input" && input.length <= inlineBytesMax;
    return isCopied ? input.slice(start, start + length) : input.subarray(start, start + length);
  }

  /** Returns a reader of the MessagePack inside the next byte value. */
  embedded(): MsgpackReader {
    const inner = new MsgpackReader(this.bytes() ?? new Uint8Array(), 0, this.origin);
    inner.#outer = this.#outer ?? this;
    inner.interceptElements = this.interceptElements;
    return inner;
  }

  /** Names of the skipped struct fields, including those of embedded values; `undefined` if there were none. */
  get unknownFields(): ReadonlySet<string> | undefined {
    return this.#unknownFields;
  }

  /** Skips the value of an unknown struct field, and records its name. */
  skipUnknownField(name: string): void {
    const root = this.#outer ?? this;
    root.#unknownFields ??= new Set();
    if (root.#unknownFields.size < unknownFieldsMax) root.#unknownFields.add(name);
    this.skip();
  }

  /** Element count of an array; nil is `null`. */
  arrayHeader(): number | null {
    const tag = this.#bytes[this.#need(1)] as number;
    if (tag >= 0x90 && tag <= 0x9f) return this.#count(tag & 0x0f, 1);
    if (tag === 0xdc) return this.#count(this.#uint16(), 1);
    if (tag === 0xdd) return this.#count(this.#uint32(), 1);
    if (tag === 0xc0) return null;
    throw this.#unexpected(tag, "an array");
  }

  /** Pair count of a map; nil is `null`. */
  mapHeader(): number | null {
    const tag = this.#bytes[this.#need(1)] as number;
    if (tag >= 0x80 && tag <= 0x8f) return this.#count(tag & 0x0f, 2);
    if (tag === 0xde) return this.#count(this.#uint16(), 2);
    if (tag === 0xdf) return this.#count(this.#uint32(), 2);
    if (tag === 0xc0) return null;
    throw this.#unexpected(tag, "a map");
  }

  /** Goes one level deeper, until `leave`. Fails when input nests beyond `nestingMax`. */
  enter(): void {
    if (this.#depth >= nestingMax) throw new DecodeError(`msgpack: nested more than ${nestingMax} deep`);
    this.#depth += 1;
  }

  leave(): void {
    this.#depth -= 1;
  }

  /** Runs `read` one level deeper. */
  nested<T>(read: () => T): T {
    this.enter();
    const value = read();
    this.leave();
    return value;
  }

  /** Reads `count` elements, one level deeper. */
  collect<C>(count: number, collector: Collector<C>): C {
    const collection = collector.create();
    this.enter();
    for (let at = 0; at < count; at += 1) collector.readNext(this, collection);
    this.leave();
    return collection;
  }

  /** Consumes one value of any kind and depth. */
  skip(): void {
    for (let pending = 1; pending > 0; pending -= 1) pending += this.#skipHead();
  }

  /** Consumes the next value and returns its encoded bytes, as a view of the input. */
  unread(): Uint8Array {
    const start = this.#at;
    this.skip();
    return this.#bytes.subarray(start, this.#at);
  }

  /** Consumes the remaining bytes and returns them as a view of the input. */
  rest(): Uint8Array {
    const start = this.#at;
    this.#at = this.#bytes.length;
    return this.#bytes.subarray(start);
  }

  /** Returns the next two bytes as a number, which rules out most field names with one comparison. */
  peekPair(): number {
    const bytes = this.#bytes;
    const at = this.#at;
    return at + 1 < bytes.length ? ((bytes[at] as number) << 8) | (bytes[at + 1] as number) : -1;
  }

  /** Consumes `expected` if it comes next. Its first two bytes must match `peekPair`. */
  takeExact(expected: Uint8Array): boolean {
    const bytes = this.#bytes;
    const start = this.#at;
    const end = start + expected.length;
    if (end > bytes.length) return false;
    for (let i = 2; i < expected.length; i += 1) if (bytes[start + i] !== expected[i]) return false;
    this.#at = end;
    return true;
  }

  /** Consumes a scalar or the header of a collection, and returns the number of values inside. */
  #skipHead(): number {
    // Field names and unsigned numbers make up most of a snapshot, which a restore skips through.
    const size = sizeOfTag(this.#bytes[this.#at] ?? 0xc1);
    if (size > 0 && this.#at + size <= this.#bytes.length) {
      this.#at += size;
      return 0;
    }
    // UUIDs and hashes have this form.
    if (this.takeByte(0xda)) {
      this.#need(this.#uint16());
      return 0;
    }

    switch (this.peek()) {
      case "nil":
      case "bool":
        this.#need(1);
        return 0;
      case "int":
        this.bigint();
        return 0;
      case "float":
        this.float();
        return 0;
      case "raw":
      case "bin":
        this.#need(this.#bytesLength(this.#bytes[this.#need(1)] as number));
        return 0;
      case "array":
        return this.arrayHeader() ?? 0;
      case "map":
        return (this.mapHeader() ?? 0) * 2;
      case "ext":
        this.#skipExt();
        return 0;
    }
  }

  #skipExt(): void {
    const tag = this.#bytes[this.#need(1)] as number;
    if (tag >= 0xd4 && tag <= 0xd8) this.#need(1 + (1 << (tag - 0xd4)));
    else if (tag === 0xc7) this.#need(1 + this.#uint8());
    else if (tag === 0xc8) this.#need(1 + this.#uint16());
    else this.#need(1 + this.#uint32());
  }

  #textLength(): number {
    const tag = this.#bytes[this.#need(1)] as number;
    if (tag >= 0xa0 && tag <= 0xbf) return tag & 0x1f;
    if (tag === 0xd9) return this.#uint8();
    if (tag === 0xda) return this.#uint16();
    if (tag === 0xdb) return this.#uint32();
    if (tag === 0xc0) return 0;
    throw this.#unexpected(tag, "a string");
  }

  #bytesLength(tag: number): number {
    if (tag >= 0xa0 && tag <= 0xbf) return tag & 0x1f;
    switch (tag) {
      case 0xd9:
      case 0xc4:
        return this.#uint8();
      case 0xda:
      case 0xc5:
        return this.#uint16();
      case 0xdb:
      case 0xc6:
        return this.#uint32();
      default:
        throw this.#unexpected(tag, "bytes");
    }
  }

  #uint8(): number {
    return this.#bytes[this.#need(1)] as number;
  }

  #uint16(): number {
    const at = this.#need(2);
    return ((this.#bytes[at] as number) << 8) | (this.#bytes[at + 1] as number);
  }

  #uint32(): number {
    const at = this.#need(4);
    const high = ((this.#bytes[at] as number) << 8) | (this.#bytes[at + 1] as number);
    const low = ((this.#bytes[at + 2] as number) << 8) | (this.#bytes[at + 3] as number);
    return high * 0x1_0000 + low;
  }

  #floatBytes(count: number): DataView {
    const at = this.#need(count);
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + at, count);
  }

  /** Advances by `count` and returns where those bytes start. */
  #need(count: number): number {
    const start = this.#at;
    if (count > this.#bytes.length - start) throw new DecodeError("msgpack: the input ends inside a value");
    this.#at = start + count;
    return start;
  }

  /** Rejects a count that the remaining bytes cannot hold. */
  #count(count: number, bytesEach: number): number {
    if (count * bytesEach > this.#bytes.length - this.#at) {
      throw new DecodeError("msgpack: a collection claims more elements than the input can hold");
    }
    return count;
  }

  #unexpected(tag: number, wanted: string): DecodeError {
    return new DecodeError(`msgpack: byte ${tag.toString(16)} where ${wanted} was expected`);
  }
}
