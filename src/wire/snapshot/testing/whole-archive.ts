/** Packs and unpacks archives in memory. */
import { collectBytes } from "../../../lib/bytes/byte-stream.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { sizedChunks } from "../../../lib/bytes/sized-chunks.ts";
import {
  packArchive,
  readArchive,
  type ArchiveHeader,
  type ArchiveTools,
  type SnapshotMeta,
} from "../archive.ts";

export function writeArchive(
  tools: ArchiveTools,
  state: Uint8Array,
  header: ArchiveHeader,
): Promise<Uint8Array> {
  return collectBytes(packArchive(tools, sizedChunks([state]), header));
}

export async function readFullArchive(
  tools: ArchiveTools,
  archive: Uint8Array,
): Promise<{ readonly meta: SnapshotMeta; readonly state: Uint8Array }> {
  const pieces: Uint8Array[] = [];
  const meta = await readArchive(tools, [archive], { onState: (chunk) => void pieces.push(chunk) });
  return { meta, state: new Uint8Array(joinBytes(pieces)) };
}
