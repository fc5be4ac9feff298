/**
 * JSON syntax checker. Finds repeated keys, and the first error with its offset and Go's message.
 *
 * Source: https://pkg.go.dev/encoding/json, messages measured. Go quotes only the first byte of a non-ASCII character;
 * this scanner names the whole character.
 */
import { describeCharacter } from "../../lib/text/describe-character.ts";
import { quoteGo } from "../../lib/go/quote.ts";

export interface JsonScan {
  /** The syntax error at `end`; `undefined` if a value ends there. */
  readonly problem: string | undefined;
  readonly end: number;
}

export interface JsonMember {
  readonly name: string;
  /** Offset of the key. */
  readonly at: number;
  /** The value as it is written. */
  readonly text: string;
}

export interface JsonScanOptions {
  /** Receives the offset of each comma before a closing bracket. Without it such a comma is an error. */
  readonly onTrailingComma?: (at: number) => void;
  /** Called for each key that its object already has. */
  readonly onRepeatedKey?: (earlier: JsonMember, later: JsonMember) => void;
}

/** An array or object that is not closed yet. */
interface Frame {
  readonly closing: "]" | "}";
  members?: Map<string, JsonMember>;
  /** Offsets of the member whose value is being scanned. */
  current?: { readonly at: number; readonly keyEnd: number; readonly valueAt: number };
}

