/** Formats configuration values and types for error messages, as Consul's Go decoder does. */
import type { SettingValue } from "./settings.ts";

/** Go type of a file's integers. JSON has only floats. */
export type IntegerType = "float64" | "int";

/** Go's name for the kind of a decoded value. */
export function goKind(value: SettingValue, integerType: IntegerType): string {
  if (value === null) return "invalid";
  if (Array.isArray(value)) return "slice";
  if (typeof value === "string") return "string";
  if (typeof value === "bigint") return integerType;
  if (typeof value === "number") return Number.isInteger(value) ? integerType : "float64";
  return typeof value === "boolean" ? "bool" : "map";
}

/** Go's name for the type of a decoded value. */
export function goType(value: SettingValue, integerType: IntegerType): string {
  const kind = goKind(value, integerType);
  if (kind === "slice") return "[]interface {}";
  return kind === "map" ? "map[string]interface {}" : kind;
}

/** Floats from this size on have an exponent. Source: Go's strconv, format "g" with the fewest digits. */
const exponentFrom = 1e6;
const exponentBelow = 1e-4;

function goNumber(value: number, integerType: IntegerType): string {
  if (integerType === "int" && Number.isInteger(value)) return BigInt(value).toString();
  const size = Math.abs(value);
  const isPlain = size === 0 || (size >= exponentBelow && size < exponentFrom);
  const text = isPlain ? String(value) : value.toExponential();
  // Go writes at least two digits of an exponent.
  return text.replace(/e([+-])(\d)$/u, "e$10$2");
}

/** A value as Go's `%v` prints it: `map[a:1]`, `[a b]`, `<nil>`. */
export function goValue(value: SettingValue, integerType: IntegerType): string {
  if (value === null) return "<nil>";
  if (typeof value === "number") return goNumber(value, integerType);
  if (typeof value === "string") return value;
  if (typeof value === "boolean" || typeof value === "bigint") return String(value);
  if (isList(value)) return `[${value.map((item) => goValue(item, integerType)).join(" ")}]`;
  const pairs = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return `map[${pairs.map(([key, item]) => `${key}:${goValue(item, integerType)}`).join(" ")}]`;
}

/** Narrows to a list; `Array.isArray` alone does not see read-only lists. */
export function isList(value: SettingValue | undefined): value is readonly SettingValue[] {
  return Array.isArray(value);
}

/** Narrows to an object that is not a list. */
export function isTree(value: SettingValue | undefined): value is { readonly [key: string]: SettingValue } {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
