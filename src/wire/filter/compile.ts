/**
 * Compiles filter expressions to predicates. Selectors and literals are type-checked once, so no row can fail them.
 *
 * Source: bexpr 0.1 as used by Consul 1.16. In a list of structs, any element may satisfy a comparison. An absent key
 * satisfies only `!=`, `not in`, `not matches` and `is empty`. Consul lets it satisfy `matches` too, which gives a
 * binding rule's role to every login without the claim.
 */
import { assert, unreachable } from "../../lib/assert.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { GoRegexp } from "../../lib/go/regexp.ts";
import type { Codec } from "../schema/codec.ts";
import type { Shape } from "../schema/shape.ts";
import { coerce } from "./coerce.ts";
import type { Expression, Match, Operator } from "./expression.ts";
import { FilterError } from "./filter-error.ts";
import { parseFilter } from "./parse.ts";

type Test = (value: unknown) => boolean;
type Primitive = Extract<Shape["kind"], "text" | "bool" | "int" | "uint" | "float">;

/** Compiles `expression` for the values of a struct's codec. Throws `FilterError`. */
export function compileFilter<T>(expression: string, codec: Codec<T>): (value: T) => boolean {
  return compileExpression(parseFilter(expression), codec, () => undefined);
}

/** Called with each text before a pattern is matched against it. May throw, or ask for `GoRegexp.testSteadily`. */
export type MatchGuard = (text: string, pattern: string, regexp: GoRegexp) => "steadily" | undefined;
/** `alternatives` are further literals, any of which the value may equal. */
type MergedMatch = Match & { readonly alternatives?: readonly string[] };
type GuardedMatch = MergedMatch & { readonly guard: MatchGuard };

/** As `compileFilter`, for a parsed expression. */
export function compileExpression<T>(
  expression: Expression,
  codec: Codec<T>,
  guard: MatchGuard,
): (value: T) => boolean {
  assert(codec.shape?.kind === "struct", "filters are for structs");
  return compile(expression, codec.shape, guard);
}

function compile(expression: Expression, shape: Shape, guard: MatchGuard): Test {
  switch (expression.kind) {
    case "and": {
      const tests = merged(expression.parts, shape, true).map((part) => compile(part, shape, guard));
      return (value) => tests.every((test) => test(value));
    }
    case "or": {
      const tests = merged(expression.parts, shape, false).map((part) => compile(part, shape, guard));
      return (value) => tests.some((test) => test(value));
    }
    case "not": {
      const test = compile(expression.part, shape, guard);
      return (value) => !test(value);
    }
    case "match":
      return select({ ...expression, guard }, shape, 0);
    default:
      return unreachable(expression);
  }
}

/**
 * Merges the comparisons `A == x or A == y`, or with `negated` `A != x and A != y`, so that a generated list of names
 * costs one lookup per row. The latter means something else in a list of structs, where each may find its own element.
 */
function merged(
  parts: readonly Expression[],
  shape: Shape,
  negated: boolean,
): readonly (Expression | MergedMatch)[] {
  const lists = new Map<string, string[]>();
  return parts.flatMap((part) => {
    if (part.kind !== "match" || part.operator !== "equal" || part.negated !== negated) return [part];
    if (negated && crossesList(shape, part.selector)) return [part];
    const key = JSON.stringify(part.selector);
    const known = lists.get(key);
    known?.push(part.value);
    if (known !== undefined) return [];
    const alternatives: string[] = [];
    lists.set(key, alternatives);
    return [{ ...part, alternatives }];
  });
}

function crossesList(shape: Shape | undefined, [name, ...rest]: readonly string[]): boolean {
  if (shape === undefined || name === undefined) return false;
  if (shape.kind === "struct") return crossesList(shape.fields.get(name), rest);
  return shape.kind === "map" ? crossesList(shape.value, rest) : shape.kind === "list";
}

