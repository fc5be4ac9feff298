/**
 * HCL 1 lexer.
 *
 * Skips comments (`#`, `//`, `/* … *\/`). Keeps `${…}` in strings verbatim, including quotes and line breaks.
 *
 * Source: the scanner of hashicorp/hcl v1, for the tokens, the strings and the error messages.
 */
import { describeCharacter } from "../../lib/text/describe-character.ts";
import { positionAt, type TextPosition } from "../../lib/text/text-position.ts";
import { HclError } from "./hcl-error.ts";
import { stripIndent, unquote } from "./strings.ts";

export type HclToken =
  | { readonly kind: "EOF"; readonly at: number; readonly text: string }
  | {
      readonly kind: "IDENT" | "STRING" | "HEREDOC";
      readonly at: number;
      readonly text: string;
      readonly value: string;
    }
  | { readonly kind: "NUMBER" | "FLOAT"; readonly at: number; readonly text: string; readonly value: number }
  | { readonly kind: "BOOL"; readonly at: number; readonly text: string; readonly value: boolean }
  | { readonly kind: Punctuation; readonly at: number; readonly text: string };

type Punctuation = "LBRACK" | "RBRACK" | "LBRACE" | "RBRACE" | "COMMA" | "ASSIGN" | "PERIOD" | "ADD" | "SUB";

const punctuation: ReadonlyMap<string, Punctuation> = new Map([
  ["[", "LBRACK"],
  ["]", "RBRACK"],
  ["{", "LBRACE"],
  ["}", "RBRACE"],
  [",", "COMMA"],
  ["=", "ASSIGN"],
  [".", "PERIOD"],
  ["+", "ADD"],
  ["-", "SUB"],
]);

