/** Encodes the header structure of RPM packages, as `format_header.md` in rpm's manual describes it. */
import { padding } from "./entry.ts";

export interface Value {
  readonly type: number;
  readonly count: number;
  readonly alignment: number;
  readonly bytes: Uint8Array;
}

/** A tag number and its value. */
export type Tag = readonly [tag: number, value: Value];

const magic = Buffer.from("8eade80100000000", "hex");
const indexEntryBytes = 16;
const types = { int16: 3, int32: 4, string: 6, binary: 7, strings: 8, translated: 9 } as const;

export function int16(...values: readonly number[]): Value {
  const bytes = Buffer.alloc(2 * values.length);
  for (const [index, value] of values.entries()) bytes.writeUInt16BE(value, 2 * index);
  return { type: types.int16, count: values.length, alignment: 2, bytes };
}

/** Writes negative numbers in two's complement. */
export function int32(...values: readonly number[]): Value {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [index, value] of values.entries()) bytes.writeUInt32BE(value >>> 0, 4 * index);
  return { type: types.int32, count: values.length, alignment: 4, bytes };
}

export function strings(...values: readonly string[]): Value {
  const bytes = Buffer.from(values.map((value) => `${value}\0`).join(""));
  return { type: types.strings, count: values.length, alignment: 1, bytes };
}

export const string = (value: string): Value => ({ ...strings(value), type: types.string });

/** Encodes a text for the only locale, `C`. */
export const translated = (value: string): Value => ({ ...strings(value), type: types.translated });

export function binary(bytes: Uint8Array): Value {
  return { type: types.binary, count: bytes.length, alignment: 1, bytes };
}

/** Returns a header whose tags form one immutable region, marked by the tag `region`. */
export function encodeHeader(region: number, tags: readonly Tag[]): Buffer {
  const index: Uint8Array[] = [];
  const data: Uint8Array[] = [];
  let dataBytes = 0;
  for (const [tag, { type, count, alignment, bytes }] of tags.toSorted(([one], [other]) => one - other)) {
    const gap = padding(dataBytes, alignment);
    index.push(int32(tag, type, dataBytes + gap.length, count).bytes);
    data.push(gap, bytes);
    dataBytes += gap.length + bytes.length;
  }
  const regionEntry = (offset: number): Uint8Array =>
    int32(region, types.binary, offset, indexEntryBytes).bytes;
  const entryCount = tags.length + 1;
  return Buffer.concat([
    magic,
    int32(entryCount, dataBytes + indexEntryBytes).bytes,
    // Points to the trailer, whose negative offset is the size of the region's index.
    regionEntry(dataBytes),
    ...index,
    ...data,
    regionEntry(-entryCount * indexEntryBytes),
  ]);
}
