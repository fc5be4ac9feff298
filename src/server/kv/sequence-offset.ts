import { importedQueueFeature } from "../../fsm/features.ts";
import { sequenceMarks } from "../../state/kv/sequence-marks.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { Tenant } from "../context.ts";

/**
 * Returns the amount to add to the log index, so that a prefix's next key follows its imported ones. Returns 0 while a
 * server would ignore it: the key then follows only those that still exist.
 */
export function sequenceOffset({ server: { consensus }, caller: { scope } }: Tenant, prefix: string): number {
  const mark = sequenceMarks.get(scope, prefix);
  if (mark === undefined || mark.KeyIndex <= consensus.status().appliedIndex) return 0;
  try {
    consensus.admit?.(importedQueueFeature);
  } catch (error) {
    if (error instanceof RpcError) return 0;
    throw error;
  }
  return mark.KeyIndex - mark.Index;
}
