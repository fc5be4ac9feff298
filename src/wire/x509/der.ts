/**
 * Minimal DER codec for the leaf certificate hot path. The ASN.1 library takes milliseconds per operation, which would
 * limit a server to 100 certificates per second. Source: ITU-T X.690.
 */
import { DecodeError } from "../../lib/errors.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";

/** ASN.1 tags used in certificates. */
export const tag = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const;

/** Returns a context-specific tag; constructed if `isConstructed`, otherwise primitive. */
export function contextTag(number: number, isConstructed = true): number {
  return (isConstructed ? 0xa0 : 0x80) + number;
}

/** Encodes a tag, a length and the concatenated parts. */
export function der(type: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const digits: number[] = [];
  for (let rest = length; rest > 0; rest = Math.floor(rest / 256)) digits.unshift(rest % 256);
  const head = length < 0x80 ? [type, length] : [type, 0x80 + digits.length, ...digits];
  return joinBytes([new Uint8Array(head), ...parts]);
}

/** A decoded tag-length-value. */
export interface DerValue {
  readonly type: number;
  readonly content: Uint8Array;
  /** With its tag and length. */
  readonly encoded: Uint8Array;
}

/** Reads consecutive DER values. All methods throw `DecodeError` on truncated or unexpected input. */
export class DerReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get atEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** The next value, which must have this type if one is given. */
  next(type?: number): DerValue {
    const start = this.#at;
    const found = this.#byte();
    if (type !== undefined && found !== type) throw malformed(`tag ${found} where ${type} was expected`);
    const length = this.#length();
    const from = this.#at;
    if (length > this.#bytes.length - from) throw malformed("truncated data");
    this.#at = from + length;
    const content = this.#bytes.subarray(from, this.#at);
    return { type: found, content, encoded: this.#bytes.subarray(start, this.#at) };
  }

  /** Returns a reader for the content of the next value. */
  inside(type: number = tag.sequence): DerReader {
    return new DerReader(this.next(type).content);
  }

  /** Reads the next value only if it has this type. */
  maybe(type: number): DerValue | undefined {
    return this.#bytes[this.#at] === type ? this.next() : undefined;
  }

  /** Reads all remaining values. */
  rest(): readonly DerValue[] {
    const values: DerValue[] = [];
    while (!this.atEnd) values.push(this.next());
    return values;
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw malformed("truncated data");
    this.#at += 1;
    return byte;
  }

  #length(): number {
    const first = this.#byte();
    if (first < 0x80) return first;
    const digits = first - 0x80;
    if (digits === 0 || digits > 4) throw malformed("invalid length");
    let length = 0;
    for (let digit = 0; digit < digits; digit += 1) length = length * 256 + this.#byte();
    return length;
  }
}

function malformed(reason: string): DecodeError {
  return new DecodeError(`x509: malformed DER: ${reason}`);
}
