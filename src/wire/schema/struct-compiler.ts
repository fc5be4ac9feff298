/**
 * Compiles a struct's field list to functions.
 *
 * A loop over the fields is shared by all structs, so the engine sees hundreds of object shapes and codecs at each of
 * its property accesses and calls. A function for one struct has one shape and one codec at each, which the engine
 * inlines. The source holds only field names from declarations, as JSON strings, and never any data.
 *
 * In the source, `p3` is the field at position 3, `c3` its codec, `k3` its wire name and `z3` its zero value.
 */
import { MsgpackReader, type Origin } from "../msgpack/reader.ts";
import { MsgpackWriter, type AddedField } from "../msgpack/writer.ts";
import type { Codec, JsonObject } from "./codec.ts";
import { findFactory, type Factory } from "./compiled-factories.ts";
import { exactKey, exactMember, keepExact } from "./exact-integers.ts";
import { jsonLiteral, type JsonLiteral, type WriteJson } from "./json-writer.ts";
import { bool, byteStr, bytes, counter, durationNs, int, str, uint } from "./scalars.ts";
import { unusedFields } from "./unused-fields.ts";

export type Loose = Record<string, unknown>;

/** A field as MessagePack carries it. */
export interface WireField {
  readonly key: string;
  readonly codec: Codec<unknown>;
  /** MessagePack bytes of the wire name. */
  readonly wireKey: Uint8Array;
  readonly omitEmpty: boolean;
  readonly added: AddedField | undefined;
}

/** A field as JSON shows it. */
export interface JsonField {
  readonly key: string;
  readonly codec: Codec<unknown>;
  /** The quoted name and its colon. */
  readonly prefix: string;
  readonly omitEmpty: boolean;
}

export type Member = Pick<WireField, "key" | "codec">;

const literal = JSON.stringify;

/** Evaluates the function expression `source`, in which the keys of `scope` are variables. */
function compile<F>(source: string, scope: Readonly<Record<string, unknown>>): F {
  const body = `const {${Object.keys(scope).join()}} = scope; return ${source}`;
  // oxlint-disable-next-line no-implied-eval -- see the head of the file
  const factory = findFactory(body) ?? (new Function("scope", `"use strict"; ${body}`) as Factory);
  return factory(scope) as F;
}

/** Names the items of a list for a scope: `c0`, `c1` … */
function numbered<T>(name: string, items: readonly T[], pick: (item: T) => unknown): Loose {
  return Object.fromEntries(items.map((item, at) => [name + at, pick(item)]));
}

function wireScope(fields: readonly WireField[]): Loose {
  return {
    ...numbered("p", fields, (one) => one),
    ...numbered("c", fields, ({ codec }) => codec),
    ...numbered("k", fields, ({ wireKey }) => wireKey),
  };
}

/** Most fields are scalars. Calling the reader's or writer's method saves the indirect call of their codec. */
const readerMethods = new Map<unknown, keyof MsgpackReader>([
  [str.decode, "text"],
  [byteStr.decode, "byteText"],
  [bool.decode, "bool"],
  [bytes.decode, "bytes"],
  [counter.decode, "uint"],
]);
const writerMethods = new Map<unknown, keyof MsgpackWriter>([
  [str.encode, "text"],
  [byteStr.encode, "byteText"],
  [bool.encode, "bool"],
]);
const integerEncoders: ReadonlySet<unknown> = new Set([int.encode, uint.encode, durationNs.encode]);

function writeField({ encode }: Codec<unknown>, at: number): string {
  const method = writerMethods.get(encode);
  if (method !== undefined) return `writer.${method}(v${at})`;
  const general = `c${at}.encode(writer, v${at})`;
  return integerEncoders.has(encode)
    ? `Number.isSafeInteger(v${at}) ? writer.int(v${at}) : ${general}`
    : general;
}

function readField({ key, codec }: Member, at: number): string {
  const target = `value[${literal(key)}]`;
  const method = readerMethods.get(codec.decode);
  if (method !== undefined) return `${target} = reader.${method}();`;
  return `const member = (${target} = c${at}.decode(reader));
    if (typeof member === "number" && isWide(member)) keepWide(reader, p${at}, value);`;
}

const wordBytesMax = 16;
/** A sparse writer omits these. It writes a zero struct, which a peer may declare as a pointer and dereference. */
export const omissibleZeros: ReadonlySet<unknown> = new Set([null, "", 0, 0n, false]);

