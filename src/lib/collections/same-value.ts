/** Compares immutable data by content. Shared parts cost one comparison, so two joins of the same rows are cheap. */
import { sameBytes } from "../bytes/same-bytes.ts";

/** Compares primitives, byte arrays, arrays and plain objects. `null` differs from empty. Symbol keys are ignored. */
export function isSameValue(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false;
    for (let at = 0; at < a.length; at += 1) if (!isSameValue(a[at], b[at])) return false;
    return true;
  }
  if (a instanceof Uint8Array) return b instanceof Uint8Array && sameBytes(a, b);
  if (Array.isArray(b) || b instanceof Uint8Array) return false;
  const [left, right] = [a as Readonly<Record<string, unknown>>, b as Readonly<Record<string, unknown>>];
  let unmatchedCount = 0;
  for (const name in left) {
    if (!Object.hasOwn(right, name) || !isSameValue(left[name], right[name])) return false;
    unmatchedCount += 1;
  }
  for (const _ in right) unmatchedCount -= 1;
  return unmatchedCount === 0;
}
