/**
 * Quotes strings as Go's `%q` does.
 *
 * Source: strconv.Quote. Error messages that clients match on contain keys and names in this form.
 */
import { utf8ByteString, type ByteString } from "../bytes/byte-string.ts";
import { utf8Sequence } from "./utf8.ts";

const plain = /^[ !#-[\]-~]*$/u;
const printable = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u;
const named: ReadonlyMap<string, string> = new Map([
  ["\u0007", "\\a"],
  ["\b", "\\b"],
  ["\f", "\\f"],
  ["\n", "\\n"],
  ["\r", "\\r"],
  ["\t", "\\t"],
  ["\v", "\\v"],
]);
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

export function quoteGo(text: string): string {
  return plain.test(text) ? `"${text}"` : quoteGoBytes(utf8ByteString(text));
}

/** Quotes a string as `%+q` does, escaping all non-ASCII characters. */
export function quoteGoAscii(text: string): string {
  return quoteGo(text).replace(/[^\u0000-\u007f]/gu, (letter) => {
    const code = letter.codePointAt(0) ?? 0;
    return code < 0x10000 ? `\\u${hex(code, 4)}` : `\\U${hex(code, 8)}`;
  });
}

/** Quotes a byte string. Invalid UTF-8 bytes become `\xNN`. */
export function quoteGoBytes(value: ByteString): string {
  if (plain.test(value)) return `"${value}"`;
  if (!/[^ -~]/u.test(value)) return JSON.stringify(value);
  const escaped = value.replaceAll("\\", "\\\\").replaceAll('"', '\\"');
  return `"${escaped.replace(utf8Sequence, quoteSequence)}"`;
}

function quoteSequence(units: string): string {
  const first = units.charCodeAt(0);
  if (units.length === 1) return named.get(units) ?? `\\x${hex(first, 2)}`;
  const character = utf8.decode(Uint8Array.from(units, (unit) => unit.charCodeAt(0)));
  if (printable.test(character)) return character;
  const code = character.codePointAt(0) ?? 0;
  return code < 0x10000 ? `\\u${hex(code, 4)}` : `\\U${hex(code, 8)}`;
}

function hex(code: number, digits: number): string {
  return code.toString(16).padStart(digits, "0");
}
