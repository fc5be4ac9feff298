/** Lamport times, which order the broadcasts of a pool without a shared clock. */
import type { Brand } from "../../../lib/brand.ts";
import { assert } from "../../../lib/assert.ts";

export type LamportTime = Brand<number, "LamportTime">;

/** The highest time that our decoders accept. */
export const lamportMax = Number.MAX_SAFE_INTEGER - 1;

/** Returns the next time. Saturates, so that a peer cannot make this node send messages that others reject. */
export function timeAfter(time: number): LamportTime {
  assert(Number.isSafeInteger(time) && time >= 0, "a Lamport time is a natural number");
  return Math.min(time + 1, lamportMax) as LamportTime;
}
