/** Parses selectors: filter expressions on claims, which grant access if they match. */
import type { Expression } from "./expression.ts";
import { parseFilter } from "./parse.ts";

/** As `parseFilter`, but `X != ""` and `not X == ""` also require that X exists. Never matches more than the filter. */
export function parseSelector(text: string): Expression {
  return requirePresence(parseFilter(text), false);
}

/** `isInverted` is true below an odd number of `not`, where a comparison grants access by failing. */
function requirePresence(expression: Expression, isInverted: boolean): Expression {
  if ("part" in expression) return { ...expression, part: requirePresence(expression.part, !isInverted) };
  if ("parts" in expression) {
    return { ...expression, parts: expression.parts.map((part) => requirePresence(part, isInverted)) };
  }

  const { operator, negated, value } = expression;
  if (operator !== "equal" || value !== "" || negated === isInverted) return expression;
  // Every string contains "", and an absent one does not.
  const presence = { ...expression, operator: "in", negated: isInverted } as const;
  return { kind: isInverted ? "or" : "and", parts: [expression, presence] };
}
