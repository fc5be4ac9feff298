/**
 * Writes MessagePack as HashiCorp's codec does. Strings and bytes share the legacy raw formats, integers use the
 * smallest format, and floats are always 8 bytes. Never emits bin, ext or str8. Source: go-msgpack 0.5.5's encoder,
 * WriteExt off.
 *
 * A writer borrows its buffer at the first write, and `take()` copies the output and returns the buffer. So a message
 * costs one allocation, of its exact size. Only large output is a view of a buffer of its own.
 */
import type { MaybeSliced } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";

const utf8 = new TextEncoder();
/** Below this many UTF-16 units a byte loop beats the text encoder. */
const shortTextUnits = 40;
/** Up to this many bytes, as in field names, a loop is faster than `set`. */
const shortRawBytes = 24;
/** Size of a new buffer. */
const bufferBytesMin = 2_048;
/** Larger buffers are not reused. */
const spareBytesMax = 65_536;
/** Writers nest when a value embeds an encoded one. */
const sparesMax = 4;
/** Largest ratio of buffer size to output size for which `take` returns a view. */
const slackMax = 1.25;

interface WriteBuffer {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

const noBuffer = allocate(0);
/** Buffer pool of this thread. It is module state, because most writers live for one message. */
const spares: WriteBuffer[] = [];

function allocate(size: number): WriteBuffer {
  const buffer = new ArrayBuffer(size);
  return { bytes: new Uint8Array(buffer), view: new DataView(buffer) };
}

/** A struct field, or a value of one, that Consul 1.16 lacks. */
export interface AddedField {
  /** Precedes the name in messages. Default: "field". */
  readonly noun?: string;
  readonly name: string;
  /** The Consul version that introduced it, or "proconsul". */
  readonly since: string;
  /** The feature level that servers need for it. Default: that of the first added fields. */
  readonly level?: number | undefined;
}

/** Elements of a list, or keys of a map, whose header is written. They belong at the offset `at`. */
export interface OmittedList {
  readonly at: number;
  readonly isSparse: boolean;
  /** The elements are the content of a byte string, whose header is missing as well. */
  readonly isEmbedded?: true;
  readonly elements: MaybeSliced<readonly unknown[]>;
  readonly codec: { encode(writer: MsgpackWriter, element: unknown): void };
}

/** Output from which all further elements are omitted, since short lists within short lists add up. */
const omittedBytesMin = 256 * 1024;

export class MsgpackWriter {
  /** If set, long lists and maps are added here instead of being written. */
  omittedLists: OmittedList[] | undefined;
  /** Length from which a list counts as long. */
  omittedLengthMin = 256;
  /** The first added field of the highest feature level that was written; see `recordAddition`. */
  addedField: AddedField | undefined;
  /** Structs omit their zero fields. Only for readers that decode into a new struct of a known type. */
  isSparse = false;
  readonly #capacity: number;
  #buffer = noBuffer;
  #bytes = noBuffer.bytes;
  #view = noBuffer.view;
  /** Length of `#bytes`, which is faster to read here. */
  #size = 0;
  #at = 0;

  /** `capacity` is the expected size of the output, and matters only if that is large. */
  constructor(capacity = 0) {
    this.#capacity = capacity;
  }

  /** Records that the output has a field or value that older servers lack. */
  recordAddition(field: AddedField | undefined): void {
    if (this.addedField === undefined || (field?.level ?? 0) > (this.addedField.level ?? 0)) {
      this.addedField = field;
    }
  }

  /** True if the caller must `omit` the remaining elements of its collection. */
  get isFull(): boolean {
    return this.#at >= omittedBytesMin && this.omittedLists !== undefined;
  }

