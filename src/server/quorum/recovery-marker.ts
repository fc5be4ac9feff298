/** The record of the last recovery, kept as system metadata so that it is replicated and survives in snapshots. */
import { DecodeError, unlessThrown } from "../../lib/errors.ts";
import { parseJsonDocument } from "../../wire/schema/json-document.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { RecoveryMarker } from "../../wire/structs/quorum.ts";
import { setSystemMetadata, getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import type { Scope } from "../../state/store/scope.ts";

export const recoveryMarkerKey = "proconsul-recovery";

/** Throws `DecodeError`. */
export function parseRecoveryMarker(text: string): RecoveryMarker {
  const marker = fromJsonValue(RecoveryMarker, parseJsonDocument(text));
  if (marker.Source === "" || marker.Term === 0 || marker.Index <= marker.KeptIndex) {
    throw new DecodeError("the source, term or index of the recovery is missing");
  }
  return marker;
}

export function readRecoveryMarker(scope: Scope): RecoveryMarker | undefined {
  const text = getSystemMetadata(scope, recoveryMarkerKey);
  // A restored archive can hold any value, and must not stop the server.
  return unlessThrown(DecodeError, () => (text === undefined ? undefined : parseRecoveryMarker(text)));
}

export function writeRecoveryMarker(scope: Scope, index: number, marker: RecoveryMarker): void {
  setSystemMetadata(scope, index, { Key: recoveryMarkerKey, Value: JSON.stringify(marker) });
}

/** Reports whether a server was declared lost and still has the log from before the recovery. */
export function predatesRecovery(marker: RecoveryMarker, id: string, lastIndex: number): boolean {
  return (marker.Lost ?? []).includes(id) && lastIndex > 0 && lastIndex < marker.Index;
}
