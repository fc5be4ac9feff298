/**
 * A subset of Go's text/template, for address and page templates.
 *
 * Actions between "{{" and "}}" are mostly pipelines, where each result becomes the last argument of the next function.
 * `if`, `with`, `range`, variables and error messages follow Go. The parser builds closures directly, with no syntax
 * tree.
 */
import { must } from "../../lib/assert.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { unquoteDouble, unquoteRaw } from "../filter/unquote.ts";
import { TemplateCursor, type Fail } from "./cursor.ts";
import { callFunction, TemplateError, type TemplateFunction, type Value, type ValueRules } from "./values.ts";

/** Nesting limit for parentheses and blocks. */
const depthMax = 100;

/** Limit on the iterations of all ranges together. */
const iterationsMax = 65_536;

/** Execution scope. An inner scope inherits the outer variables. */
interface Scope<Other> {
  readonly dot: Value<Other>;
  readonly variables: Map<string, { value: Value<Other> }>;
}
interface Output {
  text: string;
  rounds: number;
}
type Expression<Other> = (scope: Scope<Other>) => Value<Other>;
/** Returns "break" or "continue" to end an iteration of the enclosing range. */
type Statement<Other> = (scope: Scope<Other>, output: Output) => "break" | "continue" | undefined;

/** `$x :=`, or `$index, $element :=` of a range. */
interface Declaration {
  readonly names: readonly string[];
  /** False for an assignment to an existing variable. */
  readonly isNew: boolean;
}

