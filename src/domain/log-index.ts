/** Branded types for Raft log indexes and terms. */
import { assert } from "../lib/assert.ts";
import type { Brand } from "../lib/brand.ts";

/** Position in the replicated log. 1 is the first entry; 0 means "before the log". */
export type LogIndex = Brand<number, "LogIndex">;

/** A Raft term, which only increases. 0 means "before the first election". */
export type Term = Brand<number, "Term">;

/** Marks a number as a log index. Asserts that it is a non-negative safe integer. */
export function logIndex(value: number): LogIndex {
  assert(Number.isSafeInteger(value) && value >= 0, "a log index must be an integer of at most 53 bits");
  return value as LogIndex;
}

/** Marks a number as a term. Asserts that it is a non-negative safe integer. */
export function term(value: number): Term {
  assert(Number.isSafeInteger(value) && value >= 0, "a term must be an integer of at most 53 bits");
  return value as Term;
}
