/**
 * JSON text with the escapes of Go's encoder: `<`, `>`, `&`, U+2028 and U+2029 are escaped, lone
 * surrogates become U+FFFD. Source: encoding/json, HTMLEscape on.
 */
const needsEscape = /["\\<>&\u0000-\u001f\u2028\u2029\ud800-\udfff]/;
const escapable = /[<>&\u2028\u2029]/g;

export function quoteJson(text: string): string {
  if (!needsEscape.test(text)) return `"${text}"`;
  return JSON.stringify(text.toWellFormed()).replace(
    escapable,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Fast path for a list of strings. Returns `undefined` if any has non-ASCII characters or needs Go's extra escapes. */
export function quoteJsonList(texts: readonly string[]): string | undefined {
  const json = JSON.stringify(texts);
  return /[<>&\u0080-\uffff]/.test(json) ? undefined : json;
}

/** Returns the keys in Go's JSON order: by UTF-8 bytes. */
export function sortedKeys(map: object): string[] {
  return inKeyOrder(Object.keys(map));
}

/** Sorts in place, into the order of `sortedKeys`. */
export function inKeyOrder(keys: string[]): string[] {
  // Decoded maps are sorted already, and `sort` costs more than rendering a small one.
  for (let at = 1; at < keys.length; at += 1) {
    if (byBytes(keys[at - 1] as string, keys[at] as string) > 0) return keys.sort(byBytes);
  }
  return keys;
}

/** Compares strings by UTF-8 bytes, which differs from `<` only outside the Basic Multilingual Plane. */
export function byBytes(a: string, b: string): number {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i += 1) {
    let x = a.charCodeAt(i);
    let y = b.charCodeAt(i);
    if (x === y) continue;
    // Surrogates stand for code points above every other unit.
    if (x >= 0xd800 && y >= 0xd800) {
      x = x >= 0xe000 ? x - 0x800 : x + 0x2000;
      y = y >= 0xe000 ? y - 0x800 : y + 0x2000;
    }
    return x < y ? -1 : 1;
  }
  return a.length < b.length ? -1 : 1;
}
