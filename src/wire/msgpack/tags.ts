/** Classifies a MessagePack value by its first byte. */

/** Type of a value, determined by its first byte. */
export type MsgpackKind = "nil" | "bool" | "int" | "float" | "raw" | "bin" | "array" | "map" | "ext";

/** Kinds of the tags c0…df; c1 is unused. */
export const kindOfTag: readonly (MsgpackKind | undefined)[] = [
  "nil",
  undefined,
  "bool",
  "bool",
  "bin",
  "bin",
  "bin",
  "ext",
  "ext",
  "ext",
  "float",
  "float",
  "int",
  "int",
  "int",
  "int",
  "int",
  "int",
  "int",
  "int",
  "ext",
  "ext",
  "ext",
  "ext",
  "ext",
  "raw",
  "raw",
  "raw",
  "array",
  "array",
  "map",
  "map",
];

/** Returns the size of nil, a boolean, a short string or an unsigned number by its first byte, and otherwise 0. */
export function sizeOfTag(tag: number): number {
  if (tag >= 0xa0 && tag <= 0xbf) return 1 + (tag & 0x1f);
  if (tag >= 0xcc && tag <= 0xcf) return 1 + (1 << (tag - 0xcc));
  return tag <= 0x7f || tag === 0xc0 || tag === 0xc2 || tag === 0xc3 ? 1 : 0;
}
