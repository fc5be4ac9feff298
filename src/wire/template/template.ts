/**
 * Renders a subset of Go's text/template, for address, page and bootstrap templates.
 *
 * Source of the rules and most error messages: Go's text/template.
 */
import { must, unreachable } from "../../lib/assert.ts";
import { ActionParser, type Binding, type Block, type Statement } from "./actions.ts";
import { TemplateCursor, type Fail } from "./cursor.ts";
import type { Expression } from "./pipelines.ts";
import { callFunction, TemplateError, type TemplateFunction, type Value, type ValueRules } from "./values.ts";

/** Limit on the iterations of all ranges together. */
const iterationsMax = 65_536;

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
  const statements = new ActionParser(new TemplateCursor(input, language.name), language.functions).parse();
  return (dot) => {
    const rendering = new Rendering(language);
    rendering.run(statements, { dot, variables: new Map([["$", dot]]), outer: undefined });
    return rendering.text;
  };
}

interface Scope<Other> {
  readonly dot: Value<Other>;
  /** Variables that were declared in this scope itself. */
  readonly variables: Map<string, Value<Other>>;
  readonly outer: Scope<Other> | undefined;
}

/** Ends an iteration of the enclosing range. */
type Jump = "break" | "continue" | undefined;

class Rendering<Other> {
  text = "";
  readonly #language: Language<Other>;
  #iterations = 0;

  constructor(language: Language<Other>) {
    this.#language = language;
  }

  run(statements: readonly Statement[], scope: Scope<Other>): Jump {
    for (const statement of statements) {
      const jump = this.#execute(statement, scope);
      if (jump !== undefined) return jump;
    }
    return undefined;
  }

  #execute(statement: Statement, scope: Scope<Other>): Jump {
    const { values } = this.#language;
    switch (statement.kind) {
      case "text":
        this.text += statement.text;
        return undefined;
      case "pipeline": {
        const value = this.#evaluate(statement.binding.value, scope);
        if (statement.binding.names.length === 0) this.text += values.render(value);
        else bind(scope, statement.binding, [value]);
        return undefined;
      }
      case "if":
      case "with": {
        const value = this.#evaluate(statement.binding.value, scope);
        const isTrue = values.isTrue(value);
        const inner = innerScope(scope, isTrue && statement.kind === "with" ? value : scope.dot);
        bind(inner, statement.binding, [value]);
        return this.run(isTrue ? statement.body : statement.otherwise, inner);
      }
      case "range":
        return this.#iterate(statement, scope);
      case "break":
      case "continue":
        return statement.kind;
      default:
        return unreachable(statement);
    }
  }

  #iterate({ binding, body, otherwise }: Block, scope: Scope<Other>): Jump {
    const { values } = this.#language;
    const over = this.#evaluate(binding.value, scope);
    const list = over === undefined ? [] : values.elements(over);
    const count = typeof over === "number" ? over : list?.length;
    if (count === undefined) return binding.fail(`range can't iterate over ${values.render(over)}`);
    if (count <= 0) return this.run(otherwise, innerScope(scope, scope.dot));

    for (let index = 0; index < count; index += 1) {
      this.#iterations += 1;
      if (this.#iterations > iterationsMax) binding.fail("too many iterations");
      const element = list === undefined ? index : list[index];
      const inner = innerScope(scope, element);
      bind(inner, binding, binding.names.length === 2 ? [index, element] : [element]);
      if (this.run(body, inner) === "break") break;
    }
    return undefined;
  }

  #evaluate(expression: Expression, scope: Scope<Other>): Value<Other> {
    const { functions, values: rules } = this.#language;
    switch (expression.kind) {
      case "constant":
        return expression.value;
      case "dot":
        return scope.dot;
      case "variable":
        return (scopeOf(expression.name, scope) ?? expression.fail("undefined variable")).variables.get(
          expression.name,
        );
      case "field": {
        const of = this.#evaluate(expression.of, scope);
        return withPosition(expression.fail, () => rules.field(of, expression.name));
      }
      case "call": {
        const { name, args, fail } = expression;
        const fn = must(functions.get(name), "the parser checks function names");
        const values = args.map((one) => this.#evaluate(one, scope));
        return withPosition(fail, () => callFunction({ name, fn, rules }, values));
      }
      default:
        return unreachable(expression);
    }
  }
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

function innerScope<Other>(outer: Scope<Other>, dot: Value<Other>): Scope<Other> {
  return { dot, variables: new Map(), outer };
}

function scopeOf<Other>(variable: string, scope: Scope<Other> | undefined): Scope<Other> | undefined {
  return scope === undefined || scope.variables.has(variable) ? scope : scopeOf(variable, scope.outer);
}

/** An assignment to an unknown variable declares it. */
function bind<Other>(
  scope: Scope<Other>,
  { names, declares }: Binding,
  values: readonly Value<Other>[],
): void {
  for (const [at, name] of names.entries()) {
    const owner = declares ? scope : (scopeOf(name, scope) ?? scope);
    owner.variables.set(name, values[at]);
  }
}
