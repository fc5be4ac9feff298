/**
 * Parses a HIL template into a syntax tree, by precedence climbing.
 *
 *     template   = { TEXT | "${" expression "}" }
 *     expression = operand { OPERATOR operand } [ "?" expression ":" expression ]
 *     operand    = NUMBER | "true" | "false" | '"' template '"' | "(" expression ")" | ( "-" | "!" ) operand
 *                | NAME [ "[" expression "]" | "(" [ expression { "," expression } [ "," ] ] ")" ]
 *
 * Source of the grammar and the error messages: the parser of hashicorp/hil.
 */
import { int64Max } from "../../lib/go/integers.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { HilScanner, type Position, type TextRun, type Token } from "./scan.ts";

/** A string, integer, float or boolean. */
export type HilValue = string | bigint | number | boolean;

export type LogicOperator = "||" | "&&";
export type EqualityOperator = "==" | "!=";
export type OrderOperator = "<" | "<=" | ">" | ">=";
export type ArithmeticOperator = "+" | "-" | "*" | "/" | "%";
export type Operator = LogicOperator | EqualityOperator | OrderOperator | ArithmeticOperator;

export type HilNode =
  | { readonly kind: "literal"; readonly value: HilValue; readonly at: Position }
  | { readonly kind: "variable"; readonly name: string; readonly at: Position }
  | { readonly kind: "call"; readonly name: string; readonly args: readonly HilNode[]; readonly at: Position }
  | { readonly kind: "index"; readonly target: HilNode; readonly key: HilNode; readonly at: Position }
  | {
      readonly kind: "operation";
      readonly operator: Operator;
      readonly operands: readonly [HilNode, HilNode];
      readonly at: Position;
    }
  | {
      readonly kind: "conditional";
      readonly condition: HilNode;
      readonly yes: HilNode;
      readonly no: HilNode;
      readonly at: Position;
    }
  /** Parts concatenated into a string. */
  | { readonly kind: "output"; readonly parts: readonly HilNode[]; readonly at: Position };

/** A template failed to parse or evaluate. The message gives the position and the reason. */
export class HilError extends Error {
  override readonly name = "HilError";
}

/** Higher numbers bind tighter. Operators are left-associative. */
const precedences: ReadonlyMap<string, number> = new Map(
  ["||", "&&", "== !=", "< <= > >=", "+ -", "* / %"].flatMap((operators, precedence) =>
    operators.split(" ").map((operator) => [operator, precedence] as const),
  ),
);

/** Unary operators are binary ones with a constant on the left: `-x` is `0 - x`, and `!x` is `false == x`. */
const prefixes: ReadonlyMap<string, { readonly value: HilValue; readonly operator: Operator }> = new Map([
  ["-", { value: 0n, operator: "-" }],
  ["!", { value: false, operator: "==" }],
]);

const escapes: ReadonlyMap<string, string> = new Map([
  ["$$", "$"],
  ["\\\\", "\\"],
  ['\\"', '"'],
  ["\\n", "\n"],
]);

/** Nesting limit for expressions, strings and unary operators together, against stack overflow. */
const depthMax = 100;

/** Parses a template. Throws `HilError`. */
export function parseHil(text: string): HilNode {
  return new Parser(text).template({ line: 1, column: 1 }, 0);
}

/** Text identifies a symbol, since no token of another kind can have the same. */
class Parser {
  readonly #scanner: HilScanner;
  #lookahead: Token | undefined;

  constructor(text: string) {
    this.#scanner = new HilScanner(text);
  }

  /** Parses the whole source at depth 0, and else a string after its opening quote. */
  template(at: Position, depth: number): HilNode {
    const isQuoted = depth > 0;
    const parts: HilNode[] = [];
    for (;;) {
      const run = this.#scanner.text(isQuoted);
      if (isQuoted && run.delimiter === "") {
        throw mismatch('"${"', { kind: "invalid", text: run.raw, at: run.at });
      }
      if (run.raw !== "") parts.push({ kind: "literal", value: decodeText(run, isQuoted), at: run.at });
      if (run.delimiter !== "${") break;
      parts.push(this.#enclosed("}", depth));
    }

    const [first = { kind: "literal", value: "", at }] = parts;
    const isText = parts.length <= 1 && first.kind === "literal" && typeof first.value === "string";
    return isText ? first : { kind: "output", parts, at };
  }

  /** Parses an expression one level deeper, and the symbol after it. */
  #enclosed(closer: string, depth: number): HilNode {
    const node = this.#climb(0, deeper(depth));
    this.#require(closer);
    return node;
  }

