/** The indexes that the last raising restore skipped. Clients may hold them from a cluster whose writes are lost. */
import { skippedIndexesKey } from "../../domain/well-known-names.ts";
import type { Scope } from "../store/scope.ts";
import { getSystemMetadata } from "./system-metadata.ts";

export interface SkippedIndexes {
  /** The snapshot's index. */
  readonly after: number;
  readonly through: number;
  /** History ID of the cluster before the restore. Distinguishes two clusters that restore the same snapshot. */
  readonly restoredBy: string;
}

/** Returns the value of the system metadata entry. */
export function formatSkippedIndexes({ after, through, restoredBy }: SkippedIndexes): string {
  return `${after},${through},${restoredBy}`;
}

export function isSkippedIndex(scope: Scope, index: number): boolean {
  const range = getSystemMetadata(scope, skippedIndexesKey)?.split(",");
  return range !== undefined && index > Number(range[0]) && index <= Number(range[1]);
}
