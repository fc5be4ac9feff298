/** Case-insensitive keys, folded as Consul's memdb indexes fold them. */
import { lowerName } from "../../domain/lower-name.ts";

/** Most names have none of these, and one test costs less than the three passes of folding. */
const mayFold = /[\u0000A-Z\u0080-\uffff]/;

/**
 * Folds a name for use in a compound key; idempotent, and not for display. NUL separates key parts, so it is replaced
 * by U+0001, which keeps it ahead of printable characters, and a lone surrogate, which decoded strings never contain.
 */
export function foldName(name: string): string {
  return mayFold.test(name) ? lowerName(name).replaceAll("\u0000", "\u0001\ud800") : name;
}

/** Compares like Go's `strings.EqualFold` for names that share a key: `İ` and `i` are distinct. */
export function isSameName(a: string, b: string): boolean {
  return a === b || foldName(a.replaceAll("İ", "\udc00")) === foldName(b.replaceAll("İ", "\udc00"));
}