const endText = "unexpected end of JSON input";
const numberPattern = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/uy;
const plainString = /[^"\\\u0000-\u001f]*/uy;
/** Go gives up at this many open brackets. */
const depthMax = 10_000;

function quoted(char: string): string {
  if (char === "'") return String.raw`'\''`;
  if (char === '"') return `'"'`;
  return char < "\u0080" ? `'${quoteGo(char).slice(1, -1)}'` : describeCharacter(char);
}

/** Scans the first value of `text`. O(n). */
export function scanJson(text: string, options: JsonScanOptions = {}): JsonScan {
  const scanner = new Scanner(text, options);
  try {
    scanner.value();
    return { problem: undefined, end: scanner.at };
  } catch (error) {
    if (error instanceof ScanError) return { problem: error.message, end: scanner.at };
    throw error;
  }
}

/** Scans a text that must be exactly one value. O(n). */
export function scanJsonDocument(text: string, options: JsonScanOptions = {}): JsonScan {
  const scan = scanJson(text, options);
  const rest = scan.problem === undefined ? /[^ \t\r\n]/u.exec(text.slice(scan.end)) : null;
  if (rest === null) return scan;
  return {
    problem: `invalid character ${quoted(rest[0])} after top-level value`,
    end: scan.end + rest.index,
  };
}

class ScanError extends Error {}

/** Walks over one value; throws `ScanError` at the first character that breaks JSON. */
class Scanner {
  readonly #text: string;
  readonly #options: JsonScanOptions;
  at = 0;

  constructor(text: string, options: JsonScanOptions) {
    this.#text = text;
    this.#options = options;
  }

  /** Iterative, since untrusted input may open any number of brackets. */
  value(): void {
    const open: Frame[] = [];
    for (;;) {
      this.#spaces();
      const char = this.#text[this.at];
      if (char === "{" || char === "[") {
        const frame: Frame = { closing: char === "{" ? "}" : "]" };
        if (open.push(frame) > depthMax) throw new ScanError("exceeded max depth");
        this.at += 1;
        this.#spaces();
        if (this.#text[this.at] !== frame.closing) {
          if (char === "{") this.#name(frame);
          continue;
        }
      } else this.#simple(char);
      if (this.#ended(open)) return;
    }
  }

  /** Closes the brackets that end here, and skips the comma before the next value. Returns true if none is open. */
  #ended(open: Frame[]): boolean {
    for (let frame = open.at(-1); frame !== undefined; frame = open.at(-1)) {
      const isObject = frame.closing === "}";
      this.#endMember(frame);
      this.#spaces();
      if (this.#text[this.at] !== frame.closing) {
        if (this.#text[this.at] !== ",") {
          this.#fail(isObject ? "after object key:value pair" : "after array element");
        }
        if (!this.#skipComma(frame)) {
          if (isObject) this.#name(frame);
          return false;
        }
      }
      open.pop();
      this.at += 1;
    }
    return true;
  }

  /** Returns true for a trailing comma that is allowed. */
  #skipComma({ closing }: Frame): boolean {
    const { at } = this;
    const { onTrailingComma } = this.#options;
    this.at += 1;
    this.#spaces();
    if (onTrailingComma === undefined || this.#text[this.at] !== closing) return false;
    onTrailingComma(at);
    return true;
  }

  #endMember(frame: Frame): void {
    const { onRepeatedKey } = this.#options;
    if (onRepeatedKey === undefined || frame.current === undefined) return;
    const { at, keyEnd, valueAt } = frame.current;
    const name = JSON.parse(this.#text.slice(at, keyEnd)) as string;
    const member = { name, at, text: this.#text.slice(valueAt, this.at) };
    const earlier = (frame.members ??= new Map<string, JsonMember>()).get(name);
    if (earlier !== undefined) onRepeatedKey(earlier, member);
    frame.members.set(name, member);
  }

  #fail(where: string): never {
    const char = this.#text.codePointAt(this.at);
    throw new ScanError(
      char === undefined ? endText : `invalid character ${quoted(String.fromCodePoint(char))} ${where}`,
    );
  }

  #spaces(): void {
    while (" \t\r\n".includes(this.#text[this.at] ?? "x")) this.at += 1;
  }

  #name(frame: Frame): void {
    const { at } = this;
    if (this.#text[this.at] !== '"') this.#fail("looking for beginning of object key string");
    this.#string();
    const keyEnd = this.at;
    this.#spaces();
    if (this.#text[this.at] !== ":") this.#fail("after object key");
    this.at += 1;
    this.#spaces();
    frame.current = { at, keyEnd, valueAt: this.at };
  }

  #simple(char: string | undefined): void {
    if (char === '"') this.#string();
    else if (char === "t") this.#word("true");
    else if (char === "f") this.#word("false");
    else if (char === "n") this.#word("null");
    else if (char !== undefined && /[-\d]/u.test(char)) this.#number();
    else this.#fail("looking for beginning of value");
  }

  #string(): void {
    this.at += 1;
    for (;;) {
      plainString.lastIndex = this.at;
      this.at += plainString.exec(this.#text)?.[0].length ?? 0;
      const char = this.#text[this.at];
      if (char !== '"' && char !== "\\") this.#fail("in string literal");
      this.at += 1;
      if (char === '"') return;
      this.#escape();
    }
  }

  #escape(): void {
    const char = this.#text[this.at] ?? "";
    if (char === "" || !'"\\/bfnrtu'.includes(char)) this.#fail("in string escape code");
    this.at += 1;
    if (char !== "u") return;
    for (let digit = 0; digit < 4; digit += 1) {
      if (!/[\da-f]/iu.test(this.#text[this.at] ?? "")) this.#fail("in \\u hexadecimal character escape");
      this.at += 1;
    }
  }

  #word(word: string): void {
    for (const letter of word) {
      if (this.#text[this.at] !== letter) this.#fail(`in literal ${word} (expecting ${quoted(letter)})`);
      this.at += 1;
    }
  }

  #number(): void {
    numberPattern.lastIndex = this.at;
    const match = numberPattern.exec(this.#text);
    if (match === null) {
      this.at += 1;
      this.#fail("in numeric literal");
    }
    this.at += match[0].length;
    // For "1." and "1e" the pattern stops before the point or the e. Report these as malformed numbers.
    const next = this.#text[this.at];
    if (next === "." && !/[.eE]/u.test(match[0])) {
      this.at += 1;
      this.#fail("after decimal point in numeric literal");
    }
    if ((next !== "e" && next !== "E") || /[eE]/u.test(match[0])) return;
    this.at += 1;
    if (/[-+]/u.test(this.#text[this.at] ?? "")) this.at += 1;
    this.#fail("in exponent of numeric literal");
  }
}
