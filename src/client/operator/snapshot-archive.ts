/** Reads local snapshot archives. The format is defined in `wire/snapshot`. */
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { parseMeta, readArchive, SnapshotMeta, type ArchiveListener } from "../../wire/snapshot/archive.ts";
import { archiveTools } from "./archive-tools.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";

export type { ArchiveListener };

/** User-facing fields of `meta.json`. `Size` is the state's size in bytes. */
export type SnapshotSummary = Pick<SnapshotMeta, "ID" | "Size" | "Index" | "Term" | "Version">;

/** Reads and checks a whole archive, as `readArchive` does. */
export async function readSnapshotArchive(
  archive: ByteSource,
  listener: ArchiveListener,
): Promise<SnapshotSummary> {
  return summaryOf(await readArchive(archiveTools, archive, listener));
}

/** The uncompressed state of a snapshot, and the last Raft index that it includes. */
export interface SnapshotState {
  readonly index: number;
  readonly state: Uint8Array;
}

/** Reads and checks a whole archive into memory. */
export async function readSnapshotState(archive: ByteSource): Promise<SnapshotState> {
  const chunks: Uint8Array[] = [];
  const { Index } = await readSnapshotArchive(archive, { onState: (chunk) => void chunks.push(chunk) });
  return { index: Index, state: joinBytes(chunks) };
}

/** As `readSnapshotState`, for an archive in memory. */
export function readSnapshotBytes(archive: Uint8Array): Promise<SnapshotState> {
  return readSnapshotState([archive]);
}

/** Parses the `meta.json` beside a server's own snapshot. Throws `DecodeError`. */
export function parseSnapshotMeta(text: string): SnapshotSummary {
  return summaryOf(parseMeta(text));
}

/** Renders the text of `meta.json` on one line. Throws `DecodeError`. */
export function snapshotMetaJson(text: string): string {
  return SnapshotMeta.json(parseMeta(text));
}

function summaryOf({ ID, Size, Index, Term, Version }: SnapshotMeta): SnapshotSummary {
  return { ID, Size, Index, Term, Version };
}
