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

/** 2024-01-01T00:00:00Z. */
const indexEpochMs = 1_704_067_200_000;
const indexesPerMs = 10;
/** Leaves room below 10^13, the limit of sequence keys, even if the clock is far ahead. */
const clockIndexMax = 9e12;

/**
 * Returns the index after which a log continues once its end is lost, so that no fencing token is issued twice.
 *
 * A fixed leap would give two restores of one backup the same indexes, so the index follows the wall clock. It is ahead
 * of every cluster that has averaged under 10,000 writes per second since its last restore.
 */
export function indexAfterLoss(knownIndex: number, wallMs: number): LogIndex {
  const clockIndex = Math.min(clockIndexMax, Math.floor(wallMs - indexEpochMs) * indexesPerMs);
  return logIndex(Math.max(knownIndex, clockIndex));
}
