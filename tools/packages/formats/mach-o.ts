/**
 * Checks the code signature of a 64-bit Mach-O executable. The layouts are those of Apple's `mach-o/loader.h` and
 * `cs_blobs.h`: load commands are little-endian, and the signature is big-endian.
 */
import { digest } from "./entry.ts";

const magic = 0xfe_ed_fa_cf;
const cpuArm64 = 0x1_00_00_0c;
/** Offsets in the file's header, and its size. */
const header = { cpu: 4, commandCount: 16, commandBytes: 20, end: 32 } as const;
const commandType = { segment: 0x19, signature: 0x1d } as const;
/** Offsets in a segment's load command. */
const segment = { name: 8, fileOffset: 40, fileBytes: 48 } as const;
/** Offsets in the code directory, which holds a hash of each page. */
const directory = { hashes: 16, pageCount: 28, codeBytes: 32, hashBytes: 36, pageShift: 39 } as const;

/**
 * Returns the executable without an invalid signature, which may change `file`. Throws if an arm64 executable has no
 * valid one, since macOS would kill it.
 *
 * Bun signs for arm64 ad hoc. For x86-64, it keeps its runtime's signature, which no longer matches. macOS needs none
 * there.
 */
export function withoutInvalidSignature(file: Buffer): Buffer {
  if (file.readUInt32LE(0) !== magic) throw new Error("the executable is not a 64-bit Mach-O file");
  const command = commandsOf(file, commandType.signature)[0];
  if (command !== undefined && matchesCode(file, file.readUInt32LE(command + 8))) return file;
  if (file.readUInt32LE(header.cpu) === cpuArm64)
    throw new Error("the executable for macOS on arm64 has no valid signature");
  return command === undefined ? file : removeSignature(file, command);
}

/** Returns the offsets of the load commands of one type. */
function commandsOf(file: Buffer, type: number): readonly number[] {
  const end = header.end + file.readUInt32LE(header.commandBytes);
  const offsets: number[] = [];
  for (let offset: number = header.end; offset < end; offset += file.readUInt32LE(offset + 4))
    if (file.readUInt32LE(offset) === type) offsets.push(offset);
  return offsets;
}

/** Reports whether the signature at `start` ends within the file, and has the SHA-256 of each page before it. */
function matchesCode(file: Buffer, start: number): boolean {
  if (start + file.readUInt32BE(start + 4) > file.length) return false;
  // The code directory is the first blob.
  const blob = file.subarray(start + file.readUInt32BE(start + 16));
  const [pageBytes, hashBytes] = [
    2 ** blob.readUInt8(directory.pageShift),
    blob.readUInt8(directory.hashBytes),
  ];
  const pageCount = blob.readUInt32BE(directory.pageCount);
  if (blob.readUInt32BE(directory.codeBytes) !== start || pageCount !== Math.ceil(start / pageBytes))
    return false;
  const hashes = blob.subarray(blob.readUInt32BE(directory.hashes));
  return Array.from({ length: pageCount }).every((_, page) => {
    const code = file.subarray(page * pageBytes, Math.min((page + 1) * pageBytes, start));
    return digest("sha256", code) === hashes.toString("hex", page * hashBytes, (page + 1) * hashBytes);
  });
}

/** Removes the load command at `command`, and the signature, which ends both the file and its `__LINKEDIT` segment. */
function removeSignature(file: Buffer, command: number): Buffer {
  const [commandBytes, start] = [file.readUInt32LE(command + 4), file.readUInt32LE(command + 8)];
  const linkEdit = commandsOf(file, commandType.segment).find((offset) =>
    file.toString("latin1", offset + segment.name, offset + segment.name + 16).startsWith("__LINKEDIT\0"),
  );
  if (linkEdit === undefined) throw new Error("the executable has no __LINKEDIT segment");
  const remainingBytes = BigInt(start) - file.readBigUInt64LE(linkEdit + segment.fileOffset);
  file.writeBigUInt64LE(remainingBytes, linkEdit + segment.fileBytes);
  const end = header.end + file.readUInt32LE(header.commandBytes);
  file.copyWithin(command, command + commandBytes, end).fill(0, end - commandBytes, end);
  file.writeUInt32LE(file.readUInt32LE(header.commandCount) - 1, header.commandCount);
  file.writeUInt32LE(end - commandBytes - header.end, header.commandBytes);
  return file.subarray(0, start);
}
