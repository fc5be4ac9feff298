/**
 * HIL templates: strings with expressions over string variables and functions of one integer.
 *
 * HIL type-checks before evaluating, and evaluates both branches of a conditional, so a division by zero in either
 * fails. HIL checks on every evaluation. This checks once, since the names and types do not change. Source:
 * https://github.com/hashicorp/hil, with the variables and functions of Consul's prepared queries.
 */
import { unreachable } from "../../lib/assert.ts";
import { conversion, typeError, typeName, typeOf, type HilType } from "./convert.ts";
import { typedOperator } from "./operators.ts";
import { HilError, parseHil, type HilNode, type HilValue } from "./parse.ts";
import type { Position } from "./scan.ts";
import type { TextBudget } from "./text-budget.ts";

/** Names available to a template: string variables, and functions from an integer to a string. */
export interface HilNames {
  readonly variables: ReadonlySet<string>;
  readonly functions: ReadonlySet<string>;
}

/** Values of the variables and functions in one evaluation. */
export interface HilScope {
  variable(name: string): string;
  call(name: string, argument: bigint): string;
  readonly budget: TextBudget;
}

/** A template with valid names and types. Both methods throw `HilError`. */
export interface CheckedTemplate {
  render(scope: HilScope): string;
  /** Fails as `render` does, but neither builds the output nor charges it to the budget. */
  evaluate(scope: HilScope): void;
}

interface Typed {
  readonly type: HilType;
  value(scope: HilScope): HilValue;
}

/** A parsed template. Immutable. */
export class HilTemplate {
  readonly #node: HilNode;

  private constructor(node: HilNode) {
    this.#node = node;
  }

  /** Throws `HilError` on a syntax error. */
  static parse(text: string): HilTemplate {
    return new HilTemplate(parseHil(text));
  }

  /** Checks names and types. Throws `HilError`. */
  check(names: HilNames): CheckedTemplate {
    const node = this.#node;
    checkNames(node, names);
    const parts = typedParts(node.kind === "output" ? node.parts : [node], node.at);
    return {
      render: (scope) => concatenate(parts, scope),
      evaluate: (scope) => {
        for (const part of parts) part.value(scope);
      },
    };
  }
}

/** Runs before type checking, because HIL reports unknown names first. */
function checkNames(node: HilNode, names: HilNames): void {
  for (const child of children(node)) checkNames(child, names);
  const fail = (text: string): never => {
    throw new HilError(`${node.at.line}:${node.at.column}: ${text}`);
  };
  if (node.kind === "variable" && !names.variables.has(node.name)) {
    fail(`unknown variable accessed: ${node.name}`);
  }
  if (node.kind !== "call") return;
  if (!names.functions.has(node.name)) fail(`unknown function called: ${node.name}`);
  if (node.args.length !== 1) fail(`${node.name}: expected 1 arguments, got ${node.args.length}`);
}

function children(node: HilNode): readonly HilNode[] {
  switch (node.kind) {
    case "literal":
    case "variable":
      return [];
    case "call":
      return node.args;
    case "index":
      return [node.target, node.key];
    case "operation": {
      const { first, operations } = flattenChain(node);
      return [first, ...operations.map(({ operands }) => operands[1])];
    }
    case "conditional":
      return [node.condition, node.yes, node.no];
    case "output":
      return node.parts;
    default:
      return unreachable(node);
  }
}

type Operation = Extract<HilNode, { kind: "operation" }>;

/**
 * Lists the operations of `a + b + c` from left to right. The parser limits all other nesting, but a chain is as deep
 * as it is long, so recursion over it would overflow the stack.
 */
function flattenChain(last: Operation): {
  readonly first: HilNode;
  readonly operations: readonly Operation[];
} {
  const operations: Operation[] = [];
  let first: HilNode = last;
  for (; first.kind === "operation"; first = first.operands[0]) operations.push(first);
  return { first, operations: operations.reverse() };
}

function typedOf(node: HilNode): Typed {
  switch (node.kind) {
    case "literal":
      return { type: typeOf(node.value), value: () => node.value };
    case "variable":
      return { type: "string", value: (scope) => scope.variable(node.name) };
    case "call":
      return typedCall(node);
    case "index":
      typedOf(node.target);
      typedOf(node.key);
      throw typeError(node.at, "invalid index operation into non-indexable type: TypeString");
    case "operation":
      return typedChain(node);
    case "conditional":
      return typedConditional(node);
    case "output": {
      const parts = typedParts(node.parts, node.at);
      return { type: "string", value: (scope) => concatenate(parts, scope) };
    }
    default:
      return unreachable(node);
  }
}

function typedParts(parts: readonly HilNode[], at: Position): readonly Typed[] {
  return parts.map(typedOf).map((part, index) => asText(part, at, index + 1));
}

function concatenate(parts: readonly Typed[], scope: HilScope): string {
  const texts = parts.map((part) => String(part.value(scope)));
  for (const text of texts) scope.budget.charge(text);
  return texts.join("");
}

/** Converts an expression to another type. Returns `undefined` if there is no conversion. */
function converted(typed: Typed, to: HilType): Typed | undefined {
  const convert = conversion(typed.type, to);
  return convert && { type: to, value: (scope) => convert(typed.value(scope), scope.budget) };
}

function asText(typed: Typed, at: Position, argument: number): Typed {
  const text = converted(typed, "string");
  if (text !== undefined) return text;
  const found = `(argument ${argument} is ${typeName[typed.type]})`;
  throw typeError(at, `output of an HIL expression must be a string, or a single list ${found}`);
}

function typedCall(node: Extract<HilNode, { kind: "call" }>): Typed {
  const { name, at } = node;
  const [given] = node.args.map(typedOf);
  const argument = given === undefined ? undefined : converted(given, "int");
  if (argument === undefined) {
    throw typeError(at, `${name}: argument 1 should be type int, got type ${given?.type ?? "int"}`);
  }
  return { type: "string", value: (scope) => scope.call(name, argument.value(scope) as bigint) };
}

function typedChain(last: Operation): Typed {
  const { first, operations } = flattenChain(last);
  const start = typedOf(first);

  let { type } = start;
  const steps = operations.map(({ operator, operands, at }) => {
    const right = typedOf(operands[1]);
    const typed = typedOperator(operator, [type, right.type], at);
    type = typed.type;
    return { typed, right };
  });

  return {
    type,
    value: (scope) => {
      let value = start.value(scope);
      for (const { typed, right } of steps) {
        const left = typed.convertLeft(value, scope.budget);
        value = typed.apply(left, typed.convertRight(right.value(scope), scope.budget), scope.budget);
      }
      return value;
    },
  };
}

function typedConditional(node: Extract<HilNode, { kind: "conditional" }>): Typed {
  const [given, yes, no] = [typedOf(node.condition), typedOf(node.yes), typedOf(node.no)];
  const condition = converted(given, "bool");
  if (condition === undefined) {
    throw typeError(node.at, `condition must be type bool, not type ${given.type}`);
  }
  // If one branch is a string, the other branch determines the type.
  const type = yes.type === "string" ? no.type : yes.type;
  const [first, second] = [converted(yes, type), converted(no, type)];
  if (first === undefined || second === undefined) {
    const have = `have type ${yes.type} and type ${no.type}`;
    throw typeError(node.at, `true and false expression types must match; ${have}`);
  }
  return {
    type,
    value: (scope) => {
      const [isTrue, one, other] = [condition.value(scope), first.value(scope), second.value(scope)];
      return isTrue === true ? one : other;
    },
  };
}
