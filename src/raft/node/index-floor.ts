/**
 * Raises the log of a leader after a recovery by `peers.json`, so that it repeats no index of the lost servers.
 *
 * The survivors' logs must stay comparable for the election, so the recovery only stores a floor beside each. A leader
 * whose log ends below its floor snapshots its state beyond it, as a restore does, before it accepts proposals. A raised
 * log has passed the floor, so nothing needs to be cleared.
 */
import { raisedIndexMax, recoveryIndexRaise, type IndexRaise } from "../../domain/index-raise.ts";

/** Encodes the command that marks the skipped indexes in the state. */
export type EncodeRaise = (raise: IndexRaise) => Uint8Array;

export interface IndexFloor {
  readonly index: number;
  readonly encodeRaise: EncodeRaise;
}

/** Returns the raise of a recovered log, or `undefined` if it would exceed the highest index. */
export function recoveryRaise(from: number): IndexRaise | undefined {
  const to = from + recoveryIndexRaise;
  return to > raisedIndexMax ? undefined : { from, to };
}
