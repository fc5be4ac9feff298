/** Hex and base64 formatting of binary values. */
import { hexText } from "../../lib/bytes/hex-text.ts";

const rowBytes = 16;

/** Renders two hex digits per byte, sixteen bytes per line. */
export function renderHex(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += rowBytes) lines.push(pairs(bytes.subarray(at, at + rowBytes)));
  return lines.join("\n");
}

/** Parses hex digits, ignoring whitespace. Returns `undefined` for invalid input. */
export function parseHex(text: string): Uint8Array | undefined {
  const digits = text.replace(/\s+/gu, "");
  if (digits.length % 2 === 1 || /[^0-9a-f]/iu.test(digits)) return undefined;
  return Uint8Array.fromHex(digits);
}

/** Renders offset, hex and ASCII columns, like `hexdump -C`. */
export function renderHexTable(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += rowBytes) {
    const row = bytes.subarray(at, at + rowBytes);
    const readable = [...row].map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : "."));
    const offset = at.toString(16).padStart(8, "0");
    lines.push(`${offset}  ${pairs(row).padEnd(rowBytes * 3 - 1)}  ${readable.join("")}`);
  }
  return lines.join("\n");
}

/** Wraps base64 at 76 characters. Decoders skip the line breaks. */
export function foldBase64(text: string): string {
  return text.replace(/.{76}(?=.)/gu, "$&\n");
}

export function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  if (one === other) return true;
  return one.length === other.length && one.every((byte, at) => byte === other[at]);
}

function pairs(bytes: Uint8Array): string {
  return hexText(bytes, " ");
}
