/** Writes tar archives in the POSIX ustar format. */
import { padding, type Entry } from "./entry.ts";

const blockBytes = 512;
const nameBytesMax = 100;
const prefixBytesMax = 155;

/** Returns the entries in the given order, all with the Unix time `timeS`. Throws if a path is too long. */
export function encodeTar(entries: readonly Entry[], timeS: number): Buffer<ArrayBuffer> {
  const blocks = entries.flatMap((entry) => {
    const { data = new Uint8Array() } = entry;
    return [encodeHeader(entry, timeS), data, padding(data.length, blockBytes)];
  });
  return Buffer.concat([...blocks, new Uint8Array(2 * blockBytes)]);
}

function encodeHeader({ path, mode, data }: Entry, timeS: number): Buffer {
  const { prefix, name } = splitPath(Buffer.from(data === undefined ? `${path}/` : path));
  const header = Buffer.alloc(blockBytes);
  header.set(name, 0);
  header.write(octal(mode, 8), 100);
  // User and group IDs.
  header.write(octal(0, 8).repeat(2), 108);
  header.write(octal(data?.length ?? 0, 12), 124);
  header.write(octal(timeS, 12), 136);
  // Counts as blanks in the checksum.
  header.fill(" ", 148, 156);
  header.write(data === undefined ? "5" : "0", 156);
  header.write("ustar\u000000", 257);
  header.write("root", 265);
  header.write("root", 297);
  // Device numbers.
  header.write(octal(0, 8).repeat(2), 329);
  header.set(prefix, 345);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  header.write(octal(checksum, 7), 148);
  return header;
}

/** Splits a long path at a slash into the header's two fields. */
function splitPath(path: Buffer): { readonly prefix: Uint8Array; readonly name: Uint8Array } {
  if (path.length <= nameBytesMax) return { prefix: new Uint8Array(), name: path };
  const slash = path.indexOf("/", path.length - nameBytesMax - 1);
  if (slash <= 0 || slash > prefixBytesMax || slash === path.length - 1)
    throw new Error(`the path ${path.toString()} is too long for a tar archive`);
  return { prefix: path.subarray(0, slash), name: path.subarray(slash + 1) };
}

function octal(value: number, fieldBytes: number): string {
  return `${value.toString(8).padStart(fieldBytes - 1, "0")}\0`;
}
