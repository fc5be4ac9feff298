/**
 * Records that the log has commands which an older server could not replay.
 *
 * The log keeps entries from before its last snapshot, so each feature's marker is part of snapshots:
 *
 *     used ──the leader requests a compaction──▶ compacting ──all peers have compacted──▶ cleared
 *       ▲────────────────another command─────────────┴──────────────────────────────────────┘
 *
 * A used marker names the history ID, and so lapses when an operator restores a snapshot, which empties the log. The
 * last step writes another key, so it cannot overwrite the marker of a concurrent command.
 */
import { historyIdKey } from "../../domain/well-known-names.ts";
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";
import { getSystemMetadata, setSystemMetadata, systemMetadata } from "./system-metadata.ts";

const loggedFeatures = ["namespace", "coordination"] as const;
type LoggedFeature = (typeof loggedFeatures)[number];

class AppliedFeatures extends Set<LoggedFeature> {
  /** Index of the last command of any feature. */
  lastIndex = 0;

  clone(): AppliedFeatures {
    return Object.assign(new AppliedFeatures(this), { lastIndex: this.lastIndex });
  }
}

/** The features whose commands this server has applied since it loaded a snapshot or applied a compaction request. */
export const appliedFeatures = new Cell("applied-features", "cluster", () => new AppliedFeatures());

const keyOf = (feature: LoggedFeature): string => `log-use/${feature}`;
const compacting = "compacting";
/** Holds the index through which all peers have compacted their logs. */
const compactedKey = "log-use/compacted";

export interface MetadataWrite {
  readonly Key: string;
  readonly Value: string;
}

export function recordLogUse({ cluster }: Scope, index: number, feature: LoggedFeature): void {
  appliedFeatures.write(cluster).add(feature).lastIndex = index;
  const [Key, Value] = [keyOf(feature), getSystemMetadata(cluster, historyIdKey)];
  if (Value !== undefined && getSystemMetadata(cluster, Key) !== Value)
    setSystemMetadata(cluster, index, { Key, Value });
}

/** Returns the features whose commands may be in the log of a peer. */
export function featuresInLog(scope: Scope): readonly LoggedFeature[] {
  return loggedFeatures.filter((feature) => {
    if (appliedFeatures.read(scope).has(feature)) return true;
    const marker = systemMetadata.get(scope, keyOf(feature));
    if (marker === undefined) return false;
    if (marker.Value === compacting)
      return marker.ModifyIndex > Number(getSystemMetadata(scope, compactedKey) ?? 0);
    return marker.Value === getSystemMetadata(scope, historyIdKey);
  });
}

export function compactionRequest(feature: LoggedFeature): MetadataWrite {
  return { Key: keyOf(feature), Value: compacting };
}

export function compactionResult(throughIndex: number): MetadataWrite {
  return { Key: compactedKey, Value: String(throughIndex) };
}

/** Makes the feature's next command check the servers' versions again. Ignores other system metadata. */
export function applyCompactionRequest(scope: Scope, { Key, Value }: MetadataWrite): void {
  const feature = loggedFeatures.find((one) => keyOf(one) === Key);
  if (feature !== undefined && Value === compacting) appliedFeatures.write(scope).delete(feature);
}

/** Returns the index through which every server must discard its log, or 0. */
export function requestedCompactionIndex(scope: Scope): number {
  const markers = loggedFeatures.map((feature) => systemMetadata.get(scope, keyOf(feature)));
  return Math.max(...markers.map((marker) => (marker?.Value === compacting ? marker.ModifyIndex : 0)));
}
