/**
 * Go `time.Time`: MarshalBinary's bytes on the wire, RFC 3339 in JSON.
 *
 * Source: protocol reference, MessagePack section 4.
 */
import { DecodeError } from "../../lib/errors.ts";
import type { MsgpackReader } from "../msgpack/reader.ts";
import type { MsgpackWriter } from "../msgpack/writer.ts";
import { jsonMismatch, type Codec } from "./codec.ts";
import { uint } from "./scalars.ts";

const version = 1;
const byteCount = 15;
/** Seconds from year 1, Go's origin, to 1970. */
const epochSeconds = 62_135_596_800;
const utcOffset = -1;
const wordRange = 2 ** 32;
const secondNs = 1_000_000_000n;
/** The starts of the years 0 and 10000. */
const firstMs = -62_167_219_200_000;
const endMs = 253_402_300_800_000;
const zeroJson = '"0001-01-01T00:00:00Z"';

interface Instant {
  /** Since 1970; negative before. */
  readonly seconds: number;
  /** 0 to 999,999,999. */
  readonly nanoseconds: number;
}

/** Unix milliseconds; `null` is Go's zero time. Drops sub-millisecond precision. */
export const time: Codec<number | null> = {
  zero: null,
  form: { kind: "time" },
  isEmpty: (value) => value === null,
  encode: (writer, value) => writeInstant(writer, value === null ? null : instantOf(value)),
  decode: (reader) => {
    const instant = readInstant(reader);
    return instant === null ? null : instant.seconds * 1000 + Math.floor(instant.nanoseconds / 1e6);
  },
  json: (value) => (value === null ? zeroJson : `"${rfc3339(instantOf(value))}"`),
  fromJson: (value, path, origin) => {
    if (typeof value !== "string") throw jsonMismatch(value, path, "time.Time");
    // oxlint-disable-next-line no-restricted-globals -- reads the text, not the clock.
    const ms = Date.parse(value);
    // Go can neither parse nor print a year of more than four digits.
    const isOutOfRange = origin === "input" && (ms < firstMs || ms >= endMs);
    if (Number.isNaN(ms) || isOutOfRange) throw new DecodeError(`parsing time ${JSON.stringify(value)}`);
    return JSON.stringify(value) === zeroJson ? null : ms;
  },
};

/** Unix nanoseconds, for times that a peer reads back and compares exactly. */
export const exactTime: Codec<bigint | null> = {
  zero: null,
  form: { kind: "time" },
  isEmpty: (value) => value === null,
  encode: (writer, value) => writeInstant(writer, value === null ? null : instantOfExact(value)),
  decode: (reader) => {
    const instant = readInstant(reader);
    return instant === null ? null : BigInt(instant.seconds) * secondNs + BigInt(instant.nanoseconds);
  },
  json: (value) => (value === null ? zeroJson : `"${rfc3339(instantOfExact(value))}"`),
  fromJson: (value, path, origin) => {
    const ms = time.fromJson(value, path, origin);
    if (ms === null) return null;
    const digits = /\.(\d{1,9})/u.exec(JSON.stringify(value))?.[1] ?? "";
    return BigInt(Math.floor(ms / 1000)) * secondNs + BigInt(digits.padEnd(9, "0"));
  },
};

/** An `exactTime` in milliseconds, rounded down. */
export function msOfExact(value: bigint): number {
  const { seconds, nanoseconds } = instantOfExact(value);
  return seconds * 1000 + Math.floor(nanoseconds / 1e6);
}

/** Converts integer Unix milliseconds to an `exactTime`. */
export function exactOfMs(ms: number): bigint {
  return BigInt(ms) * 1_000_000n;
}

/** Unix milliseconds: a number on the wire, RFC 3339 in JSON; 0 means unset. Has no Go counterpart. */
export const instantMs: Codec<number> = {
  ...uint,
  form: { kind: "time" },
  json: (value) => (value === 0 ? zeroJson : `"${rfc3339(instantOf(value))}"`),
  fromJson: (value, path, origin) => time.fromJson(value, path, origin) ?? 0,
};

function instantOf(ms: number): Instant {
  const seconds = Math.floor(ms / 1000);
  const nanoseconds = Math.round((ms - seconds * 1000) * 1e6);
  return nanoseconds === 1e9 ? { seconds: seconds + 1, nanoseconds: 0 } : { seconds, nanoseconds };
}

function instantOfExact(value: bigint): Instant {
  const seconds = Number(value / secondNs);
  const nanoseconds = Number(value % secondNs);
  // The division rounds toward zero.
  return nanoseconds < 0
    ? { seconds: seconds - 1, nanoseconds: nanoseconds + 1e9 }
    : { seconds, nanoseconds };
}

function writeInstant(writer: MsgpackWriter, instant: Instant | null): void {
  const { seconds, nanoseconds } = instant ?? { seconds: -epochSeconds, nanoseconds: 0 };
  const sinceYearOne = seconds + epochSeconds;
  const bytes = new Uint8Array(byteCount);
  bytes[0] = version;
  setInt32(bytes, 1, Math.floor(sinceYearOne / wordRange));
  setInt32(bytes, 5, sinceYearOne);
  setInt32(bytes, 9, nanoseconds);
  bytes.fill(utcOffset, 13);
  writer.bytes(bytes);
}

/** Writes the low 32 bits, big-endian. A `DataView` would make a short array allocate its buffer. */
function setInt32(bytes: Uint8Array, at: number, value: number): void {
  for (let i = 0; i < 4; i += 1) bytes[at + i] = value >> (24 - 8 * i);
}

function getInt32(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = 0; i < 4; i += 1) value = (value << 8) | (bytes[at + i] as number);
  return value;
}

/** `null` for Go's zero time. Throws `DecodeError`. */
function readInstant(reader: MsgpackReader): Instant | null {
  const bytes = reader.bytes();
  if (bytes === null) return null;
  if (bytes.length !== byteCount) throw new DecodeError("Time.UnmarshalBinary: invalid length");
  if (bytes[0] !== version) throw new DecodeError("Time.UnmarshalBinary: unsupported version");
  const seconds = getInt32(bytes, 1) * wordRange + (getInt32(bytes, 5) >>> 0) - epochSeconds;
  return seconds === -epochSeconds ? null : { seconds, nanoseconds: getInt32(bytes, 9) };
}

/** Renders UTC without trailing zeros in the fraction. */
function rfc3339({ seconds, nanoseconds }: Instant): string {
  // oxlint-disable-next-line no-restricted-globals -- formats the number, not the present.
  const text = new Date(seconds * 1000).toISOString();
  if (nanoseconds === 0) return `${text.slice(0, 19)}Z`;
  // The leading 1 keeps the zeros after it.
  let digits = 1_000_000_000 + nanoseconds;
  while (digits % 10 === 0) digits /= 10;
  return `${text.slice(0, 19)}.${String(digits).slice(1)}Z`;
}
