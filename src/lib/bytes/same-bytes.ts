import type { SlicedWork } from "../async/sliced-work.ts";

/** Up to this length, a loop costs less than a call of the runtime. Browsers have only the loop. */
const loopBytesMax = 32;

/** Compares bytes. As in Go, nil equals empty. */
export function sameBytes(a: Uint8Array | null, b: Uint8Array | null): boolean {
  const length = a?.length ?? 0;
  if (length !== (b?.length ?? 0)) return false;
  if (a === null || b === null || a === b) return true;
  if (length > loopBytesMax && typeof Buffer !== "undefined") return Buffer.compare(a, b) === 0;
  for (let i = 0; i < length; i += 1) if (a[i] !== b[i]) return false;
  return true;
}

/** Bytes compared per step: at most 0.1 ms. */
const stepBytes = 65_536;

/** Like `sameBytes`, for many megabytes. */
export function* sameBytesSliced(a: Uint8Array, b: Uint8Array): SlicedWork<boolean> {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at += stepBytes) {
    if (!sameBytes(a.subarray(at, at + stepBytes), b.subarray(at, at + stepBytes))) return false;
    yield;
  }
  return true;
}
