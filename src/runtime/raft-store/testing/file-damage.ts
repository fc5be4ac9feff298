/** Damages files as disks and file systems do. For tests and the torture run. */
import { closeSync, openSync, readFileSync, rmSync, truncateSync, writeSync } from "node:fs";
import { unreachable } from "../../../lib/assert.ts";
import type { Rng } from "../../../lib/rng.ts";

export const damageKinds = [
  "flipped byte",
  "zeroed block",
  "misplaced block",
  "truncated file",
  "missing file",
] as const;
export type DamageKind = (typeof damageKinds)[number];

const blockBytes = 4_096;
/** Headers are a small part of a block, and where damage does the most harm. */
const headerBytes = 64;
const zeroBlock = Buffer.alloc(blockBytes);

const isZero = (block: Uint8Array): boolean => zeroBlock.subarray(0, block.length).equals(block);

/** Damages a file in place, mostly where it has data. Returns a description. */
export function damageFile(path: string, kind: DamageKind, rng: Rng): string {
  const bytes = readFileSync(path);
  const blockAt = (at: number): Uint8Array => bytes.subarray(at, at + blockBytes);
  const starts = Array.from(
    { length: Math.ceil(bytes.length / blockBytes) },
    (_, block) => block * blockBytes,
  );
  const used = starts.filter((at) => !isZero(blockAt(at)));

  const pick = (): number => used[rng.below(used.length)] ?? 0;
  const start = pick();
  const { length } = blockAt(start);
  const at = start + rng.below(rng.chance(1, 2) ? Math.min(headerBytes, length) : length);

  switch (kind) {
    case "flipped byte":
      overwrite(path, at, Uint8Array.of((bytes[at] ?? 0) ^ (1 << rng.below(8))));
      return `${kind} at ${at}`;
    case "zeroed block":
      overwrite(path, start, new Uint8Array(length));
      return `${kind} at ${start}`;
    case "misplaced block":
      overwrite(path, start, blockAt(pick()).subarray(0, length));
      return `${kind} at ${start}`;
    case "truncated file": {
      const size = rng.chance(1, 2) ? start : at;
      truncateSync(path, size);
      return `${kind} at ${size}`;
    }
    case "missing file":
      rmSync(path);
      return kind;
    default:
      return unreachable(kind);
  }
}

function overwrite(path: string, at: number, bytes: Uint8Array): void {
  const fd = openSync(path, "r+");
  try {
    writeSync(fd, bytes, 0, bytes.length, at);
  } finally {
    closeSync(fd);
  }
}