  /** Parses operands joined by operators of at least the given precedence. 0 also admits a conditional. */
  #climb(precedenceMin: number, depth: number): HilNode {
    const first = this.#next();
    const { at } = first;
    let node = this.#operand(first, depth);
    for (;;) {
      const precedence = precedences.get(this.#peek().text);
      if (precedence === undefined || precedence < precedenceMin) break;
      const operator = this.#next().text as Operator;
      node = { kind: "operation", operator, operands: [node, this.#climb(precedence + 1, depth)], at };
    }

    if (precedenceMin > 0 || !this.#accept("?")) return node;
    const yes = this.#enclosed(":", depth);
    return { kind: "conditional", condition: node, yes, no: this.#climb(0, deeper(depth)), at };
  }

  #operand(first: Token, depth: number): HilNode {
    const { kind, text, at } = first;
    const value = constantOf(first);
    if (value !== undefined) return { kind: "literal", value, at };
    if (text === '"') return this.template(at, deeper(depth));
    if (text === "(") return this.#enclosed(")", depth);

    const prefix = prefixes.get(text);
    if (prefix !== undefined) {
      const left: HilNode = { kind: "literal", value: prefix.value, at };
      const right = this.#operand(this.#next(), deeper(depth));
      return { kind: "operation", operator: prefix.operator, operands: [left, right], at };
    }

    if (kind !== "name") throw mismatch("expression", first);
    if (this.#accept("(")) return { kind: "call", name: text, args: this.#arguments(depth), at };
    const target: HilNode = { kind: "variable", name: text, at };
    const bracket = this.#peek();
    return this.#accept("[")
      ? { kind: "index", target, key: this.#enclosed("]", depth), at: bracket.at }
      : target;
  }

  #arguments(depth: number): readonly HilNode[] {
    const args: HilNode[] = [];
    do {
      if (this.#accept(")")) return args;
      args.push(this.#climb(0, deeper(depth)));
    } while (this.#accept(","));
    this.#require(")");
    return args;
  }

  #peek(): Token {
    this.#lookahead ??= this.#scanner.token();
    return this.#lookahead;
  }

  /** Leaves the scanner right after the token, where text may follow. */
  #next(): Token {
    const token = this.#peek();
    this.#lookahead = undefined;
    return token;
  }

  #accept(symbol: string): boolean {
    const isThere = this.#peek().text === symbol;
    if (isThere) this.#next();
    return isThere;
  }

  #require(symbol: string): void {
    if (!this.#accept(symbol)) throw mismatch(symbol === ":" ? symbol : `"${symbol}"`, this.#peek());
  }
}

function deeper(depth: number): number {
  if (depth >= depthMax) throw new HilError("expression nests too deeply");
  return depth + 1;
}

function constantOf({ kind, text, at }: Token): HilValue | undefined {
  if (text === "true" || text === "false") return text === "true";
  if (kind === "float") return Number(text);
  if (kind !== "integer") return undefined;
  if (!hasTooManyDigits(text) && BigInt(text) <= int64Max) return BigInt(text);
  throw syntaxError(at, `invalid integer: strconv.Atoi: parsing "${text}": value out of range`);
}

/** Tests if a number exceeds 64 bits in any base. `BigInt` takes quadratic time for a long one, or throws. */
export function hasTooManyDigits(digits: string): boolean {
  return digits.replace(/^0+/u, "").length > 64;
}

/** Backslashes escape only in quotes. An error's column counts from the start of the run, even across lines. */
function decodeText({ raw, at }: TextRun, isQuoted: boolean): string {
  return raw.replace(isQuoted ? /\$\$|\\[^]?/gu : /\$\$/gu, (escape, offset: number) => {
    const decoded = escapes.get(escape);
    if (decoded !== undefined) return decoded;
    const column = at.column + Array.from(raw.slice(0, offset)).length;
    throw syntaxError(
      { ...at, column },
      `${escape === "\\" ? "unfinished" : "invalid"} backslash escape sequence`,
    );
  });
}

function mismatch(wanted: string, { kind, text, at }: Token): HilError {
  const descriptions: Readonly<Record<Token["kind"], string>> = {
    eof: "end of string",
    invalid: `invalid sequence ${quoteGo(text)}`,
    integer: `integer ${text}`,
    float: `float ${text}`,
    name: quoteGo(text),
    symbol: text.length === 1 ? quoteGo(text) : text,
  };
  const found = text === '"' ? "opening quote" : descriptions[kind];
  return syntaxError(at, `expected ${wanted} but found ${found}`);
}

function syntaxError({ line, column }: Position, reason: string): HilError {
  return new HilError(`parse error at ${line}:${column}: ${reason}`);
}
