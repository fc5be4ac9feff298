/**
 * Detects the encoding and syntax of a KV value.
 *
 * A value is shown as text only if it round-trips to the same bytes, so an edit never alters the rest of it. Everything
 * else is binary.
 */

export type Encoding = "utf-8" | "utf-16le" | "utf-16be";

/** Detected syntax of a text value. */
export type Syntax = "json" | "yaml" | "text";

/** A value decoded as text. */
export interface TextForm {
  readonly kind: "text";
  /** Decoded text with `\n` line endings and no byte-order mark. */
  readonly text: string;
  readonly encoding: Encoding;
  /** True if the bytes start with a byte-order mark. */
  readonly hasMark: boolean;
  /** Original line ending, or one for each line but the last if they are mixed. */
  readonly breaks: "\n" | "\r\n" | readonly string[];
}

/** Text or binary representation of a value. */
export type ValueForm = TextForm | { readonly kind: "bytes" };

const bytesForm: ValueForm = { kind: "bytes" };
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** Byte-order mark. */
export const byteOrderMark = "\ufeff";
const anyBreak = /\r\n|\r|\n/u;

/** Classifies `value` as text or binary. */
export function formOf(value: Uint8Array): ValueForm {
  const encoding = encodingOf(value);
  const raw = decode(value, encoding);
  // A NUL indicates binary data that happens to be valid UTF-8.
  if (raw === undefined || raw.includes("\0")) return bytesForm;
  return toTextForm(raw, encoding);
}

/** Detects UTF-16 only by its byte-order mark, since almost any byte pair is a valid character. */
function encodingOf(value: Uint8Array): Encoding {
  const [first, second] = value;
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}

function decode(value: Uint8Array, encoding: Encoding): string | undefined {
  try {
    const decoder = encoding === "utf-8" ? utf8 : new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
    return decoder.decode(value);
  } catch (error) {
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

function toTextForm(raw: string, encoding: Encoding): TextForm {
  const hasMark = raw.startsWith(byteOrderMark);
  const { text, breaks } = splitBreaks(hasMark ? raw.slice(1) : raw);
  return { kind: "text", text, encoding, hasMark, breaks };
}

function splitBreaks(raw: string): Pick<TextForm, "text" | "breaks"> {
  if (!raw.includes("\r")) return { text: raw, breaks: "\n" };
  const breaks = raw.match(new RegExp(anyBreak, "gu")) ?? [];
  const text = raw.split(anyBreak).join("\n");
  return { text, breaks: breaks.every((one) => one === "\r\n") ? "\r\n" : breaks };
}

const yamlLine = /^(?:---|%YAML|(?:- )?(?:"[^"\n]*"|'[^'\n]*'|[\w./-]+):(?: .*)?$|- \S)/mu;

/** Number of characters inspected to detect the syntax. */
const watches = 4_096;

/** Largest value that a folder's table loads and edits. */
export const inlineBytesMax = 16 * 1024;

/** Returns the syntax that a key's extension declares. */
export function declaredSyntax(key: string): Syntax | undefined {
  if (/\.json$/iu.test(key)) return "json";
  return /\.ya?ml$/iu.test(key) ? "yaml" : undefined;
}

/** Detects the syntax of an edit. The earlier text decides, because a mistake can disguise the new one. */
export function syntaxOfEdit(edit: { readonly base: string; readonly text: string }, key: string): Syntax {
  const before = syntaxOf(edit.base, key);
  return before === "text" ? syntaxOf(edit.text, key) : before;
}

/** Detects the syntax from the key's extension, or else from the content. */
export function syntaxOf(text: string, key: string): Syntax {
  const declared = declaredSyntax(key);
  if (declared !== undefined) return declared;
  const start = text.slice(0, watches).trimStart();
  // Another extension, as in `app.ini` or `db.settings`, needs stronger evidence.
  if (/\.\w+$/u.test(key)) return /^(?:\[\s*)?\{\s*"/u.test(start) ? "json" : "text";
  if (/^[[{]/u.test(start)) return "json";
  // A single line such as `host: 8080` is not enough evidence for YAML.
  const lines = start.split("\n").filter((line) => line.trim() !== "" && !line.startsWith("#"));
  return lines.length > 1 && lines.slice(0, 20).every((line) => /^\s/u.test(line) || yamlLine.test(line))
    ? "yaml"
    : "text";
}
