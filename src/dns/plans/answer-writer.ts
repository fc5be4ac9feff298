/**
 * Writes prepared records into a reusable buffer.
 *
 * The output is identical to `encodeMessage`: a repeated name suffix becomes a compression pointer where allowed.
 * Suffix offsets are tagged with a message number, so nothing is cleared between messages.
 *
 * This second encoder exists for speed: with `encodeMessage` alone a query takes 6 to 15 times the CPU time
 * (`bench/dns.ts`), as much as in Consul.
 */
import { headerBytes } from "../../wire/dns/decode.ts";
import { pointerOffsetMax } from "../../wire/dns/encode.ts";
import { pointerFlag } from "../../wire/dns/name.ts";
import type { PreparedName } from "./prepared-names.ts";
import type { PreparedRecord } from "./prepared-records.ts";

/** Twice the maximum message size, so that overflow can be detected after writing. */
const bufferBytes = 131_072;
const messageBytesMax = 65_535;

export class AnswerWriter {
  readonly #bytes = new Uint8Array(bufferBytes);
  /** Indexed by suffix ID: the offset at which it was written, and in which message. */
  #offsets = new Int32Array(64);
  #messages = new Float64Array(64);
  #message = 0;
  #compress = true;
  #timeSeconds = 0;
  #bytesMax = messageBytesMax;
  /** Bytes written so far. */
  length = 0;

  /** Starts a message: leaves room for the header and copies the question verbatim. */
  begin(
    question: { readonly bytes: Uint8Array; readonly name: PreparedName },
    options: {
      readonly compress: boolean;
      readonly timeSeconds: number;
      /** Number of suffixes in the name table. */
      readonly endCount: number;
      readonly bytesMax: number;
    },
  ): void {
    this.#message += 1;
    this.#compress = options.compress;
    this.#timeSeconds = options.timeSeconds;
    this.#bytesMax = Math.min(options.bytesMax, messageBytesMax);
    this.#reserve(options.endCount);
    this.#bytes.set(question.bytes, headerBytes);
    this.length = headerBytes + question.bytes.length;
    for (let index = 0; index < question.name.ends.length; index += 1) {
      this.#recordOffset(question.name.ends[index] ?? 0, headerBytes + (question.name.starts[index] ?? 0));
    }
  }

  /** Returns `false` if the record does not fit; the message is then invalid. */
  record({ owner, head, pieces, plainBytes }: PreparedRecord): boolean {
    // Conservative check: the uncompressed record must fit in the buffer.
    if (this.length + plainBytes > bufferBytes) return false;
    this.#name(owner, true);
    this.#raw(head);
    const sizeAt = this.length;
    this.length += 2;
    for (const piece of pieces) {
      if (piece.kind === "bytes") this.#raw(piece.bytes);
      else if (piece.kind === "name") this.#name(piece.name, piece.isCompressed);
      else this.#u32(this.#timeSeconds);
    }
    const size = this.length - sizeAt - 2;
    this.#bytes[sizeAt] = size >> 8;
    this.#bytes[sizeAt + 1] = size & 255;
    return this.length <= this.#bytesMax;
  }

  /** Appends raw bytes; returns `false` if they do not fit. */
  append(bytes: Uint8Array): boolean {
    if (this.length + bytes.length > bufferBytes) return false;
    this.#raw(bytes);
    return this.length <= this.#bytesMax;
  }

  /** Fills in the header and returns a copy of the message. */
  finish(header: {
    readonly id: number;
    readonly flags: number;
    readonly answers: number;
    readonly authority: number;
    readonly additional: number;
  }): Uint8Array {
    const written = this.#bytes.slice(0, this.length);
    const fields = [header.id, header.flags, 1, header.answers, header.authority, header.additional];
    for (let index = 0; index < fields.length; index += 1) {
      const value = fields[index] ?? 0;
      written[index * 2] = value >> 8;
      written[index * 2 + 1] = value & 255;
    }
    return written;
  }

  #name({ bytes, starts, ends }: PreparedName, isCompressed: boolean): void {
    const base = this.length;
    if (!this.#compress) return this.#raw(bytes);
    let known = -1;
    let label = 0;
    for (; label < ends.length; label += 1) {
      const end = ends[label] ?? 0;
      if (this.#messages[end] === this.#message) {
        if (!isCompressed) continue;
        known = this.#offsets[end] ?? 0;
        break;
      }
      const at = base + (starts[label] ?? 0);
      if (at <= pointerOffsetMax) this.#recordOffset(end, at);
    }
    if (known < 0) return this.#raw(bytes);
    const size = starts[label] ?? 0;
    for (let index = 0; index < size; index += 1) this.#bytes[base + index] = bytes[index] ?? 0;
    this.#bytes[base + size] = pointerFlag | (known >> 8);
    this.#bytes[base + size + 1] = known & 255;
    this.length = base + size + 2;
    return undefined;
  }

  #recordOffset(end: number, offset: number): void {
    if (this.#messages[end] === this.#message) return;
    this.#messages[end] = this.#message;
    this.#offsets[end] = offset;
  }

  #raw(bytes: Uint8Array): void {
    const base = this.length;
    const target = this.#bytes;
    for (let index = 0; index < bytes.length; index += 1) target[base + index] = bytes[index] as number;
    this.length = base + bytes.length;
  }

  #u32(value: number): void {
    this.#bytes[this.length] = (value >>> 24) & 255;
    this.#bytes[this.length + 1] = (value >>> 16) & 255;
    this.#bytes[this.length + 2] = (value >>> 8) & 255;
    this.#bytes[this.length + 3] = value & 255;
    this.length += 4;
  }

  #reserve(endCount: number): void {
    if (endCount <= this.#offsets.length) return;
    const size = Math.max(endCount, this.#offsets.length * 2);
    const [offsets, messages] = [new Int32Array(size), new Float64Array(size)];
    offsets.set(this.#offsets);
    messages.set(this.#messages);
    this.#offsets = offsets;
    this.#messages = messages;
  }
}
