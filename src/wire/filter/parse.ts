/**
 * Recursive-descent parser for Consul's filter grammar (bexpr 0.1).
 *
 * The grammar has no reserved words: `not == x` compares a field called `not`. The parser therefore backtracks. Only a
 * failed `not` is parsed twice, so the time stays linear.
 */
import type { Expression, Match, Operator } from "./expression.ts";
import { FilterError } from "./filter-error.ts";
import { unquoteDouble, unquoteRaw } from "./unquote.ts";

/** Nesting limit for parentheses and `not`, against stack overflow. Consul has none. */
const depthMax = 256;

/** A terminal symbol, with its names for the "expected" list of a syntax error. */
interface Terminal {
  readonly pattern: RegExp;
  /** Expected if the terminal does not match. */
  readonly start: readonly string[];
  /** Expected after a match, since it could have continued. */
  readonly more: readonly string[];
}

const blank = "[ \\t\\r\\n]";
const space: Terminal = { pattern: /[ \t\r\n]+/y, start: [blank], more: [blank] };
const identifier: Terminal = {
  pattern: /[a-zA-Z][a-zA-Z0-9_]*/y,
  start: ["[a-zA-Z]"],
  more: ["[a-zA-Z0-9_]"],
};
const number: Terminal = {
  pattern: /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?/y,
  start: ['"-"', '"0"', "[1-9]"],
  more: [],
};
const afterNumber = /[ \t\r\n)]|$/y;
const utf8 = new TextEncoder();

/** Parses an expression. Throws `FilterError` with the line, column and offset of the error. */
export function parseFilter(text: string): Expression {
  return new Parser(text).parse();
}

class Parser {
  readonly #text: string;
  #at = 0;
  #depth = 0;
  /** Furthest offset at which a match failed; syntax errors are reported there. */
  #furthest = 0;
  readonly #expected = new Set<string>();

  constructor(text: string) {
    this.#text = text;
  }

  parse(): Expression {
    this.#take(space);
    const expression = this.#chain("or");
    this.#take(space);
    if (expression !== undefined && this.#at === this.#text.length) return expression;
    if (expression !== undefined) this.#recordExpected(["EOF"]);
    this.#at = this.#furthest;
    throw this.#syntaxError(`no match found, expected: ${renderExpected(this.#expected)}`);
  }

  /** `a or b or c`, whose parts are `and` chains. */
  #chain(kind: "and" | "or"): Expression | undefined {
    const next = (): Expression | undefined => (kind === "or" ? this.#chain("and") : this.#negated());
    const first = next();
    if (first === undefined) return undefined;
    const parts = [first];
    for (;;) {
      const start = this.#at;
      const part = this.#words(kind) ? next() : undefined;
      if (part === undefined) {
        this.#back(start);
        break;
      }
      parts.push(part);
    }
    return parts.length === 1 ? first : { kind, parts };
  }

  #negated(): Expression | undefined {
    const start = this.#at;
    if (this.#takeText("not") && this.#take(space) !== undefined) {
      const part = this.#nested(() => this.#negated());
      if (part !== undefined) return { kind: "not", part };
    }
    this.#back(start);
    return this.#group() ?? this.#match();
  }

  #group(): Expression | undefined {
    const start = this.#at;
    if (!this.#takeText("(")) return undefined;
    this.#take(space);
    const inner = this.#nested(() => this.#chain("or"));
    if (inner === undefined) {
      this.#back(start);
      return undefined;
    }
    this.#take(space);
    if (!this.#takeText(")")) throw this.#syntaxError('rule "grouping": Unmatched parentheses');
    return inner;
  }

  #match(): Match | undefined {
    const start = this.#at;
    const selector = this.#selector();
    if (selector !== undefined) {
      const found = this.#afterSelector(selector);
      if (found !== undefined) return found;
      this.#back(start);
    }
    const value = this.#value();
    const negated = value === undefined ? undefined : this.#maybeNot("in");
    if (value === undefined || negated === undefined) {
      this.#back(start);
      return undefined;
    }
    const container = this.#selector();
    if (container === undefined) throw this.#syntaxError('rule "match": Invalid selector');
    return { kind: "match", selector: container, operator: "in", negated, value };
  }

