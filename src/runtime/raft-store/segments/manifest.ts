/**
 * The file `manifest`, a checkpoint of the log's layout: a CRC-32 and JSON.
 *
 * It lists every segment that the log uses. A start replays the commits after it from the two open segments.
 */
import { join } from "node:path";
import { DecodeError } from "../../../lib/errors.ts";
import { dataFormat, refuseNewerFormat } from "../../data/data-format.ts";
import { withChecksum, withoutChecksum } from "../checksum.ts";
import { toDamage } from "../error.ts";
import type { LogFolder } from "../log-folder.ts";
import type { Extent, LogState } from "./layout.ts";

export const manifestName = "manifest";
export const stagedManifestName = "manifest.new";

const utf8 = new TextEncoder();
const fromUtf8 = new TextDecoder();

export interface Manifest {
  /** Identifies this store's records. */
  readonly nonce: Uint8Array;
  readonly state: LogState;
  readonly extents: readonly Extent[];
  /** The segment that gets the next commit, at `offset`. */
  readonly active: number;
  readonly offset: number;
  /** The segment that follows it. */
  readonly next: number;
}

interface ManifestJson extends Omit<Manifest, "nonce"> {
  readonly format: number;
  readonly nonce: readonly number[];
}

export function encodeManifest(manifest: Manifest): Uint8Array {
  const json: ManifestJson = { format: dataFormat, ...manifest, nonce: [...manifest.nonce] };
  return withChecksum(utf8.encode(JSON.stringify(json)));
}

/** Throws `StorageError` "corrupt", or `DataDirError` for a newer format. */
export function readManifest(folder: LogFolder): Manifest {
  const path = join(folder.path, manifestName);
  try {
    const bytes = folder.read(manifestName);
    const text = bytes && withoutChecksum(bytes);
    if (text === undefined)
      throw new DecodeError(bytes === undefined ? "it is missing" : "its checksum does not match");
    const { format, nonce, state, ...rest } = JSON.parse(fromUtf8.decode(text)) as ManifestJson;
    refuseNewerFormat(format, path);
    const hardState = { ...state.hardState, votedFor: state.hardState.votedFor };
    return { ...rest, state: { ...state, hardState }, nonce: Uint8Array.from(nonce) };
  } catch (error) {
    throw toDamage(error, path);
  }
}

export function listedSegments({ extents, active, next }: Manifest): ReadonlySet<number> {
  return new Set([...extents.map(({ segment }) => segment), active, next]);
}