/** Returns the test that a field is not empty. Most are zero, and then need no call. */
function isFilled(codec: Codec<unknown>, at: number): string {
  const shortcut = codec.isEmpty(codec.zero) ? `v${at} !== z${at} && ` : "";
  return `${shortcut}!c${at}.isEmpty(v${at})`;
}

/** Returns the arguments of `MsgpackWriter.words`. */
function wordsOf(bytes: Uint8Array): string {
  const wordAt = (at: number): number =>
    (bytes[at] ?? 0) |
    ((bytes[at + 1] ?? 0) << 8) |
    ((bytes[at + 2] ?? 0) << 16) |
    ((bytes[at + 3] ?? 0) << 24);
  return `${bytes.length},${wordAt(0)},${wordAt(4)},${wordAt(8)},${wordAt(12)}`;
}

/** Returns a function that makes a shallow, writable copy of `template`. */
export function compileCopy(template: Loose): () => Loose {
  const entries = Object.entries(template);
  const members = entries.map(([key], at) => `${literal(key)}: z${at}`);
  return compile(
    `function create() { return {${members.join()}}; }`,
    numbered("z", entries, ([, zero]) => zero),
  );
}

/** Writes the fields in the given order. The shared `zero` is encoded once for full and once for sparse writers. */
export function compileEncoder(fields: readonly WireField[], zero: Loose): Codec<Loose>["encode"] {
  const counting = fields.map(({ key, codec, omitEmpty, added }, at) => {
    const isSet = omissibleZeros.has(codec.zero) ? `!isSparse || v${at} !== z${at}` : "true";
    return `const v${at} = value[${literal(key)}];
      const has${at} = ${omitEmpty ? isFilled(codec, at) : isSet};
      if (!has${at}) count -= 1; ${omitEmpty && added !== undefined ? `else writer.recordAddition(p${at}.added);` : ""}`;
  });

  const writing = fields.map(
    ({ wireKey, codec }, at) => `if (has${at}) {
      ${wireKey.length > wordBytesMax ? `writer.raw(k${at})` : `writer.words(${wordsOf(wireKey)})`};
      if (exacts === undefined) ${writeField(codec, at)};
      else encodeExactly(writer, p${at}, value);
    }`,
  );

  return compile(
    `function encodeStruct(writer, value) {
      const exacts = value[exactKey];
      const { isSparse } = writer;
      if (value === zero) return writer.raw((zeroBytes[+isSparse] ??= encodeCopy(encodeStruct, zero, isSparse)));
      let count = ${fields.length};
      ${counting.join("")}
      writer.mapHeader(count);
      ${writing.join("")}
    }`,
    {
      ...wireScope(fields),
      ...numbered("z", fields, ({ codec }) => codec.zero),
      exactKey,
      encodeExactly,
      encodeCopy,
      zero,
      zeroBytes: [],
    },
  );
}

function encodeCopy(encode: Codec<Loose>["encode"], value: Loose, isSparse: boolean): Uint8Array {
  const writer = new MsgpackWriter();
  writer.isSparse = isSparse;
  encode(writer, { ...value });
  return writer.take();
}

export function encodeExactly(writer: MsgpackWriter, { key, codec }: Member, value: Loose): void {
  const exact = exactMember(value, key);
  if (exact === undefined) codec.encode(writer, value[key]);
  else writer.bigint(exact);
}

/**
 * Reads fields that arrive in the order of `fields` without decoding their names, and any other through `byName`.
 * Returns the shared `zero` if no field is set: most of a row's nested structs are empty, and would double its size.
 */
export function compileDecoder(
  fields: readonly WireField[],
  byName: ReadonlyMap<string, Member>,
  { create, zero }: { readonly create: () => Loose; readonly zero: Loose },
): (reader: MsgpackReader) => Loose {
  const members = [...byName.values()];
  const isZero = ["true", ...members.map(({ key }, at) => `Object.is(value[${literal(key)}], z${at})`)].join(
    " && ",
  );

  const inOrder = fields.map(
    (field, at) => `if (next === ${new MsgpackReader(field.wireKey).peekPair()} && reader.takeExact(k${at})) {
      ${readField(field, at)}
      if (--left === 0) break;
      next = reader.peekPair();
    }`,
  );

  return compile(
    `function decodeStruct(reader) {
      let left = reader.mapHeader();
      if (left === null || left === 0) return zero;
      const value = create();
      reader.enter();
      for (; left > 0; left -= 1) {
        let next = reader.peekPair();
        ${inOrder.join("")}
        decodeByName(reader, byName, value);
      }
      reader.leave();
      return ${isZero} ? zero : value;
    }`,
    {
      ...wireScope(fields),
      ...numbered("z", members, ({ codec }) => codec.zero),
      zero,
      create,
      byName,
      decodeByName,
      isWide,
      keepWide,
    },
  );
}

