/**
 * Minimal tar writer for snapshot archives: regular files, in memory.
 *
 *     header  512 bytes: name 100, mode 8, uid 8, gid 8, size 12, mtime 12, checksum 8, type 1, link 100,
 *             magic "ustar\0" 6, version "00" 2, owner 32, group 32, device 16, prefix 155
 *     body    size bytes, padded with zeros to 512; two blocks of zeros end the archive
 *
 * Source: POSIX.1-1988, ustar; sizes above 8 GiB in base 256 as GNU writes them.
 */

const blockBytes = 512;
const ownerMode = 0o600;
const sizeAt = 124;
const checksumAt = 148;
const typeAt = 156;
const utf8 = new TextEncoder();

export interface TarFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** Writes regular files with mode 0600. `modifiedSeconds` is their Unix mtime. Pieces avoid copying large files. */
export function tarPieces(files: readonly TarFile[], modifiedSeconds: number): readonly Uint8Array[] {
  const pieces = files.flatMap(({ name, bytes }) => {
    const [before, after] = tarFrame(name, bytes.length, modifiedSeconds);
    return [before, bytes, after];
  });
  return [...pieces, new Uint8Array(2 * blockBytes)];
}

/** Returns the header and the padding of one file. */
export function tarFrame(
  name: string,
  size: number,
  modifiedSeconds: number,
): readonly [Uint8Array, Uint8Array] {
  return [header(name, size, modifiedSeconds), new Uint8Array(padded(size) - size)];
}

function padded(size: number): number {
  return Math.ceil(size / blockBytes) * blockBytes;
}

function header(name: string, size: number, modifiedSeconds: number): Uint8Array {
  const block = new Uint8Array(blockBytes);
  block.set(utf8.encode(name), 0);
  writeOctal(block, { at: 100, width: 8 }, ownerMode);
  writeOctal(block, { at: 108, width: 8 }, 0);
  writeOctal(block, { at: 116, width: 8 }, 0);
  if (size < 8 ** 11) writeOctal(block, { at: sizeAt, width: 12 }, size);
  else {
    new DataView(block.buffer).setBigUint64(sizeAt + 4, BigInt(size));
    block[sizeAt] = 0x80;
  }
  writeOctal(block, { at: 136, width: 12 }, modifiedSeconds);
  block[typeAt] = 0x30;
  block.set(utf8.encode("ustar\u000000"), 257);
  writeOctal(block, { at: checksumAt, width: 7 }, checksum(block));
  block[checksumAt + 7] = 0x20;
  return block;
}

/** The sum of all bytes, with the checksum's own field as blanks. */
function checksum(block: Uint8Array): number {
  let sum = 8 * 0x20;
  for (let i = 0; i < blockBytes; i += 1) if (i < checksumAt || i >= checksumAt + 8) sum += block[i] ?? 0;
  return sum;
}

function writeOctal(
  block: Uint8Array,
  { at, width }: { readonly at: number; readonly width: number },
  value: number,
): void {
  block.set(utf8.encode(value.toString(8).padStart(width - 1, "0")), at);
}
