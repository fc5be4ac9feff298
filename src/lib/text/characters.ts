/** Characters that a reader cannot see, or that a terminal would execute. */

/** Zero-width and bidirectional formatting characters. The joiners are left out: scripts and emoji need them. */
const formatting = String.raw`\u00ad\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff`;
const invisible = new RegExp(String.raw`[${formatting}\u00a0\u2007\u202f]`, "u");
const controls = new RegExp(String.raw`[\p{Cc}${formatting}]`, "gu");
const controlsBesidesLayout = new RegExp(String.raw`(?![\t\n]|\r\n)${controls.source}`, "gu");
const named: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/** Returns the offset of the first zero-width character or no-break space, or -1. Copy and paste brings them in. */
export function indexOfInvisible(text: string): number {
  return text.search(invisible);
}

/** Escapes all control and formatting characters, so that the text stays on one line. */
export function escapeInline(text: string): string {
  return text.replace(controls, escape);
}

/** Escapes control and formatting characters except tabs and line ends. JSON stays valid and keeps its meaning. */
export function escapeControls(text: string): string {
  return text.replace(controlsBesidesLayout, escape);
}

/** Keeps at most `lengthMax` code units, and never half of a surrogate pair. */
export function cutText(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const endsInPair = (text.codePointAt(lengthMax - 1) ?? 0) > 0xffff;
  return text.slice(0, endsInPair ? lengthMax - 1 : lengthMax);
}

/**
 * Renders JSON for one line of a log. A lone surrogate, at which `jq` stops, becomes U+FFFD. Controls and line
 * separators are escaped.
 */
export function stringifyLine(value: object, replacer?: (key: string, value: unknown) => unknown): string {
  const json = JSON.stringify(value, replacer);
  if (!/[\u007f-\uffff]|\\ud/.test(json)) return json;
  // The only escapes that begin with `\ud` are lone surrogates, unless the backslash is itself escaped.
  return escapeInline(json.replace(/(\\\\)|\\ud[0-9a-f]{3}/gu, (_, kept?: string) => kept ?? "\ufffd"));
}

function escape(char: string): string {
  const code = char.charCodeAt(0);
  const hex = code.toString(16);
  return named[char] ?? (code < 0x20 ? `\\x${hex.padStart(2, "0")}` : `\\u${hex.padStart(4, "0")}`);
}
