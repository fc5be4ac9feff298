/** Writes a tar archive as one buffer. */
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { tarPieces, type TarFile } from "../tar.ts";

export function writeTar(files: readonly TarFile[], modifiedSeconds: number): Uint8Array {
  return joinBytes(tarPieces(files, modifiedSeconds));
}
