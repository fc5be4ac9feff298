/** Case-insensitive keys, folded as Consul's memdb indexes fold them. */
import { lowerName } from "../../domain/lower-name.ts";
import { keyPart } from "../../lib/text/key-part.ts";

/** Most names have none of these, and one test costs less than the three passes of folding. */
const mayFold = /[\u0000A-Z\u0080-\uffff]/;

/** Folds and escapes a name for use in a compound key; idempotent, and not for display. */
export function foldName(name: string): string {
  return mayFold.test(name) ? keyPart(lowerName(name)) : name;
}

/** Compares like Go's `strings.EqualFold` for names that share a key: `İ` and `i` are distinct. */
export function isSameName(a: string, b: string): boolean {
  return a === b || foldName(a.replaceAll("İ", "\udc00")) === foldName(b.replaceAll("İ", "\udc00"));
}
