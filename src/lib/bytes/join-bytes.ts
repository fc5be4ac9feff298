import type { SlicedWork } from "../async/sliced-work.ts";

/** Concatenates buffers. A single buffer is returned without copying. */
export function joinBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const only = pieces[0];
  if (pieces.length === 1 && only !== undefined) return only;
  const joined = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let at = 0;
  for (const piece of pieces) {
    joined.set(piece, at);
    at += piece.length;
  }
  return joined;
}

/** Bytes copied per step: about 0.2 ms into fresh memory. */
const stepBytes = 262_144;

/** Like `joinBytes`, for many megabytes. */
export function* joinBytesSliced(pieces: readonly Uint8Array[]): SlicedWork<Uint8Array> {
  const size = pieces.reduce((sum, piece) => sum + piece.length, 0);
  if (pieces.length === 1 || size <= stepBytes) return joinBytes(pieces);
  const joined = new Uint8Array(size);
  let at = 0;
  for (const piece of pieces) {
    for (let from = 0; from < piece.length; from += stepBytes) {
      joined.set(piece.subarray(from, from + stepBytes), at + from);
      yield;
    }
    at += piece.length;
  }
  return joined;
}
