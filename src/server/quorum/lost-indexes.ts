/** Decides if a restore must raise the index, so that no fencing token is issued twice. */
import { historyIdKey } from "../../domain/well-known-names.ts";
import { commandType } from "../../fsm/command.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Scope } from "../../state/store/scope.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { SystemMetadataEntry } from "../../wire/structs/operator.ts";
import { historyIdOf, originOf } from "../leader/history-id.ts";
import { readRecoveryMarker } from "./recovery-marker.ts";

/**
 * Tests whether the backup's cluster may have issued indexes beyond this log.
 *
 * A rebuilt cluster takes the backup's origin, but also an index beyond 32 bits. It therefore never passes for the
 * original, and raising its index again harms no client.
 */
export function mayHaveLostIndexes(
  { store, lastIndex }: { readonly store: Scope; readonly lastIndex: number },
  backup: { readonly state: Uint8Array; readonly index: number },
): boolean {
  if (lastIndex >= 2 ** 32 || backup.index > lastIndex || readRecoveryMarker(store) !== undefined)
    return true;
  const origin = originOf(historyIdOf(store));
  return origin === "" || origin !== originOf(readHistoryId(backup.state));
}

/** Returns "" if the state has no ID, or is corrupt, which the restore reports. */
function readHistoryId(state: Uint8Array): string {
  const reader = new MsgpackReader(state);
  try {
    for (reader.skip(); !reader.atEnd;) {
      if (reader.byte() !== commandType.systemMetadata) {
        reader.skip();
        continue;
      }
      const { Key, Value } = SystemMetadataEntry.decode(reader);
      if (Key === historyIdKey) return Value;
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return "";
}
