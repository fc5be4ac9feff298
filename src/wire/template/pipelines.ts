/**
 * Parses a template's pipeline into an expression, by shifting values onto a stack of open parentheses.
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

interface OpenCall {
  readonly name: string;
  readonly from: number;
  readonly args: Expression[];
}

/** An unfinished pipeline: the outermost, or one in parentheses that begin at `from`. */
interface Group {
  readonly from: number;
  readonly outer: Group | undefined;
  readonly depth: number;
  /** Result of the finished commands. */
  result?: Expression | undefined;
  call?: OpenCall | undefined;
}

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

  /** Parses the pipeline at the cursor, inside `depth` blocks. */
  parse(depth: number): Expression {
    const cursor = this.#cursor;
    let group: Group = { from: cursor.at, outer: undefined, depth };
    for (;;) {
      cursor.skipSpace();
      const from = cursor.at;
      const name = group.call === undefined ? cursor.take(functionRule)?.[0] : undefined;
      if (name !== undefined) {
        group.call = { name, from, args: [] };
        continue;
      }

      const literal = readLiteral(cursor);
      if (literal === undefined && cursor.take(openRule) !== undefined) {
        group = { from, outer: group, depth: group.depth + 1 };
        cursor.checkDepth(group.depth);
        continue;
      }

      const value: Expression | undefined =
        literal === undefined ? this.#reference(from) : { kind: "constant", value: literal };
      // A command without a pipe after it ends its group, whose result is then a value of the outer group.
      let command = this.#shift(group, value);
      while (command !== undefined && cursor.take(pipeRule) === undefined) {
        if (group.outer === undefined) return command;
        if (cursor.take(closeRule) === undefined) cursor.fail("unclosed left paren");
        command = this.#shift(group.outer, this.#withFields(command, group.from));
        group = group.outer;
      }
    }
  }

  /** Adds a value to the group's command; `undefined` means that none follows. Returns the command if that ends it. */
  #shift(group: Group, value: Expression | undefined): Expression | undefined {
    const { call, result: piped } = group;
    if (call === undefined) {
      if (value === undefined) {
        this.#cursor.close("command");
        this.#cursor.fail("missing value for command");
      }
      if (piped !== undefined) this.#cursor.fail("only a function can receive a pipeline's value");
      group.result = value;
    } else if (value === undefined) {
      if (piped !== undefined) call.args.push(piped);
      group.result = this.#finishCall(call);
      group.call = undefined;
    } else {
      call.args.push(value);
      return undefined;
    }
    return group.result;
  }

  #finishCall({ name, from, args }: OpenCall): Expression {
    if (!this.#functions.has(name)) this.#cursor.fail(`function ${quoteGo(name)} not defined`);
    return { kind: "call", name, args, fail: this.#cursor.failureSince(from) };
  }

  /** Reads a dot or a word, with its fields. */
  #reference(from: number): Expression | undefined {
    const start = this.#cursor.at;
    const name = this.#cursor.take(sourceRule)?.[0];
    if (name === undefined) return undefined;
    let source: Expression;
    if (name === "" || name === ".") source = { kind: "dot" };
    else if (name.startsWith("$")) {
      source = { kind: "variable", name, fail: this.#cursor.failureSince(start) };
    } else if (namedConstants.has(name)) source = { kind: "constant", value: namedConstants.get(name) };
    else source = this.#finishCall({ name, from: start, args: [] });
    return this.#withFields(source, from);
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
