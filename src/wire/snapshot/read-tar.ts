/**
 * Streaming tar reader: 512-byte headers, each followed by the file's bytes, padded to 512.
 *
 * Holds only the current header and chunk. Supports what snapshot archives use: regular files, and extended headers
 * that carry a size. Source: POSIX.1-2001, `pax` interchange format.
 */
import { DecodeError } from "../../lib/errors.ts";
import { drainTarPadding } from "./appended-archives.ts";
import { Chunks } from "./chunks.ts";

const blockBytes = 512;
const extendedBytesMax = 64 * 1024;
const decoder = new TextDecoder();

/** A file in a tar stream. Consume its bytes before requesting the next file. */
export interface TarEntry {
  readonly name: string;
  readonly size: number;
  /** The file's bytes; views into the source's chunks. */
  readonly bytes: AsyncIterable<Uint8Array>;
}

interface Header {
  readonly name: string;
  readonly size: number;
  readonly type: string;
}

function fieldText(block: Uint8Array, start: number, length: number): string {
  const field = block.subarray(start, start + length);
  const end = field.indexOf(0);
  return decoder.decode(end < 0 ? field : field.subarray(0, end));
}

function octal(block: Uint8Array, start: number, length: number): number {
  const text = fieldText(block, start, length).trim();
  if (!/^[0-7]*$/u.test(text)) throw new DecodeError("archive/tar: invalid tar header");
  return text === "" ? 0 : Number.parseInt(text, 8);
}

/** The size field: octal, or base 256 if its first bit is set. */
function sizeField(block: Uint8Array): number {
  const first = block[124] ?? 0;
  if ((first & 0x80) === 0) return octal(block, 124, 12);
  let size = first & 0x7f;
  for (let at = 125; at < 136; at += 1) size = size * 256 + (block[at] ?? 0);
  if (!Number.isSafeInteger(size)) throw new DecodeError("archive/tar: invalid tar header");
  return size;
}

function parseHeader(block: Uint8Array): Header | undefined {
  if (block.every((byte) => byte === 0)) return undefined;
  let sum = 0;
  // The checksum is computed with its own field read as blanks.
  for (let at = 0; at < blockBytes; at += 1) sum += at >= 148 && at < 156 ? 32 : (block[at] ?? 0);
  if (octal(block, 148, 8) !== sum) throw new DecodeError("archive/tar: invalid tar header");
  return {
    name: fieldText(block, 0, 100),
    size: sizeField(block),
    type: String.fromCharCode(block[156] ?? 0),
  };
}

/** Returns the size that an extended header sets for the next file. */
function extendedSize(records: string): number | undefined {
  const match = /(?:^|\n)\d+ size=(\d+)\n/u.exec(records);
  return match?.[1] === undefined ? undefined : Number(match[1]);
}

/** Yields the files in order. Throws `DecodeError`, and propagates source errors. */
export async function* readTar(source: AsyncIterable<Uint8Array>): AsyncGenerator<TarEntry> {
  const chunks = new Chunks(source);
  let statedSize: number | undefined;
  for (;;) {
    const block = await chunks.exactly(blockBytes);
    const header = block === undefined ? undefined : parseHeader(block);
    // The source verifies its trailer only when it is read to the end.
    if (header === undefined) return drainTarPadding(chunks);

    const size = statedSize ?? header.size;
    const fill = (blockBytes - (size % blockBytes)) % blockBytes;
    if (header.type === "x" || header.type === "g") {
      if (size > extendedBytesMax) throw new DecodeError("archive/tar: invalid tar header");
      const records = await chunks.exactly(size);
      if (header.type === "x") statedSize = extendedSize(decoder.decode(records));
    } else {
      statedSize = undefined;
      yield { name: header.name, size, bytes: chunks.take(size) };
    }
    await chunks.skip(fill);
  }
}
