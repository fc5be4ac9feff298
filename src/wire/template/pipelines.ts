/**
 * Parses a template's pipeline into an expression.
 *
 *     pipeline = ( value | call ) { "|" call }       value = LITERAL | source { FIELD }
 *     call     = FUNCTION { value }                  source = "." | VARIABLE | FUNCTION | "(" pipeline ")"
 *
 * Source of the grammar and most error messages: Go's text/template/parse.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { unquoteDouble, unquoteRaw } from "../filter/unquote.ts";
import type { Fail, TemplateCursor } from "./cursor.ts";

/** A pipeline is nested calls: `a | f b` is `f b a`. `fail` reports an execution error at the expression. */
export type Expression =
  | { readonly kind: "constant"; readonly value: string | number | boolean | undefined }
  | { readonly kind: "dot" }
  | { readonly kind: "variable"; readonly name: string; readonly fail: Fail }
  | { readonly kind: "field"; readonly of: Expression; readonly name: string; readonly fail: Fail }
  | {
      readonly kind: "call";
      readonly name: string;
      readonly args: readonly Expression[];
      readonly fail: Fail;
    };

const functionRule = /(?!(?:true|false|nil)(?![\p{L}\p{Nd}_]))[\p{L}_][\p{L}\p{Nd}_]*/uy;
/** Matches a variable, any other word, or a dot. A dot before a name is left to `fieldRule`. */
const sourceRule = /[$\p{L}_][\p{L}\p{Nd}_]*|\.(?![\p{L}_])|(?=\.)/uy;
const fieldRule = /\.([\p{L}_][\p{L}\p{Nd}_]*)/uy;
const quotedRule = /"((?:[^"\\\n]|\\[^\n])*)"|`([^`]*)`|'((?:[^'\\\n]|\\[^\n])+)'/uy;
const numberRule = /([+-]?)(0[xXoObB][\da-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)/uy;
const pipeRule = /\s*\|/uy;
const openRule = /\(/uy;
const closeRule = /\s*\)/uy;

const namedConstants: ReadonlyMap<string, boolean | undefined> = new Map([
  ["true", true],
  ["false", false],
  ["nil", undefined],
]);

export class PipelineParser {
  readonly #cursor: TemplateCursor;
  readonly #functions: ReadonlyMap<string, unknown>;

  constructor(cursor: TemplateCursor, functions: ReadonlyMap<string, unknown>) {
    this.#cursor = cursor;
    this.#functions = functions;
  }

  /** Parses the pipeline at the cursor, inside `depth` blocks and parentheses. */
  parse(depth: number): Expression {
    let result = this.#call(depth, []) ?? this.#requiredValue(depth);
    while (this.#cursor.take(pipeRule) !== undefined) {
      const call = this.#call(depth, [result]);
      if (call === undefined) {
        this.#requiredValue(depth);
        return this.#cursor.fail("only a function can receive a pipeline's value");
      }
      result = call;
    }
    return result;
  }

  /** Reads a function with its arguments, to which it appends `piped`. */
  #call(depth: number, piped: readonly Expression[]): Expression | undefined {
    this.#cursor.skipSpace();
    const from = this.#cursor.at;
    const name = this.#cursor.take(functionRule)?.[0];
    if (name === undefined) return undefined;

    const args: Expression[] = [];
    for (let arg = this.#value(depth); arg !== undefined; arg = this.#value(depth)) args.push(arg);
    return this.#callOf(name, from, [...args, ...piped]);
  }

  #callOf(name: string, from: number, args: readonly Expression[]): Expression {
    if (!this.#functions.has(name)) this.#cursor.fail(`function ${quoteGo(name)} not defined`);
    return { kind: "call", name, args, fail: this.#cursor.failureSince(from) };
  }

  #requiredValue(depth: number): Expression {
    const value = this.#value(depth);
    if (value !== undefined) return value;
    this.#cursor.close("command");
    return this.#cursor.fail("missing value for command");
  }

  #value(depth: number): Expression | undefined {
    this.#cursor.skipSpace();
    const from = this.#cursor.at;
    const literal = readLiteral(this.#cursor);
    if (literal !== undefined) return { kind: "constant", value: literal };

    const source = this.#source(depth);
    return source && this.#withFields(source, from);
  }

  #source(depth: number): Expression | undefined {
    const cursor = this.#cursor;
    if (cursor.take(openRule) !== undefined) {
      cursor.checkDepth(depth + 1);
      const inner = this.parse(depth + 1);
      if (cursor.take(closeRule) === undefined) cursor.fail("unclosed left paren");
      return inner;
    }

    const from = cursor.at;
    const name = cursor.take(sourceRule)?.[0];
    if (name === undefined) return undefined;
    if (name === "" || name === ".") return { kind: "dot" };
    if (name.startsWith("$")) return { kind: "variable", name, fail: cursor.failureSince(from) };
    if (namedConstants.has(name)) return { kind: "constant", value: namedConstants.get(name) };
    return this.#callOf(name, from, []);
  }

  #withFields(source: Expression, from: number): Expression {
    for (let of = source; ;) {
      const name = this.#cursor.take(fieldRule)?.[1];
      if (name === undefined) return of;
      of = { kind: "field", of, name, fail: this.#cursor.failureSince(from) };
    }
  }
}

/** Reads a string, a character or a number. Skips a character with an invalid escape. */
function readLiteral(cursor: TemplateCursor): string | number | undefined {
  const quoted = cursor.take(quotedRule);
  if (quoted === undefined) {
    const number = cursor.take(numberRule);
    return number && Number(number[2]) * (number[1] === "-" ? -1 : 1);
  }

  const [, double, raw, single = ""] = quoted;
  if (raw !== undefined) return unquoteRaw(raw);
  if (double !== undefined) return unquoteDouble(double) ?? cursor.fail("invalid syntax");
  const characters = Array.from(unquoteDouble(single.replaceAll("\\'", "'")) ?? "");
  if (characters.length > 1) cursor.fail(`malformed character constant: '${single}'`);
  return characters[0]?.codePointAt(0);
}
