const printable = /^[\p{L}\p{N}\p{P}\p{S} ]$/u;

/** Names one character for a message: `'x'`, `'“' (U+201C)`, or `U+00A0` if it has no glyph. */
export function describeCharacter(char: string): string {
  const code = char.codePointAt(0) ?? 0;
  const number = `U+${code.toString(16).toUpperCase().padStart(4, "0")}`;
  if (!printable.test(char)) return number;
  return code < 0x80 ? `'${char}'` : `'${char}' (${number})`;
}
