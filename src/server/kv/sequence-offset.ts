import { sequenceMarks } from "../../state/kv/sequence-marks.ts";
import type { Tenant } from "../context.ts";
import { features } from "../../wire/gossip/features.ts";

/**
 * Returns the amount to add to the log index, so that a prefix's next key follows its imported ones. Returns 0 while a
 * server would ignore it: the key then follows only those that still exist.
 */
export function sequenceOffset({ server: { consensus }, caller: { scope } }: Tenant, prefix: string): number {
  const mark = sequenceMarks.get(scope, prefix);
  if (mark === undefined || mark.KeyIndex <= consensus.status().appliedIndex) return 0;
  return consensus.gate.has(features.sequenceOffsets) ? mark.KeyIndex - mark.Index : 0;
}
