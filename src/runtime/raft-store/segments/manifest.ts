/**
 * The file `manifest`, a checkpoint of the log's layout: a CRC-32 and JSON.
 *
 * It lists every segment that the log uses. A start replays the commits after it from the two open segments.
 *
 * It has a copy. The log relies on a new manifest only once both files hold it, or the copy is durably gone. Either
 * file alone therefore leads to every acknowledged commit.
 */
import { join } from "node:path";
import { sameBytes } from "../../../lib/bytes/same-bytes.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { isDamage, type StorageError } from "../../../lib/errors/storage-error.ts";
import { dataFormat, refuseNewerFormat } from "../../data/data-format.ts";
import { withChecksum, withoutChecksum } from "../checksum.ts";
import { damageOf, requireDamage } from "../error.ts";
import type { LogFolder } from "../log-folder.ts";
import type { Extent, LogState } from "./layout.ts";
import { segmentName } from "./segment-files.ts";

export const manifestName = "manifest";
/**
 * No manifest lists segment 0. A release that does not update the copy therefore removes it before its first commit,
 * and cannot leave an outdated one.
 */
export const manifestCopyName = segmentName(0);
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

export interface StoredManifest {
  readonly manifest: Manifest;
  /** The reason why the copy was used. */
  readonly damage?: StorageError;
}

/** Reads the newest intact manifest. Throws `StorageError` "corrupt", or `DataDirError` for a newer format. */
export function readManifest(folder: LogFolder): StoredManifest {
  const first = readManifestFile(folder, manifestName);
  const copy = readManifestFile(folder, manifestCopyName);
  if (isDamage(first)) {
    if (isDamage(copy)) throw first;
    return { manifest: copy, damage: first };
  }
  // The copy is written second, so it is ahead only if the disk has lost a write.
  return !isDamage(copy) && sameBytes(copy.nonce, first.nonce) && copy.state.sequence > first.state.sequence
    ? { manifest: copy, damage: outdated(folder, manifestName) }
    : { manifest: first };
}

/** Throws `StorageError` "corrupt" unless the file is intact, and covers the commit `sequence`. */
export function verifyManifestFile(folder: LogFolder, name: string, sequence: number): void {
  const found = readManifestFile(folder, name);
  if (isDamage(found)) throw found;
  if (found.state.sequence < sequence) throw outdated(folder, name);
}

function outdated(folder: LogFolder, name: string): StorageError {
  return damageOf("it was replaced by an older one", join(folder.path, name));
}

/** Returns the manifest in one file, or that file's damage. */
export function readManifestFile(folder: LogFolder, name: string): Manifest | StorageError {
  const path = join(folder.path, name);
  try {
    const bytes = folder.read(name);
    const text = bytes && withoutChecksum(bytes);
    if (text === undefined) {
      throw new DecodeError(bytes === undefined ? "it is missing" : "its checksum does not match");
    }
    const { format, nonce, state, ...rest } = JSON.parse(fromUtf8.decode(text)) as ManifestJson;
    refuseNewerFormat(format, path);
    const hardState = { ...state.hardState, votedFor: state.hardState.votedFor };
    return { ...rest, state: { ...state, hardState }, nonce: Uint8Array.from(nonce) };
  } catch (error) {
    return requireDamage(error, path);
  }
}

export function listedSegments({ extents, active, next }: Manifest): ReadonlySet<number> {
  return new Set([...extents.map(({ segment }) => segment), active, next]);
}