const identifier = /[\p{L}_][\p{L}\p{Nd}_.-]*/uy;
const floating = /-?(?:\d+\.\d*(?:[eE][+-]?\d*)?|\d+[eE][+-]?\d*)|\.\d+(?:[eE][+-]?\d*)?/uy;
const integer = /-?(?:0[xX][\da-fA-F]*|\d+)/uy;
const stringStops = /["\n$\\]/g;
const braceStops = /[{}\\]/g;
const heredocAnchor = /<<(-?)([\p{L}\p{Nd}_]*)\r*\n/uy;

/** Every call of `next` advances or throws `HclError`. */
export class HclLexer {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Returns the next token, or `EOF` repeatedly at the end. */
  next(): HclToken {
    this.#skip();
    const at = this.#at;
    const char = this.#text[at];
    if (char === undefined) return { kind: "EOF", at, text: "" };
    if (char === '"') return this.#string(at);
    if (char === "<") return this.#heredoc(at);

    const kind = punctuation.get(char);
    // A period or a minus sign may begin a number.
    if (kind !== undefined && kind !== "PERIOD" && kind !== "SUB") return this.#punctuation(kind, char);

    const word = this.#match(identifier);
    if (word === "true" || word === "false") return { kind: "BOOL", at, text: word, value: word === "true" };
    if (word !== undefined) return { kind: "IDENT", at, text: word, value: word };

    const float = this.#match(floating);
    if (float !== undefined) return this.#number(at, float, "FLOAT");
    const integral = this.#match(integer);
    if (integral !== undefined) return this.#number(at, integral, "NUMBER");

    if (char === "\0") this.fail(at, "unexpected null character (0x00)");
    if (kind === undefined) {
      this.fail(
        at,
        `illegal char ${describeCharacter(String.fromCodePoint(this.#text.codePointAt(at) ?? 0))}`,
      );
    }
    return this.#punctuation(kind, char);
  }

  #punctuation(kind: Punctuation, text: string): HclToken {
    this.#at += 1;
    return { kind, at: this.#at - 1, text };
  }

  /** Throws for the token at an offset. */
  fail(offset: number, reason: string): never {
    throw new HclError(this.positionOf(offset), reason);
  }

  /** EOF counts as one column, as in Consul. */
  positionOf(offset: number): TextPosition {
    const { line, column } = positionAt(this.#text, offset);
    return { line, column: offset >= this.#text.length ? column + 1 : column };
  }

  #match(pattern: RegExp): string | undefined {
    const start = this.#at;
    pattern.lastIndex = start;
    if (!pattern.test(this.#text)) return undefined;
    this.#at = pattern.lastIndex;
    return this.#text.slice(start, this.#at);
  }

  #skip(): void {
    for (;;) {
      const char = this.#text[this.#at];
      if (char === " " || char === "\n" || char === "\t" || char === "\r") {
        this.#at += 1;
      } else if (char !== "#" && char !== "/") {
        return;
      } else if (char === "#" || this.#text[this.#at + 1] === "/") {
        const end = this.#text.indexOf("\n", this.#at);
        this.#at = end < 0 ? this.#text.length : end;
      } else if (this.#text[this.#at + 1] === "*") {
        const end = this.#text.indexOf("*/", this.#at + 2);
        if (end < 0) this.fail(this.#text.length, "comment not terminated");
        this.#at = end + 2;
      } else {
        this.fail(this.#at, "expected '/' for comment");
      }
    }
  }

  #number(at: number, text: string, kind: "NUMBER" | "FLOAT"): HclToken {
    if (kind === "FLOAT") return { kind, at, text, value: Number.parseFloat(text) };
    const digits = text.replace("-", "");
    const sign = text.startsWith("-") ? -1 : 1;
    if (/^0[xX]$/u.test(digits)) this.fail(at, "illegal hexadecimal number");
    if (/^0[xX]/u.test(digits)) return { kind, at, text, value: sign * Number.parseInt(digits.slice(2), 16) };
    if (/^0\d*[89]/u.test(digits)) this.fail(at, "illegal octal number");
    const value = sign * Number.parseInt(digits, digits.startsWith("0") && digits.length > 1 ? 8 : 10);
    return { kind, at, text, value };
  }

  #string(start: number): HclToken {
    const end = stringBodyEnd(this.#text, start + 1);
    if (this.#text[end] !== '"') throw new HclError(positionAt(this.#text, end), "literal not terminated");
    const value = unquote(this.#text.slice(start + 1, end)) ?? this.fail(start, "illegal char escape");
    this.#at = end + 1;
    return { kind: "STRING", at: start, text: this.#text.slice(start, this.#at), value };
  }

  #heredoc(start: number): HclToken {
    if (this.#text[start + 1] !== "<") this.fail(start + 1, "heredoc expected second '<', didn't see it");
    heredocAnchor.lastIndex = start;
    const anchor = heredocAnchor.exec(this.#text);
    const [opening = "", dash = "", name = ""] = anchor ?? [];
    if (anchor === null) {
      const isOpen = this.#text.includes("\n", start);
      this.fail(start, isOpen ? "invalid characters in heredoc anchor" : "heredoc not terminated");
    }
    if (name === "") this.fail(start, "zero-length heredoc anchor");

    const bodyStart = start + opening.length;
    for (let lineStart = bodyStart; ;) {
      const lineEnd = this.#text.indexOf("\n", lineStart);
      if (lineEnd < 0) this.fail(this.#text.length, "heredoc not terminated");
      const line = this.#text.slice(lineStart, lineEnd);
      if (line.trimStart().replace(/\r+$/u, "") === name) {
        this.#at = lineEnd + 1;
        const body = this.#text.slice(bodyStart, lineStart);
        const indent = line.slice(0, line.length - line.trimStart().length);
        const value = dash === "" ? body : stripIndent(body, indent);
        return { kind: "HEREDOC", at: start, text: this.#text.slice(start, lineEnd), value };
      }
      lineStart = lineEnd + 1;
    }
  }
}

/** Returns the offset of the first quote or line break outside of escapes and `${…}`, or else the text's length. */
function stringBodyEnd(text: string, from: number): number {
  let at = findUnescaped(stringStops, text, from);
  while (text[at] === "$") {
    at = findUnescaped(stringStops, text, text[at + 1] === "{" ? afterBraces(text, at + 1) : at + 1);
  }
  return at;
}

/** Returns the offset after the brace that closes the one at `from`, or an offset beyond the text. */
function afterBraces(text: string, from: number): number {
  let at = from;
  let unclosed = 0;
  do {
    at = findUnescaped(braceStops, text, at);
    unclosed += text[at] === "{" ? 1 : -1;
    at += 1;
  } while (unclosed > 0 && at < text.length);
  return at;
}

/** `stops` matches single characters, among them the backslash. Returns the text's length if none is found. */
function findUnescaped(stops: RegExp, text: string, from: number): number {
  for (stops.lastIndex = from; stops.test(text); stops.lastIndex += 1) {
    if (text[stops.lastIndex - 1] !== "\\") return stops.lastIndex - 1;
  }
  return text.length;
}
