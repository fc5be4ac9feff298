import { encodeCounter, isInt64, parseCounter } from "../../domain/counter-value.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { kvSetCounter } from "./kv.ts";
import { kvs } from "./tables.ts";

/** Adds the given value to the stored one. Flags and expiry stay unless they are given. */
export function kvAdd(scope: Scope, index: number, given: DirEntry): DirEntry | Refusal {
  const refuse = (reason: string): Refusal =>
    new Refusal(`failed to add to key ${quoteGoBytes(given.Key)}, ${reason}`);
  const stored = kvs.get(scope, given.Key) ?? { ...given, Value: null };
  const [current, delta] = [parseCounter(stored.Value), parseCounter(given.Value)];
  if (current === undefined) return refuse("its value is not a 64-bit integer");
  if (delta === undefined || !isInt64(current + delta)) return refuse("the sum is not a 64-bit integer");
  return kvSetCounter(scope, index, {
    ...stored,
    Value: encodeCounter(current + delta),
    Flags: given.Flags === 0n ? stored.Flags : given.Flags,
    ExpiresAt: given.ExpiresAt === 0 ? stored.ExpiresAt : given.ExpiresAt,
  });
}
