/**
 * Reads a HIL template on demand. The parser knows whether text or an expression comes next, and asks for that.
 *
 * Source of the tokens and the error messages: the scanner of hashicorp/hil.
 */

/** A 1-based position. Columns count code points, and only LF ends a line. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

/** A token of an expression. Quotes and the closing brace are symbols. */
export interface Token {
  readonly kind: "integer" | "float" | "name" | "symbol" | "invalid" | "eof";
  readonly text: string;
  readonly at: Position;
}

/** Text with its escapes, and the delimiter that ended it: `${`, a quote, or "" at the end of the template. */
export interface TextRun {
  readonly raw: string;
  readonly at: Position;
  readonly delimiter: string;
}

/** Both patterns also match the escapes that hide a delimiter. */
const plainStops = /\$\$|(\$\{|$)/gu;
const quotedStops = /\$\$|\\["\\]|(\$\{|"|$)/gu;

const spaces = /[ \t\r\n]*/uy;
/** The first match wins. A point without digits after it belongs to a number only at the end of the template. */
const tokenRules: readonly (readonly [Token["kind"], RegExp])[] = [
  ["symbol", /[!<>=]=|&&|\|\||[-+*/%<>!?:()[\],.}"]/uy],
  ["name", /[\p{L}_]/uy],
  ["float", /\d+\.(?:\d+|$)/uy],
  ["integer", /\d+/uy],
  ["invalid", /[^]/uy],
];
/** Finds the end of a name. A star belongs to it only as a whole segment, as in `a.*.b`. */
const nameEnd = /(?=[^\p{L}\p{N}\p{M}_.*-]|(?<!\.)\*|\.\*[\p{L}\p{N}\p{M}_-]|$)/gu;

export class HilScanner {
  readonly #source: string;
  #offset = 0;
  #line = 1;
  #column = 1;

  constructor(source: string) {
    this.#source = source;
  }

  /** Reads text up to and including its delimiter. */
  text(isQuoted: boolean): TextRun {
    const stops = isQuoted ? quotedStops : plainStops;
    const at = { line: this.#line, column: this.#column };
    stops.lastIndex = this.#offset;
    for (;;) {
      const { index, 1: delimiter } = stops.exec(this.#source) as RegExpExecArray;
      if (delimiter === undefined) continue;
      const raw = this.#consume(index);
      this.#consume(index + delimiter.length);
      return { raw, at, delimiter };
    }
  }

  token(): Token {
    this.#consume(this.#matchEnd(spaces));
    const at = { line: this.#line, column: this.#column };
    for (const [kind, rule] of tokenRules) {
      const end = this.#matchEnd(rule);
      if (end > 0) return { kind, text: this.#consume(kind === "name" ? this.#matchEnd(nameEnd) : end), at };
    }
    return { kind: "eof", text: "", at };
  }

  /** Returns the offset after the next match, or 0 if there is none. */
  #matchEnd(rule: RegExp): number {
    rule.lastIndex = this.#offset;
    rule.test(this.#source);
    return rule.lastIndex;
  }

  #consume(end: number): string {
    const text = this.#source.slice(this.#offset, end);
    for (const character of text) {
      if (character === "\n") this.#line += 1;
      this.#column = character === "\n" ? 1 : this.#column + 1;
    }
    this.#offset = end;
    return text;
  }
}
