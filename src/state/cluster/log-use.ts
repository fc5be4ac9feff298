/**
 * Records that the log has commands which an older server could not replay.
 *
 * The log keeps entries from before its last snapshot, so the record is part of snapshots. It names the history ID,
 * and so lapses when an operator restores a snapshot, which empties the log.
 */
import { historyIdKey } from "../../domain/well-known-names.ts";
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";
import { getSystemMetadata, setSystemMetadata } from "./system-metadata.ts";

type LoggedFeature = "coordination" | "namespace";

class AppliedFeatures extends Set<LoggedFeature> {
  clone(): AppliedFeatures {
    return new AppliedFeatures(this);
  }
}

/** The features whose commands this server has applied since it loaded a snapshot. */
export const appliedFeatures = new Cell("applied-features", "cluster", () => new AppliedFeatures());

const keyOf = (feature: LoggedFeature): string => `log-use/${feature}`;

export function recordLogUse({ cluster }: Scope, index: number, feature: LoggedFeature): void {
  if (!appliedFeatures.read(cluster).has(feature)) appliedFeatures.write(cluster).add(feature);
  const [Key, Value] = [keyOf(feature), getSystemMetadata(cluster, historyIdKey)];
  if (Value !== undefined && getSystemMetadata(cluster, Key) !== Value)
    setSystemMetadata(cluster, index, { Key, Value });
}

export function isInLog(scope: Scope, feature: LoggedFeature): boolean {
  if (appliedFeatures.read(scope).has(feature)) return true;
  const historyId = getSystemMetadata(scope, keyOf(feature));
  return historyId !== undefined && historyId === getSystemMetadata(scope, historyIdKey);
}
