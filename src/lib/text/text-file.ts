/**
 * Decodes user-edited text files.
 *
 * Strips a byte-order mark and detects UTF-16, which `>` writes in Windows PowerShell. Anything else must be UTF-8,
 * because guessing a code page could silently change names.
 */
import { DecodeError } from "../errors.ts";
import { positionAt } from "./text-position.ts";

const utf8 = new TextDecoder("utf-8", { fatal: true });
const lossyUtf8 = new TextDecoder("utf-8");
const utf16 = new TextDecoder("utf-16le", { fatal: true });
const lossyUtf16 = new TextDecoder("utf-16le");
const replacement = "\ufffd";

/**
 * Decodes text; never use it for binary values. Throws `DecodeError` with the position, worded as in Consul: "At 4:18:
 * illegal UTF-8 encoding".
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const order = utf16Order(bytes);
  if (order !== undefined) return utf16Text(order === "little" ? bytes : swapped(bytes));
  try {
    return utf8.decode(bytes);
  } catch (error) {
    throw illegal("UTF-8", beforeIllegalUtf8(bytes), error);
  }
}

/** Returns the encoding that a byte-order mark declares. */
export function markedEncoding([first, second, third]: Uint8Array): "UTF-8" | "UTF-16" | undefined {
  if (first === 0xef && second === 0xbb && third === 0xbf) return "UTF-8";
  return (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff) ? "UTF-16" : undefined;
}

/**
 * Detects UTF-16 and its byte order from the byte-order mark or the first character. Hand-written files start with
 * ASCII, and UTF-8 text has no zero bytes.
 */
function utf16Order(bytes: Uint8Array): "little" | "big" | undefined {
  const [first, second] = bytes;
  if (first === undefined || second === undefined) return undefined;
  if (first === 0xff && second === 0xfe) return "little";
  if (first === 0xfe && second === 0xff) return "big";
  if (first !== 0 && first < 0x80 && second === 0) return "little";
  return first === 0 && second !== 0 && second < 0x80 ? "big" : undefined;
}

/** Swaps each pair of bytes. An odd last byte is left for the decoder to reject. */
function swapped(bytes: Uint8Array): Uint8Array {
  const result = Uint8Array.from(bytes);
  for (let at = 0; at + 1 < result.length; at += 2) {
    result[at] = bytes[at + 1] ?? 0;
    result[at + 1] = bytes[at] ?? 0;
  }
  return result;
}

function utf16Text(bytes: Uint8Array): string {
  try {
    return utf16.decode(bytes);
  } catch (error) {
    throw illegal("UTF-16", beforeIllegalUtf16(bytes), error);
  }
}

function beforeIllegalUtf8(bytes: Uint8Array): string {
  const text = lossyUtf8.decode(bytes);
  let at = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0;
  let units = 0;
  for (const char of text) {
    const written = bytes[at] === 0xef && bytes[at + 1] === 0xbf && bytes[at + 2] === 0xbd;
    if (char === replacement && !written) break;
    at += utf8Length(char);
    units += char.length;
  }
  return text.slice(0, units);
}

function utf8Length(char: string): number {
  const code = char.codePointAt(0) ?? 0;
  if (code < 0x80) return 1;
  if (code < 0x800) return 2;
  return code < 0x1_0000 ? 3 : 4;
}

function beforeIllegalUtf16(bytes: Uint8Array): string {
  const text = lossyUtf16.decode(bytes);
  const bomBytes = bytes[0] === 0xff && bytes[1] === 0xfe ? 2 : 0;
  let units = 0;
  // Map each code unit to two input bytes. A literal U+FFFD (bytes FD FF) is not a decoding error.
  while (units < text.length) {
    const at = bomBytes + units * 2;
    if (text[units] === replacement && !(bytes[at] === 0xfd && bytes[at + 1] === 0xff)) break;
    units += 1;
  }
  return text.slice(0, units);
}

/** `before` is the text preceding the error. Lines and columns are 1-based; columns count characters. */
function illegal(encoding: string, before: string, cause: unknown): DecodeError {
  const { line, column } = positionAt(before, before.length);
  return new DecodeError(`At ${line}:${column}: illegal ${encoding} encoding`, { cause });
}