/** Compiles the selector from segment `depth` on. */
function select(match: GuardedMatch, shape: Shape, depth: number): Test {
  const name = match.selector[depth];
  if (name === undefined) return leaf(match, shape);
  if (shape.kind === "list") {
    const item = shape.item.kind === "struct" ? select(match, shape.item, depth) : notValid(match, depth);
    return (value) => asList(value).some(item);
  }
  if (shape.kind === "struct") {
    const field = shape.fields.get(name) ?? notValid(match, depth);
    const inner = select(match, field, depth + 1);
    return (value) => (isRecord(value) ? inner(value[name]) : whenAbsent(match));
  }
  if (shape.kind !== "map") return notValid(match, depth);
  const inner = select(match, shape.value, depth + 1);
  return (value) => (isRecord(value) && Object.hasOwn(value, name) ? inner(value[name]) : whenAbsent(match));
}

function notValid({ selector }: Match, depth: number): never {
  throw new FilterError(`Selector ${quoteGo(selector.slice(0, depth + 1).join("."))} is not valid`);
}

/** Evaluates a comparison for an absent key. An operator and its negation never agree. */
function whenAbsent({ operator, negated }: Match): boolean {
  return operator === "empty" ? !negated : negated;
}

function leaf(match: GuardedMatch, shape: Shape): Test {
  const given = positive(match, shape);
  const implied = shape.kind === "text" ? shape.implied : undefined;
  const test: Test = implied === undefined ? given : (value) => given(value || implied);
  return match.negated ? (value) => !test(value) : test;
}

function positive(match: GuardedMatch, shape: Shape): Test {
  const { operator } = match;
  switch (operator) {
    case "equal": {
      if (!isPrimitive(shape)) throw noOperator(match);
      const wanted = valueFor(match, shape.kind);
      const others = (match.alternatives ?? []).map((value) => valueFor({ ...match, value }, shape.kind));
      if (others.length === 0) return (value) => value === wanted;
      const all = new Set<unknown>([wanted, ...others]);
      return (value) => all.has(value);
    }

    case "matches": {
      if (shape.kind !== "text") throw noOperator(match);
      const regexp = regexpOf(match);
      return (value) => {
        if (typeof value !== "string") return false;
        return match.guard(value, match.value, regexp) === "steadily"
          ? regexp.testSteadily(value)
          : regexp.test(value);
      };
    }

    case "empty":
      if (shape.kind === "list") return (value) => asList(value).length === 0;
      if (shape.kind === "map") return (value) => !isRecord(value) || Object.keys(value).length === 0;
      throw noOperator(match);

    case "in":
      return membership(match, shape);
    default:
      return unreachable(operator);
  }
}

function membership(match: Match, shape: Shape): Test {
  const { value: wanted } = match;
  if (shape.kind === "text") return (value) => typeof value === "string" && value.includes(wanted);
  if (shape.kind === "map") return (value) => isRecord(value) && Object.hasOwn(value, wanted);
  if (shape.kind !== "list" || !isPrimitive(shape.item)) throw noOperator(match);
  const item = valueFor(match, shape.item.kind);
  return (value) => asList(value).includes(item);
}

function valueFor({ value, selector }: Match, kind: Primitive): string | number | boolean {
  const coerced = coerce(value, kind);
  if ("value" in coerced) return coerced.value;
  const selectorText = quoteGo(selector.join("."));
  throw new FilterError(
    `Failed to coerce value ${quoteGo(value)} for selector ${selectorText}: ${coerced.problem}`,
  );
}

function regexpOf({ value }: Match): GoRegexp {
  const regexp = GoRegexp.compile(value);
  if ("problem" in regexp) {
    throw new FilterError(`Failed to compile regular expression ${quoteGo(value)}: ${regexp.problem}`);
  }
  return regexp;
}

const operatorNames: Readonly<Record<Operator, readonly [plain: string, negated: string]>> = {
  equal: ["Equal", "Not Equal"],
  in: ["In", "Not In"],
  empty: ["Is Empty", "Is Not Empty"],
  matches: ["Matches", "Not Matches"],
};

function noOperator({ operator, negated, selector }: Match): FilterError {
  const name = operatorNames[operator][negated ? 1 : 0];
  return new FilterError(
    `Invalid match operator ${quoteGo(name)} for selector ${quoteGo(selector.join("."))}`,
  );
}

function isPrimitive(shape: Shape): shape is Extract<Shape, { readonly kind: Primitive }> {
  return shape.kind !== "list" && shape.kind !== "map" && shape.kind !== "struct";
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as readonly unknown[]) : [];
}
