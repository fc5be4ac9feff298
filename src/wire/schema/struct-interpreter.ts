/**
 * Encodes and decodes a struct by looping over its fields, with the same results as `struct-compiler.ts`. An agent uses
 * most structs only a few times, which repays neither the time to compile them nor the memory of their code.
 */
import type { MsgpackReader } from "../msgpack/reader.ts";
import type { MsgpackWriter } from "../msgpack/writer.ts";
import {
  decodeByName,
  encodeExactly,
  omissibleZeros,
  type Loose,
  type Member,
  type WireField,
} from "./struct-compiler.ts";

/** Calls of a struct's encoder or decoder before it is compiled. */
export const interpretedCallsMax = 32;

export function encodeFields(writer: MsgpackWriter, fields: readonly WireField[], value: Loose): void {
  const written = fields.filter(({ key, codec, omitEmpty }) =>
    omitEmpty
      ? !codec.isEmpty(value[key])
      : !writer.isSparse || value[key] !== codec.zero || !omissibleZeros.has(codec.zero),
  );
  for (const { omitEmpty, added } of written) {
    if (omitEmpty && added !== undefined) writer.recordAddition(added);
  }
  writer.mapHeader(written.length);
  for (const field of written) {
    writer.raw(field.wireKey);
    encodeExactly(writer, field, value);
  }
}

/** Returns the shared zero value if no field is set. */
export function decodeFields(
  reader: MsgpackReader,
  byName: ReadonlyMap<string, Member>,
  { copier, zero }: { readonly copier: () => () => Loose; readonly zero: () => Loose },
): Loose {
  const count = reader.mapHeader();
  if (count === null || count === 0) return zero();
  const value = copier()();
  reader.enter();
  for (let at = 0; at < count; at += 1) decodeByName(reader, byName, value);
  reader.leave();
  for (const { key, codec } of byName.values()) if (!Object.is(value[key], codec.zero)) return value;
  return zero();
}
