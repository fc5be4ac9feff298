/**
 * Version constraints such as ">= 1.24, < 1.27". Source: https://github.com/hashicorp/go-version. Suffixes such as
 * "-dev" are ignored.
 */
import { DecodeError } from "../errors.ts";

type Numbers = readonly number[];

interface Condition {
  readonly operator: string;
  readonly version: Numbers;
}

const conditionForm = /^\s*(=|!=|>|<|>=|<=|~>|)\s*v?(\d+(?:\.\d+)*)(?:[-+][\w.~+-]*)?\s*$/u;

/** Throws `DecodeError` for a malformed constraint. */
export function parseVersionConstraint(text: string): readonly Condition[] {
  return text.split(",").map((part) => {
    const [, operator, version] = conditionForm.exec(part) ?? [];
    if (operator === undefined || version === undefined) {
      throw new DecodeError(`Malformed constraint: ${part}`);
    }
    return { operator, version: version.split(".").map(Number) };
  });
}

export function satisfiesConstraint(conditions: readonly Condition[], version: string): boolean {
  const numbers = (/\d+(?:\.\d+)*/u.exec(version)?.[0] ?? "0").split(".").map(Number);
  return conditions.every((condition) => fits(numbers, condition));
}

function fits(version: Numbers, { operator, version: wanted }: Condition): boolean {
  const order = compare(version, wanted);
  switch (operator) {
    case "!=":
      return order !== 0;
    case ">":
      return order > 0;
    case "<":
      return order < 0;
    case ">=":
      return order >= 0;
    case "<=":
      return order <= 0;
    case "~>": {
      // Only the last number may grow.
      const fixed = Math.max(1, wanted.length - 1);
      return order >= 0 && compare(version.slice(0, fixed), wanted.slice(0, fixed)) === 0;
    }
    default:
      return order === 0;
  }
}

function compare(one: Numbers, other: Numbers): number {
  for (let at = 0; at < Math.max(one.length, other.length); at += 1) {
    const difference = (one[at] ?? 0) - (other[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
