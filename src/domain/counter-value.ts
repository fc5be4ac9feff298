/** The value of a counter: a signed 64-bit integer in decimal. */
import { byteString } from "../lib/bytes/byte-string.ts";
import { int64Max, int64Min } from "../lib/go/integers.ts";

const bytesMax = 32;

export const isInt64 = (value: bigint): boolean => value >= int64Min && value <= int64Max;

/** An empty value is 0, and surrounding white space is ignored. Returns `undefined` for any other text. */
export function parseCounter(value: Uint8Array | null): bigint | undefined {
  if (value === null || value.length === 0) return 0n;
  const digits = value.length > bytesMax ? undefined : /^\s*([+-]?\d+)\s*$/u.exec(byteString(value))?.[1];
  return digits !== undefined && isInt64(BigInt(digits)) ? BigInt(digits) : undefined;
}

export function encodeCounter(value: bigint): Uint8Array {
  return Uint8Array.from(String(value), (digit) => digit.charCodeAt(0));
}