/** Matches text up to the next action or the end, and the action's trim marker. */
const textRule = /([^]*?)(?:(\{\{)(-[ \t\r\n])?[ \t\r\n]*|$)/uy;
const commentRule = /\/\*[^]*?\*\//uy;
const keywordRule = /(?:if|with|range|else|end|break|continue|define|template|block)(?![\p{L}\p{Nd}_])/uy;
const declarationRule = /(\$[\p{L}\p{Nd}_]*)(?:\s*,\s*(\$[\p{L}\p{Nd}_]*))?\s*(:?=)/uy;
const pipeRule = /\s*\|/uy;
const openRule = /\(/uy;
const closeRule = /\s*\)/uy;
const functionRule = /(?!(?:true|false|nil)(?![\p{L}\p{Nd}_]))[\p{L}_][\p{L}\p{Nd}_]*/uy;
const constantRule = /true|false|nil/uy;
const variableRule = /\$[\p{L}\p{Nd}_]*/uy;
const fieldRule = /\.([\p{L}_][\p{L}\p{Nd}_]*)/uy;
/** Matches a bare dot. A dot before a name belongs to the field. */
const dotRule = /\.(?![\p{L}_])|(?=\.)/uy;
const stringRule = /"((?:[^"\\\n]|\\[^\n])*)"|`([^`]*)`/uy;
const characterRule = /'((?:[^'\\\n]|\\[^\n])+)'/uy;
const numberRule = /([+-]?)(0[xXoObB][\da-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)/uy;

/** Functions and value types available to a template. */
export interface Language<Other> {
  /** Template name for error messages. */
  readonly name: string;
  readonly functions: ReadonlyMap<string, TemplateFunction<Other>>;
  readonly values: ValueRules<Other>;
}

/** Compiles a template to a function that renders it for a `dot`. Both throw `TemplateError`. */
export function compileTemplate<Other>(
  input: string,
  language: Language<Other>,
): (dot: Value<Other>) => string {
  const run = new TemplateReader(input, language).read();
  return (dot) => {
    const output: Output = { text: "", rounds: 0 };
    run({ dot, variables: new Map([["$", { value: dot }]]) }, output);
    return output.text;
  };
}

class TemplateReader<Other> {
  readonly #cursor: TemplateCursor;
  readonly #language: Language<Other>;
  #depth = 0;
  #rangeDepth = 0;

  constructor(input: string, language: Language<Other>) {
    this.#cursor = new TemplateCursor(input, language.name);
    this.#language = language;
  }

  read(): Statement<Other> {
    const { run, end } = this.#statements();
    if (end !== undefined) this.#cursor.fail(`unexpected {{${end}}}`);
    return run;
  }

  /** Enforces the nesting limit. */
  #nested<T>(read: () => T): T {
    this.#depth += 1;
    if (this.#depth > depthMax) this.#cursor.fail("max expression depth exceeded");
    const result = read();
    this.#depth -= 1;
    return result;
  }

  /** Parses statements up to `{{end`, `{{else` or EOF, and returns the terminator. */
  #statements(): { readonly run: Statement<Other>; readonly end: "else" | "end" | undefined } {
    const list: Statement<Other>[] = [];
    const run: Statement<Other> = (scope, output) => {
      for (const one of list) {
        const signal = one(scope, output);
        if (signal !== undefined) return signal;
      }
      return undefined;
    };
    for (;;) {
      const [, text = "", open, trims] = must(this.#cursor.take(textRule), "text may be empty");
      list.push(write(trims === undefined ? text : text.trimEnd()));
      if (open === undefined) return { run, end: undefined };
      if (this.#cursor.take(commentRule) !== undefined) {
        this.#cursor.close("comment");
        continue;
      }
      const keyword = this.#cursor.take(keywordRule)?.[0];
      if (keyword === "end" || keyword === "else") return { run, end: keyword };
      list.push(keyword === undefined ? this.#action() : this.#control(keyword));
    }
  }

  #action(): Statement<Other> {
    const declaration = this.#declaration();
    const value = this.#pipeline();
    this.#cursor.close("command");
    const { values } = this.#language;
    return (scope, output) => {
      const result = value(scope);
      if (declaration === undefined) output.text += values.render(result);
      else bind(scope, declaration, [result]);
      return undefined;
    };
  }

  #control(keyword: string): Statement<Other> {
    switch (keyword) {
      case "if":
      case "with":
        return this.#nested(() => this.#condition(keyword));
      case "range":
        return this.#nested(() => this.#range());
      case "break":
      case "continue":
        this.#cursor.close(keyword);
        if (this.#rangeDepth === 0) this.#cursor.fail(`{{${keyword}}} outside {{range}}`);
        return () => keyword;
      default:
        // Address and page templates need no nested templates.
        return this.#cursor.fail(`{{${keyword}}} is not supported`);
    }
  }

  #condition(keyword: "if" | "with"): Statement<Other> {
    const declaration = this.#declaration();
    const value = this.#pipeline();
    this.#cursor.close(keyword);
    const body = this.#statements();
    const otherwise = this.#otherwise(body.end, keyword);
    const { values } = this.#language;
    return (scope, output) => {
      const inner = innerScope(scope, scope.dot);
      const result = value(inner);
      if (declaration !== undefined) bind(inner, declaration, [result]);
      if (!values.isTrue(result)) return otherwise(inner, output);
      return body.run(keyword === "with" ? { ...inner, dot: result } : inner, output);
    };
  }

  #range(): Statement<Other> {
    const declaration = this.#declaration();
    const from = this.#cursor.at;
    const value = this.#pipeline();
    const fail = this.#cursor.failureSince(from);
    this.#cursor.close("range");

    this.#rangeDepth += 1;
    const body = this.#statements();
    this.#rangeDepth -= 1;
    const otherwise = this.#otherwise(body.end, undefined);

    const { values: rules } = this.#language;
    return (scope, output) => {
      const of = value(scope);
      const list = of === undefined ? [] : rules.elements(of);
      const count = typeof of === "number" ? of : list?.length;
      if (count === undefined) return fail(`range can't iterate over ${rules.render(of)}`);
      if (count <= 0) return otherwise(innerScope(scope, scope.dot), output);

      for (let index = 0; index < count; index += 1) {
        output.rounds += 1;
        if (output.rounds > iterationsMax) fail("too many iterations");
        const element = list === undefined ? index : list[index];
        const inner = innerScope(scope, element);
        const values = declaration?.names.length === 2 ? [index, element] : [element];
        if (declaration !== undefined) bind(inner, declaration, values);
        if (body.run(inner, output) === "break") break;
      }
      return undefined;
    };
  }

  /** Parses the else branch, if any. `again` is the keyword allowed in a chain such as `else if`. */
  #otherwise(end: "else" | "end" | undefined, again: "if" | "with" | undefined): Statement<Other> {
    if (end === undefined) return this.#cursor.fail("unexpected EOF");
    if (end === "end") {
      this.#cursor.close("end");
      return () => undefined;
    }
    this.#cursor.skipSpace();
    const keyword = this.#cursor.take(keywordRule)?.[0];
    if (keyword !== undefined && keyword === again) return this.#control(again);
    if (keyword !== undefined) this.#cursor.fail(`unexpected <${keyword}> in else`);
    this.#cursor.close("else");
    const { run, end: last } = this.#statements();
    if (last === "else") this.#cursor.fail("expected end; found {{else}}");
    this.#otherwise(last, undefined);
    return run;
  }

  #declaration(): Declaration | undefined {
    this.#cursor.skipSpace();
    const [, first, second, sign] = this.#cursor.take(declarationRule) ?? [];
    if (first === undefined) return undefined;
    return { names: second === undefined ? [first] : [first, second], isNew: sign === ":=" };
  }

  #pipeline(): Expression<Other> {
    let value = this.#command(undefined);
    while (this.#cursor.take(pipeRule) !== undefined) value = this.#command(value);
    return value;
  }

  /** Parses a value, or a function call whose last argument is the piped value. */
  #command(piped: Expression<Other> | undefined): Expression<Other> {
    this.#cursor.skipSpace();
    const from = this.#cursor.at;
    const name = this.#cursor.take(functionRule)?.[0];
    if (name === undefined) {
      const value = this.#operand();
      if (value === undefined) {
        this.#cursor.close("command");
        return this.#cursor.fail("missing value for command");
      }
      if (piped !== undefined) this.#cursor.fail("only a function can receive a pipeline's value");
      return value;
    }
    const given: Expression<Other>[] = [];
    for (let next = this.#operand(); next !== undefined; next = this.#operand()) given.push(next);
    return this.#call(name, from, piped === undefined ? given : [...given, piped]);
  }

  #call(name: string, from: number, given: readonly Expression<Other>[]): Expression<Other> {
    const fn = this.#language.functions.get(name);
    if (fn === undefined) return this.#cursor.fail(`function ${quoteGo(name)} not defined`);
    const fail = this.#cursor.failureSince(from);
    const { values: rules } = this.#language;
    return (scope) => {
      const values = given.map((one) => one(scope));
      return withPosition(fail, () => callFunction({ name, fn, rules }, values));
    };
  }

  /** Parses a value and its field accesses. Returns `undefined` if none starts here. */
  #operand(): Expression<Other> | undefined {
    this.#cursor.skipSpace();
    const from = this.#cursor.at;
    const literal = this.#literal();
    if (literal !== undefined) return () => literal;
    let value = this.#term();
    if (value === undefined) return undefined;
    const { values: rules } = this.#language;
    for (
      let field = this.#cursor.take(fieldRule);
      field !== undefined;
      field = this.#cursor.take(fieldRule)
    ) {
      const [, name = ""] = field;
      const fail = this.#cursor.failureSince(from);
      const of: Expression<Other> = value;
      value = (scope) => {
        const found = of(scope);
        return withPosition(fail, () => rules.field(found, name));
      };
    }
    return value;
  }

  #literal(): string | number | undefined {
    const string = this.#cursor.take(stringRule);
    if (string !== undefined) {
      const [, double, raw = ""] = string;
      const text = double === undefined ? unquoteRaw(raw) : unquoteDouble(double);
      return text ?? this.#cursor.fail("invalid syntax");
    }
    const character = this.#cursor.take(characterRule)?.[1];
    if (character !== undefined) {
      const [letter = "", ...more] = unquoteDouble(character.replaceAll("\\'", "'")) ?? "";
      if (more.length > 0) this.#cursor.fail(`malformed character constant: '${character}'`);
      return letter.codePointAt(0);
    }
    const [, sign, digits] = this.#cursor.take(numberRule) ?? [];
    return digits === undefined ? undefined : Number(digits) * (sign === "-" ? -1 : 1);
  }

  #term(): Expression<Other> | undefined {
    const from = this.#cursor.at;
    if (this.#cursor.take(openRule) !== undefined) {
      const inner = this.#nested(() => this.#pipeline());
      if (this.#cursor.take(closeRule) === undefined) this.#cursor.fail("unclosed left paren");
      return inner;
    }
    const variable = this.#cursor.take(variableRule)?.[0];
    if (variable !== undefined) {
      const fail = this.#cursor.failureSince(from);
      return ({ variables }) => (variables.get(variable) ?? fail("undefined variable")).value;
    }
    const name = this.#cursor.take(functionRule)?.[0];
    if (name !== undefined) return this.#call(name, from, []);
    const constant = this.#cursor.take(constantRule)?.[0];
    if (constant !== undefined) return () => (constant === "nil" ? undefined : constant === "true");
    return this.#cursor.take(dotRule) === undefined ? undefined : ({ dot }) => dot;
  }
}

function write<Other>(text: string): Statement<Other> {
  return (_, output) => {
    output.text += text;
    return undefined;
  };
}

/** Adds the source position to a `TemplateError` from `run`. */
function withPosition<T>(fail: Fail, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    return fail(error.message);
  }
}

function innerScope<Other>({ variables }: Scope<Other>, dot: Value<Other>): Scope<Other> {
  return { dot, variables: new Map(variables) };
}

function bind<Other>(
  { variables }: Scope<Other>,
  { names, isNew }: Declaration,
  values: readonly Value<Other>[],
): void {
  names.forEach((name, at) => {
    const known = isNew ? undefined : variables.get(name);
    if (known === undefined) variables.set(name, { value: values[at] });
    else known.value = values[at];
  });
}
