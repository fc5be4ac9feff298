/** Warns of the limits of a restore while there is time, since nothing else enforces them before a recovery. */
import { liveShareMax } from "../../lib/scheduling/memory-guard.ts";
import { archiveBytesMax } from "../../ports/snapshots.ts";
import { unpackedBytesMax } from "../../wire/snapshot/archive.ts";
import type { QuorumFinding, ServerReport } from "../../wire/structs/quorum.ts";
import { finding } from "../quorum/finding.ts";

/** Data that does not compress meets both limits. */
const snapshotBytesMax = Math.min(archiveBytesMax, unpackedBytesMax);
const warningShare = 0.8;
/** Small keys take about this many times their encoded size in memory. */
const decodedFactor = 3;

export function restoreFindings({
  Name,
  Report,
}: {
  readonly Name: string;
  readonly Report: ServerReport;
}): readonly QuorumFinding[] {
  const { SnapshotBytes, NewLogBytes, MemoryBytes, MemoryLimitBytes } = Report;
  const mib = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;
  const findings: QuorumFinding[] = [];

  if (SnapshotBytes > warningShare * snapshotBytesMax) {
    findings.push(
      finding("warning", "snapshot-size", {
        fact: `The last snapshot of ${Name} has ${mib(SnapshotBytes)}, and a restore accepts at most ${mib(snapshotBytesMax)}.`,
        remedy: "Delete data, or move it to another cluster, and save a new backup.",
      }),
    );
  }

  const neededBytes = MemoryBytes + Math.min(MemoryBytes, decodedFactor * (SnapshotBytes + NewLogBytes));
  if (neededBytes > liveShareMax * MemoryLimitBytes) {
    findings.push(
      finding("warning", "restore-memory", {
        fact:
          `${Name} uses ${mib(MemoryBytes)} of its ${mib(MemoryLimitBytes)} of memory. ` +
          "A restore, or a snapshot from the leader, holds the data twice, and may not fit.",
        remedy: `Give the servers over ${mib(neededBytes / liveShareMax)}, or delete data. Until then, a backup may restore only into empty servers.`,
      }),
    );
  }

  return findings;
}
