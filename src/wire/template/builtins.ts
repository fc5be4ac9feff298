/**
 * The subset of Go's built-in template functions that address and page templates need. Source: Go,
 * text/template/funcs.go.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { TemplateError, type TemplateFunction, type Value, type ValueRules } from "./values.ts";

export function builtinFunctions<Other>(
  rules: ValueRules<Other>,
): Readonly<Record<string, TemplateFunction<Other>>> {
  const isTrue = (value: Value<Other>): boolean => rules.isTrue(value);
  return {
    and: {
      parameters: ["any"],
      rest: "any",
      run: (values) => values.find((one) => !isTrue(one)) ?? values.at(-1),
    },
    or: { parameters: ["any"], rest: "any", run: (values) => values.find(isTrue) ?? values.at(-1) },
    not: { parameters: ["any"], run: ([value]) => !isTrue(value) },
    len: { parameters: ["any"], run: ([value]) => lengthOf(rules, value) },
    index: { parameters: ["any", "int"], run: ([of, at]) => element(rules, of, Number(at)) },
    eq: {
      parameters: ["any", "any"],
      rest: "any",
      run: ([first, ...others]) => others.some((one) => isEqual(rules, first, one)),
    },
    ne: { parameters: ["any", "any"], run: ([a, b]) => !isEqual(rules, a, b) },
    print: { parameters: [], rest: "any", run: (values) => values.map((one) => rules.render(one)).join("") },
    printf: {
      parameters: ["string"],
      rest: "any",
      run: ([format, ...values]) => printed(rules, String(format), values),
    },
  };
}

function lengthOf<Other>(rules: ValueRules<Other>, value: Value<Other>): number {
  if (typeof value === "string") return new TextEncoder().encode(value).length;
  const elements = rules.elements(value);
  if (elements === undefined) throw new TemplateError(`len of type ${rules.typeName(value)}`);
  return elements.length;
}

function element<Other>(rules: ValueRules<Other>, of: Value<Other>, at: number): Value<Other> {
  const elements = rules.elements(of);
  if (elements === undefined) throw new TemplateError(`can't index item of type ${rules.typeName(of)}`);
  if (at < 0 || at >= elements.length) throw new TemplateError(`index out of range: ${at}`);
  return elements[at];
}

function isEqual<Other>(rules: ValueRules<Other>, a: Value<Other>, b: Value<Other>): boolean {
  const [one, other] = [rules.typeName(a), rules.typeName(b)];
  if (one !== other) throw new TemplateError(`incompatible types for comparison: ${one} and ${other}`);
  if (typeof a === "object") throw new TemplateError("non-comparable types for comparison");
  return a === b;
}

/** Go's `printf`, limited to %v, %s, %d and %q. */
function printed<Other>(rules: ValueRules<Other>, format: string, values: readonly Value<Other>[]): string {
  const rest = [...values];
  return format.replaceAll(/%([^]?)/gu, (matched, verb: string) => {
    if (verb === "%") return verb;
    if (!"vsdq".includes(verb) || verb === "") {
      throw new TemplateError(`printf supports %v, %s, %d, %q and %%, not ${matched}`);
    }
    if (rest.length === 0) throw new TemplateError(`printf has no value for ${matched}`);
    const value = rules.render(rest.shift());
    return verb === "q" ? quoteGo(value) : value;
  });
}