export function decodeByName(reader: MsgpackReader, byName: ReadonlyMap<string, Member>, value: Loose): void {
  const name = reader.text();
  const field = byName.get(name);
  if (field !== undefined) {
    value[field.key] = field.codec.decode(reader);
    if (isWide(value[field.key])) keepWide(reader, field, value);
  } else if (unusedFields.has(name)) reader.skip();
  else reader.skipUnknownField(name);
}

function isWide(member: unknown): boolean {
  return typeof member === "number" && Math.abs(member) > Number.MAX_SAFE_INTEGER;
}

function keepWide(reader: MsgpackReader, { key, codec }: Member, value: Loose): void {
  if (codec.form?.kind !== "float") keepExact(value, key, reader.lastWideInt);
}

/** Converts the members of a JSON object. `paths` has the path of each field, for errors. */
export type JsonConverter = (object: JsonObject, paths: readonly string[], origin?: Origin) => Loose;

/** `positions` maps each accepted name to its field. As in Go, a name matches exactly first, then in any case. */
export function compileJsonConverter(
  fields: readonly Member[],
  positions: ReadonlyMap<string, number>,
  create: () => Loose,
): JsonConverter {
  const cases = fields.map(({ key, codec }, at) => {
    const target = `value[${literal(key)}]`;
    const keeping = `if (typeof member === "bigint" && typeof ${target} === "number") keepExact(value, ${literal(key)}, member);`;
    return `case ${at}:
      ${target} = member === null ? c${at}.zero : c${at}.fromJson(member, places[${at}], origin);
      ${codec.form?.kind === "int" ? keeping : ""}
      break;`;
  });

  // `for…in` is safe on parsed JSON, and `Object.entries` would cost more than the conversion.
  return compile(
    `function convertStruct(object, places, origin) {
      const value = create();
      for (const name in object) {
        const member = object[name];
        switch (positions.get(name) ?? positions.get(name.toLowerCase())) {${cases.join("")}}
      }
      return value;
    }`,
    { ...numbered("c", fields, ({ codec }) => codec), positions, create, keepExact },
  );
}

/** Renders the fields in the given order. A run of zero fields costs one piece of text, like a single field name. */
export function compileRenderer(fields: readonly JsonField[]): WriteJson<Loose> {
  const width = fields.length + 1;
  const between = (to: number): string =>
    `writer.literal(texts[from * ${width} + ${to}] ??= textBetween(fields, from, ${to}))`;
  const rendering = fields.map(
    ({ key, codec, omitEmpty }, at) => `const v${at} = value[${literal(key)}];
      if (${omitEmpty ? isFilled(codec, at) : `v${at} !== z${at}`}) {
        ${between(at)};
        if (exacts !== undefined) writer.raw(renderExactly(p${at}, value));
        else ${codec.writeJson === undefined ? `writer.raw(c${at}.json(v${at}))` : `c${at}.writeJson(writer, v${at})`};
        from = ${at + 1};
      }`,
  );

  return compile(
    `function renderStruct(writer, value) {
      const exacts = value[exactKey];
      let from = 0;
      ${rendering.join("")}
      ${between(fields.length)};
    }`,
    {
      ...numbered("p", fields, (one) => one),
      ...numbered("c", fields, ({ codec }) => codec),
      ...numbered("z", fields, ({ codec }) => codec.zero),
      texts: Array<JsonLiteral | undefined>(width * width),
      fields,
      textBetween,
      exactKey,
      renderExactly,
    },
  );
}

/** Renders the zero fields from `from` up to `to`, and then the name of field `to` or the end of the object. */
function textBetween(fields: readonly JsonField[], from: number, to: number): JsonLiteral {
  const zeros = fields.slice(from, to).filter(({ omitEmpty }) => !omitEmpty);
  const members = zeros.map(({ prefix, codec }) => prefix + codec.json(codec.zero));
  const next = fields[to];
  if (next !== undefined) members.push(next.prefix);
  const opening = from === 0 ? "{" : members.length > 0 ? "," : "";
  return jsonLiteral(opening + members.join() + (next === undefined ? "}" : ""));
}

function renderExactly({ key, codec }: Member, value: Loose): string {
  const exact = codec.form?.kind === "int" ? exactMember(value, key) : undefined;
  return exact === undefined ? codec.json(value[key]) : String(exact);
}
