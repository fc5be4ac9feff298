/** Reads a snapshot from an archive, or from a server's own `state.bin`. */
import { basename } from "node:path";
import {
  parseSnapshotMeta,
  readSnapshotArchive,
  type ArchiveListener,
  type SnapshotSummary,
} from "../../../client/operator/snapshot-archive.ts";
import { decodeTextFile } from "../../../lib/text/text-file.ts";
import { orFail } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import { Progress } from "../../output/progress.ts";

export interface SnapshotListener extends ArchiveListener {
  /** Called after the last chunk of the state. */
  onEnd(): void;
  /** Turns the progress line off, for a listener that prints to the terminal. */
  readonly isQuiet?: boolean;
}

const extracting = (reason: string): string => `Error extracting snapshot data: ${reason}`;

/** Streams the snapshot to `listener`. Rejects with `CommandFailure`. */
export async function readSnapshotFile(
  host: CliHost,
  file: string,
  listener: SnapshotListener,
): Promise<SnapshotSummary> {
  const chunks = await orFail(host.files.stream(file), (reason) => `Error opening snapshot file: ${reason}`);
  using progress = new Progress(host);
  if (listener.isQuiet !== true) progress.begin("Reading the snapshot", "bytes", await host.files.size(file));
  const source = progress.through(chunks);

  let meta: SnapshotSummary;
  if (basename(file).toLowerCase() === "state.bin") {
    meta = await readRawMeta(host, file, listener);
    const feed = async (): Promise<void> => {
      for await (const chunk of source) await listener.onState(chunk);
    };
    await orFail(feed(), extracting);
  } else {
    meta = await orFail(
      readSnapshotArchive(source, listener),
      (reason) => `Error reading snapshot: ${reason}`,
    );
  }

  const finish = async (): Promise<void> => listener.onEnd();
  await orFail(finish(), extracting);
  return meta;
}

/** A raw Raft snapshot is `state.bin` next to `meta.json`, uncompressed and without checksums. */
async function readRawMeta(host: CliHost, file: string, listener: ArchiveListener): Promise<SnapshotSummary> {
  const folder = file.slice(0, -basename(file).length);
  const metaBytes = await orFail(
    host.files.read(`${folder}meta.json`),
    (reason) => `Error reading meta.json from internal snapshot dir: ${reason}`,
  );
  const parse = async (): Promise<SnapshotSummary> => {
    const text = decodeTextFile(metaBytes);
    const meta = parseSnapshotMeta(text);
    listener.onMeta?.(text);
    return meta;
  };
  return orFail(parse(), (reason) => `Error parsing meta.json from internal snapshot dir: ${reason}`);
}