  omit(elements: OmittedList["elements"], codec: OmittedList["codec"]): void {
    this.omittedLists?.push({ at: this.#at, isSparse: this.isSparse, elements, codec });
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#at;
  }

  /** Returns the output, which is never overwritten, and resets the writer. */
  take(): Uint8Array {
    const isReusable = this.#size <= spareBytesMax;
    const isView = !isReusable && this.#size <= slackMax * this.#at;
    const taken = isView ? this.#bytes.subarray(0, this.#at) : this.#bytes.slice(0, this.#at);
    if (isReusable && this.#size > 0 && spares.length < sparesMax) spares.push(this.#buffer);
    this.#use(noBuffer);
    this.#at = 0;
    return taken;
  }

  /** Returns a writable view of the output, which is valid until the next write or `take`. */
  view(start = 0): Uint8Array {
    return this.#bytes.subarray(start, this.#at);
  }

  /** Discards the output and keeps the buffer. */
  rewind(): void {
    this.#at = 0;
  }

  /** Appends zero bytes. */
  zeros(count: number): void {
    this.#reserve(count);
    this.#bytes.fill(0, this.#at, this.#at + count);
    this.#at += count;
  }

  /** Overwrites four bytes of the output with a little-endian integer. */
  patch(at: number, value: number): void {
    this.#view.setUint32(at, value, true);
  }

  #reserve(count: number): void {
    if (this.#at + count > this.#size) this.#grow(count);
  }

  #grow(count: number): void {
    const needed = Math.max(this.#at + count, this.#capacity);
    const spare = this.#size === 0 && needed <= spareBytesMax ? spares.pop() : undefined;
    if (spare !== undefined && spare.bytes.length >= needed) return this.#use(spare);
    // With room for the fields after a large value, which would otherwise double the buffer.
    const grown = allocate(Math.max(this.#size * 2, this.#at + count + bufferBytesMin, this.#capacity));
    grown.bytes.set(this.#bytes.subarray(0, this.#at));
    this.#use(grown);
  }

  #use(buffer: WriteBuffer): void {
    this.#buffer = buffer;
    this.#bytes = buffer.bytes;
    this.#view = buffer.view;
    this.#size = buffer.bytes.length;
  }

  /** Appends the first `length` bytes of four little-endian words. Fast path for field names. */
  // oxlint-disable-next-line max-params -- constants in compiled code, where an array would cost a load each
  words(length: number, a: number, b: number, c: number, d: number): void {
    const at = this.#at;
    if (at + 16 > this.#size) this.#grow(16);
    const view = this.#view;
    view.setInt32(at, a, true);
    view.setInt32(at + 4, b, true);
    view.setInt32(at + 8, c, true);
    view.setInt32(at + 12, d, true);
    this.#at = at + length;
  }

  /** Appends pre-encoded bytes. */
  raw(bytes: Uint8Array): void {
    const { length } = bytes;
    this.#reserve(length);
    const target = this.#bytes;
    const at = this.#at;
    if (length > shortRawBytes) target.set(bytes, at);
    else for (let i = 0; i < length; i += 1) target[at + i] = bytes[i] as number;
    this.#at = at + length;
  }

  /** Appends one raw byte. */
  byte(value: number): void {
    const at = this.#at;
    if (at === this.#size) this.#grow(1);
    this.#bytes[at] = value;
    this.#at = at + 1;
  }

  nil(): void {
    this.byte(0xc0);
  }

  bool(value: boolean): void {
    this.byte(value ? 0xc3 : 0xc2);
  }

  /** A safe integer, signed or not, in its smallest form. */
  int(value: number): void {
    if (value >= 0 && value <= 0x7f) this.byte(value);
    else this.#longInt(value);
  }

  #longInt(value: number): void {
    this.#reserve(9);
    if (value >= 0) {
      if (value <= 0xff) this.#u8(0xcc, value);
      else if (value <= 0xffff) this.#u16(0xcd, value);
      else if (value <= 0xffff_ffff) this.#u32(0xce, value);
      else {
        this.#u32(0xcf, Math.floor(value / 0x1_0000_0000));
        this.#put32(value % 0x1_0000_0000);
      }
    } else if (value >= -32) this.#bytes[this.#at++] = value & 0xff;
    else if (value >= -0x80) this.#u8(0xd0, value & 0xff);
    else if (value >= -0x8000) this.#u16(0xd1, value & 0xffff);
    else if (value >= -0x8000_0000) this.#u32(0xd2, value >>> 0);
    else this.#big(0xd3, BigInt(value));
  }

  /** A 64-bit integer, signed or not, in its smallest form. */
  bigint(value: bigint): void {
    if (value === 0n) this.byte(0);
    else if (value >= -0x8000_0000n && value <= 0xffff_ffffn) this.int(Number(value));
    else if (value >= 0n) this.#big(0xcf, value);
    else this.#big(0xd3, value);
  }

  float64(value: number): void {
    this.#reserve(9);
    this.#bytes[this.#at++] = 0xcb;
    this.#view.setFloat64(this.#at, value);
    this.#at += 8;
  }

  /** Writes a UTF-8 string in the raw format. */
  text(value: string): void {
    if (value === "") this.byte(0xa0);
    else this.#utf8Text(value);
  }

  #utf8Text(value: string): void {
    if (value.length <= shortTextUnits) {
      const start = this.#at;
      this.rawHeader(value.length);
      if (this.#units(value) <= 0x7f) return;
      this.#at = start;
    }
    const bytes = utf8.encode(value);
    this.rawHeader(bytes.length);
    this.raw(bytes);
  }

  /** A byte string in the raw form. */
  byteText(value: ByteString): void {
    this.rawHeader(value.length);
    this.#units(value);
  }

  /** Bytes in the raw form. */
  bytes(value: Uint8Array): void {
    this.rawHeader(value.length);
    this.raw(value);
  }

  arrayHeader(count: number): void {
    this.#reserve(5);
    if (count <= 15) this.#bytes[this.#at++] = 0x90 | count;
    else if (count <= 0xffff) this.#u16(0xdc, count);
    else this.#u32(0xdd, count);
  }

  mapHeader(count: number): void {
    this.#reserve(5);
    if (count <= 15) this.#bytes[this.#at++] = 0x80 | count;
    else if (count <= 0xffff) this.#u16(0xde, count);
    else this.#u32(0xdf, count);
  }

  /** Writes the low byte of each code unit. Returns the bitwise OR of the units. */
  #units(value: string): number {
    const { length } = value;
    this.#reserve(length);
    const bytes = this.#bytes;
    const at = this.#at;
    let all = 0;
    for (let i = 0; i < length; i += 1) {
      const unit = value.charCodeAt(i);
      all |= unit;
      bytes[at + i] = unit;
    }
    this.#at = at + length;
    return all;
  }

  /** Begins a byte string of `count` bytes. */
  rawHeader(count: number): void {
    this.#reserve(5);
    if (count <= 31) this.#bytes[this.#at++] = 0xa0 | count;
    else if (count <= 0xffff) this.#u16(0xda, count);
    else this.#u32(0xdb, count);
  }

  #u8(tag: number, value: number): void {
    this.#bytes[this.#at] = tag;
    this.#bytes[this.#at + 1] = value;
    this.#at += 2;
  }

  #u16(tag: number, value: number): void {
    this.#bytes[this.#at] = tag;
    this.#bytes[this.#at + 1] = value >>> 8;
    this.#bytes[this.#at + 2] = value;
    this.#at += 3;
  }

  #u32(tag: number, value: number): void {
    this.#bytes[this.#at++] = tag;
    this.#put32(value);
  }

  #put32(value: number): void {
    this.#view.setUint32(this.#at, value);
    this.#at += 4;
  }

  #big(tag: number, value: bigint): void {
    this.#reserve(9);
    this.#bytes[this.#at++] = tag;
    this.#view.setBigUint64(this.#at, BigInt.asUintN(64, value));
    this.#at += 8;
  }
}
