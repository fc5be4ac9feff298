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
import { features, type LoggedFeature } from "../../wire/gossip/features.ts";

/** The feature level that a server needs to replay each feature's commands. The names are stored. */
export const replayLevels = Object.fromEntries(
  Object.values(features).flatMap((row) => ("marker" in row ? [[row.marker, row.level]] : [])),
) as Readonly<Record<LoggedFeature, number>>;
const loggedFeatures = Object.keys(replayLevels) as readonly LoggedFeature[];

class AppliedFeatures extends Set<LoggedFeature> {
  /** Index of each feature's last command. A compaction request keeps it. */
  lastIndexes: Partial<Record<LoggedFeature, number>> = {};

  clone(): AppliedFeatures {
    return Object.assign(new AppliedFeatures(this), { lastIndexes: { ...this.lastIndexes } });
  }
}

/** The features whose commands this server has applied since it loaded a snapshot or applied a compaction request. */
export const appliedFeatures = new Cell("applied-features", "cluster", () => new AppliedFeatures());

const keyOf = (feature: LoggedFeature): string => `log-use/${feature}`;
const compacting = "compacting";
/** Holds the index through which all peers have compacted their logs for the features of a level. */
const compactedKeyOf = (level: number): string => `log-use/compacted/${level}`;

export interface MetadataWrite {
  readonly Key: string;
  readonly Value: string;
}

export function recordLogUse({ cluster }: Scope, index: number, feature: LoggedFeature): void {
  appliedFeatures.write(cluster).add(feature).lastIndexes[feature] = index;
  const [Key, Value] = [keyOf(feature), getSystemMetadata(cluster, historyIdKey)];
  if (Value !== undefined && getSystemMetadata(cluster, Key) !== Value) {
    setSystemMetadata(cluster, index, { Key, Value });
  }
}

/** Returns the features whose commands may be in the log of a peer. */
export function featuresInLog(scope: Scope): readonly LoggedFeature[] {
  return loggedFeatures.filter((feature) => {
    if (appliedFeatures.read(scope).has(feature)) return true;
    const marker = systemMetadata.get(scope, keyOf(feature));
    if (marker === undefined) return false;
    if (marker.Value === compacting) {
      return (
        marker.ModifyIndex > Number(getSystemMetadata(scope, compactedKeyOf(replayLevels[feature])) ?? 0)
      );
    }
    return marker.Value === getSystemMetadata(scope, historyIdKey);
  });
}

/** Returns the index of the last command that this server has applied and that needs at least `level`, or 0. */
export function lastUseIndex(scope: Scope, level: number): number {
  const { lastIndexes } = appliedFeatures.read(scope);
  return Math.max(...loggedFeatures.map((one) => (replayLevels[one] >= level ? (lastIndexes[one] ?? 0) : 0)));
}

export function compactionRequest(feature: LoggedFeature): MetadataWrite {
  return { Key: keyOf(feature), Value: compacting };
}

export function compactionResult(level: number, throughIndex: number): MetadataWrite {
  return { Key: compactedKeyOf(level), Value: String(throughIndex) };
}

/** Makes the feature's next command check the servers' versions again. Ignores other system metadata. */
export function applyCompactionRequest(scope: Scope, { Key, Value }: MetadataWrite): void {
  const feature = loggedFeatures.find((one) => keyOf(one) === Key);
  if (feature !== undefined && Value === compacting) appliedFeatures.write(scope).delete(feature);
}

/** Returns the index through which every server must discard its log, or 0. */
export function requestedCompactionIndex(scope: Scope, features = loggedFeatures): number {
  const markers = features.map((feature) => systemMetadata.get(scope, keyOf(feature)));
  return Math.max(...markers.map((marker) => (marker?.Value === compacting ? marker.ModifyIndex : 0)));
}
