/** Restores and recoveries raise the index, so that fencing tokens keep rising. Source: etcd's `--bump-revision`. */
import type { Log } from "../lib/log.ts";

export const defaultIndexRaise = 100_000_000;
/** A recovery's raises exceed what lost servers may have written unseen, so that no index is used twice. */
export const recoveryIndexRaise = 10_000_000;
export const recoveryTermRaise = 1_000;
/** Highest index to which a restore raises. Leaves room below 10^13, the limit of sequence keys. */
export const raisedIndexMax = 9_900_000_000_000;

export interface IndexRaise {
  /** The higher of the cluster's and the snapshot's index. */
  readonly from: number;
  /** The log continues after this index. */
  readonly to: number;
}

export interface RestoreOptions {
  /** Raises the index even if the cluster restores its own snapshot, or one from Consul. */
  readonly raisesIndex?: boolean;
  /** Raises the index by this amount, whatever the snapshot and `raisesIndex`. 0 never raises it. */
  readonly raiseIndexBy?: number | undefined;
}

/** Encodes the command that marks the skipped indexes in the state. */
export type EncodeRaise = (raise: IndexRaise) => Uint8Array;

/** Lets a leader raise the index before it accepts proposals. */
export interface LeaderRaise {
  /**
   * Stored by each of several survivors, whose logs must stay comparable for the election, and by a salvage. A leader
   * whose log ends below its floor raises it. A raised log has passed the floor, so nothing needs to be cleared.
   */
  readonly floor: number | undefined;
  readonly encode: EncodeRaise;
}

/** Returns the raise of a recovered log beyond `lostIndex`, or `undefined` if it would exceed the highest index. */
export function recoveryRaise(from: number, lostIndex = 0): IndexRaise | undefined {
  const to = Math.max(from, lostIndex) + recoveryIndexRaise;
  return to > raisedIndexMax ? undefined : { from, to };
}

/**
 * Returns the floor of a log that is cut back from `lostIndex` to `retainedIndex`, if the lost part has a raise of its
 * own. An ordinary raise exceeds any shorter loss. An intact leader's log has that raise, and so has passed the floor.
 */
export function salvageFloor(retainedIndex: number, lostIndex = 0): number | undefined {
  return lostIndex - retainedIndex < recoveryIndexRaise ? undefined : lostIndex;
}

/** Returns a warning if the raise crosses 2^31. */
export function overflowWarning({ from, to }: IndexRaise): string | undefined {
  return from < 2 ** 31 && to + 1 >= 2 ** 31
    ? "indexes now exceed 2^31 - 1, so clients that read them as 32-bit integers will fail"
    : undefined;
}

export function logRaise(log: Log, raise: IndexRaise): void {
  log.info("raised the index, so that fencing tokens keep rising", { ...raise });
  const overflow = overflowWarning(raise);
  if (overflow !== undefined) log.warn(overflow);
}