  #afterSelector(selector: readonly string[]): Match | undefined {
    const start = this.#at;
    const compared = this.#comparison();
    if (compared !== undefined) {
      const value = this.#value();
      if (value !== undefined) return { kind: "match", selector, ...compared, value };
      this.#back(start);
    }
    const negated = this.#emptiness();
    if (negated === undefined) return undefined;
    return { kind: "match", selector, operator: "empty", negated, value: "" };
  }

  #comparison(): { readonly operator: Operator; readonly negated: boolean } | undefined {
    const start = this.#at;
    this.#take(space);
    const equal = this.#takeText("==");
    if (equal || this.#takeText("!=")) {
      this.#take(space);
      return { operator: "equal", negated: !equal };
    }
    this.#back(start);
    for (const [word, operator] of [
      ["contains", "in"],
      ["matches", "matches"],
    ] as const) {
      const negated = this.#maybeNot(word);
      if (negated !== undefined) return { operator, negated };
    }
    return undefined;
  }

  /** Parses ` word ` or ` not word `. Returns true if negated, `undefined` if neither matches. */
  #maybeNot(word: string): boolean | undefined {
    if (this.#words(word)) return false;
    return this.#words("not", word) ? true : undefined;
  }

  #emptiness(): boolean | undefined {
    const start = this.#at;
    for (const words of [["is"], ["is", "not"]]) {
      if (this.#words(...words) && this.#takeText("empty")) return words.length > 1;
      this.#back(start);
    }
    return undefined;
  }

  /** Consumes all the words, each surrounded by whitespace, or nothing. */
  #words(...words: readonly string[]): boolean {
    const start = this.#at;
    const found =
      this.#take(space) !== undefined &&
      words.every((word) => this.#takeText(word) && this.#take(space) !== undefined);
    if (!found) this.#back(start);
    return found;
  }

  #selector(): readonly string[] | undefined {
    const first = this.#take(identifier);
    if (first === undefined) return undefined;
    const path: string[] = [first];
    for (;;) {
      const start = this.#at;
      if (this.#takeText(".")) {
        const name = this.#take(identifier);
        if (name === undefined) {
          this.#back(start);
          return path;
        }
        path.push(name);
      } else if (this.#takeText("[")) path.push(this.#index());
      else return path;
    }
  }

  #index(): string {
    this.#take(space);
    const key = this.#quoted();
    if (key === undefined) throw this.#syntaxError('rule "index": Invalid index');
    this.#take(space);
    if (!this.#takeText("]")) throw this.#syntaxError('rule "index": Unclosed index expression');
    return key;
  }

  /** The grammar parses a bare word as a selector; only its text is used. */
  #value(): string | undefined {
    const bare = this.#selector();
    if (bare !== undefined) return bare.join(".");
    const digits = this.#take(number);
    if (digits === undefined) return this.#quoted();
    this.#recordExpected([
      ...(digits.includes(".") ? ["[0-9]"] : ['"."', ...(/^-?0/.test(digits) ? [] : ["[0-9]"])]),
      blank,
      "EOF",
      '")"',
    ]);
    afterNumber.lastIndex = this.#at;
    if (!afterNumber.test(this.#text)) throw this.#syntaxError('rule "number": Invalid number literal');
    return digits;
  }

  #quoted(): string | undefined {
    const start = this.#at;
    const quote = this.#text[start];
    if (quote !== '"' && quote !== "`") {
      this.#recordExpected(['"\\""', '"`"']);
      return undefined;
    }
    const end = this.#text.indexOf(quote, start + 1);
    if (end < 0) {
      this.#at = this.#text.length;
      throw this.#syntaxError('rule "string": Unterminated string literal');
    }
    const body = this.#text.slice(start + 1, end);
    const value = quote === "`" ? unquoteRaw(body) : unquoteDouble(body);
    if (value === undefined) throw this.#syntaxError('rule "string": invalid syntax');
    this.#at = end + 1;
    return value;
  }

  #nested<T>(read: () => T): T {
    this.#depth += 1;
    if (this.#depth > depthMax) throw this.#syntaxError("the expression is nested too deeply");
    const result = read();
    this.#depth -= 1;
    return result;
  }

  #take({ pattern, start, more }: Terminal): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    this.#recordExpected(found === undefined ? start : more);
    return found;
  }

  #takeText(text: string): boolean {
    if (this.#text.startsWith(text, this.#at)) {
      this.#at += text.length;
      return true;
    }
    this.#recordExpected([`"${text}"`]);
    return false;
  }

  /** Records the tokens expected at the current offset. */
  #recordExpected(expected: readonly string[]): void {
    if (this.#at < this.#furthest || expected.length === 0) return;
    if (this.#at > this.#furthest) this.#expected.clear();
    this.#furthest = this.#at;
    for (const one of expected) this.#expected.add(one);
  }

  #back(to: number): void {
    this.#at = to;
  }

  /** Creates an error at `line:column (offset)`. Lines and columns count from 1, byte offsets from 0. */
  #syntaxError(reason: string): FilterError {
    const before = this.#text.slice(0, this.#at);
    const lines = before.split("\n");
    const column = Array.from(lines.at(-1) ?? "").length + 1;
    return new FilterError(`${lines.length}:${column} (${utf8.encode(before).length}): ${reason}`);
  }
}

/** Renders `a, b or c`, sorted, with EOF last. */
function renderExpected(expected: ReadonlySet<string>): string {
  const names = [...expected].filter((name) => name !== "EOF").toSorted();
  if (expected.has("EOF")) names.push("EOF");
  if (names.length < 2) return names.join("");
  return `${names.slice(0, -1).join(", ")} or ${names.at(-1)}`;
}
