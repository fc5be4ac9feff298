/**
 * Struct codecs. The TypeScript type, MessagePack and JSON all derive from a name and an ordered field list.
 *
 *     const Weights = struct("Weights", { Passing: int, Warning: int });
 *     type Weights = Infer<typeof Weights>;
 *
 * Fields are declared in JSON order (Go's declaration order). MessagePack sorts them by name, as HashiCorp's codec
 * does. Embedded Go structs are spread: `{ ...raftIndex }`. Field options describe differences between the encodings:
 * `field(codec, { json: "id", omitEmptyJson: true })`.
 */
import { DecodeError } from "../../lib/errors.ts";
import { once } from "../../lib/once.ts";
import { snakeCase } from "../../lib/text/snake-case.ts";
import type { MsgpackReader, Origin } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import { asObject } from "./collections.ts";
import type { Codec, Form, JsonObject, JsonValue } from "./codec.ts";
import { quoteJson } from "./json-text.ts";
import { jsonText, type JsonWriter, type WriteJson } from "./json-writer.ts";
import type { Shape } from "./shape.ts";
import {
  compileCopy,
  compileDecoder,
  compileEncoder,
  compileJsonConverter,
  compileRenderer,
  type JsonConverter,
  type JsonField,
  type Loose,
  type WireField,
  type Member,
} from "./struct-compiler.ts";
import { decodeFields, encodeFields, interpretedCallsMax } from "./struct-interpreter.ts";

const noMembers: JsonObject = {};

export interface FieldOptions {
  /** Name in JSON; `null` keeps the field out of JSON. Default: the field's name. */
  readonly json?: string | null;
  /** Drop the field from JSON when it is empty (`json:",omitempty"`). */
  readonly omitEmptyJson?: boolean;
  /** Name on the wire; `null` keeps the field off the wire. Default: the field's name. */
  readonly wire?: string | null;
  /** Drop the field from the wire when it is empty (`codec:",omitempty"`). */
  readonly omitEmptyWire?: boolean;
  /** `false` hides the field from filter expressions (`bexpr:"-"`); so does `json: null`. */
  readonly selectable?: false;
  /** Name in configuration files; `null` if it cannot be set there. Default: the JSON name in snake case. */
  readonly file?: string | null;
  /** Field number in Consul's protobuf. If a struct declares none, its fields are numbered from 1. */
  readonly proto?: number;
  /** Set by `added`. */
  readonly since?: string;
  /** Set by `added`. */
  readonly level?: number | undefined;
}

/**
 * Returns the options of a field that Consul 1.16 lacks. It is omitted if empty, and may enter the log only if all
 * servers know it. `since` is the Consul version that introduced it, or "proconsul". `level` is that of the row of
 * `features` that introduced it, if above `addedFields`.
 */
export function added(
  since: string,
  level?: number,
): {
  readonly since: string;
  readonly level: number | undefined;
  readonly omitEmptyJson: true;
  readonly omitEmptyWire: true;
} {
  return { since, level, omitEmptyJson: true, omitEmptyWire: true };
}

/** A codec with field options. */
export interface Field<T> extends FieldOptions {
  readonly codec: Codec<T>;
}

export function field<T>(codec: Codec<T>, options: FieldOptions): Field<T> {
  return { codec, ...options };
}

/** Declares a field outside JSON that is absent until it is set, and so costs other rows neither bytes nor memory. */
export function rare<T>(codec: Codec<T>): Field<T | undefined> {
  const optional = {
    ...codec,
    zero: undefined,
    isEmpty: (value: T | undefined) => value === undefined,
    encode: (writer: MsgpackWriter, value: T) => codec.encode(writer, value),
    decode: (reader: MsgpackReader) => codec.decode(reader),
  };
  return field(optional as Codec<T | undefined>, { json: null, omitEmptyWire: true });
}

export type Declared = Readonly<Record<string, Codec<unknown> | Field<unknown>>>;
/** The TypeScript type of a struct with these fields. */
export type StructValue<D> = {
  readonly [K in keyof D]: D[K] extends Codec<infer T> ? T : D[K] extends Field<infer T> ? T : never;
};

/** Reorders fields so that `names` come first, in that order. */
export function ordered<D extends Declared>(names: readonly (keyof D & string)[], fields: D): D {
  const first = names.map((name) => [name, fields[name]] as const);
  return { ...Object.fromEntries(first), ...fields } as D;
}

/** Sets `omitEmptyJson` on all fields except non-pointer structs, which Go never omits. */
export function sparse<D extends Declared>(
  fields: D,
): { readonly [K in keyof D]: D[K] extends Codec<infer T> ? Field<T> : D[K] } {
  const made = Object.entries(fields).map(([name, declared]) => {
    const spec = asField(declared);
    const isStruct = spec.codec.form?.kind === "struct" && spec.codec.zero !== null;
    return [name, isStruct ? spec : { ...spec, omitEmptyJson: true }] as const;
  });
  return Object.fromEntries(made) as never;
}

export interface StructOptions {
  /** Further names that JSON input may use, lower case → field name: `{ serviceid: "ServiceID" }`. */
  readonly jsonAliases?: Readonly<Record<string, string>>;
  /** Also accepts snake_case names in JSON input, such as `socket_path`. */
  readonly snakeCase?: boolean;
}

/** A struct's codec. `make` fills omitted fields with zero values. */
export interface StructCodec<T> extends Codec<T> {
  readonly name: string;
  /** Field names in declaration order. */
  readonly fieldNames: readonly string[];
  make(given: Partial<T>): T;
  writeJson(this: void, writer: JsonWriter, value: T): void;
  /** Returns a field's declaration. */
  fieldOf(name: string): Field<unknown> | undefined;
}

interface Entry {
  readonly key: string;
  readonly spec: Field<unknown>;
}

/** Declares a struct. Derived data is computed lazily, since a process loads many structs that it never uses. */
export function struct<const D extends Declared>(
  name: string,
  fields: D,
  options: StructOptions = {},
): StructCodec<StructValue<D>> {
  const derived = once(() => derive(name, fields, options));
  let encodeCount = 0;
  let decodeCount = 0;

  const codec: StructCodec<Loose> = {
    name,
    get fieldNames() {
      return derived().fieldNames();
    },
    get zero() {
      return derived().zero();
    },
    get shape() {
      return derived().shape();
    },
    get form() {
      return derived().form();
    },

    fieldOf: (key) => fields[key] && asField(fields[key]),
    make: (given) => {
      const result = derived().copier()();
      // A third faster than a second spread.
      for (const key in given) result[key] = given[key];
      return result;
    },
    isEmpty: (value) =>
      value === derived().zero() ||
      derived().entries.every(({ key, spec }) => spec.codec.isEmpty(value[key])),
    json: (value) => jsonText(codec.writeJson, value),

    // Each replaces itself once compiled, which saves two calls for every nested struct.
    encode: (writer, value) =>
      encodeCount++ < interpretedCallsMax
        ? encodeFields(writer, derived().wire(), value)
        : (codec.encode = derived().encoder())(writer, value),
    decode: (reader) =>
      decodeCount++ < interpretedCallsMax
        ? decodeFields(reader, derived().byName(), derived())
        : (codec.decode = derived().decoder())(reader),
    writeJson: (writer, value) => (codec.writeJson = derived().renderer())(writer, value),
    fromJson: (value, path, origin) => (codec.fromJson = derived().fromJson())(value, path, origin),
  };
  return codec as unknown as StructCodec<StructValue<D>>;
}

/** Generates all code of a declaration at once, so that the native build can collect it. */
export function compileStruct(name: string, fields: Declared, options: StructOptions = {}): void {
  const { encoder, decoder, renderer, fromJson } = derive(name, fields, options);
  for (const compile of [encoder, decoder, renderer, fromJson]) compile();
}

/** The parts of a struct's codec. Each function builds its part on first use. */
interface Derived {
  readonly entries: readonly Entry[];
  readonly zero: () => Loose;
  readonly fieldNames: () => readonly string[];
  readonly copier: () => () => Loose;
  readonly wire: () => readonly WireField[];
  readonly byName: () => ReadonlyMap<string, Member>;
  readonly encoder: () => Codec<Loose>["encode"];
  readonly decoder: () => Codec<Loose>["decode"];
  readonly renderer: () => WriteJson<Loose>;
  readonly fromJson: () => Codec<Loose>["fromJson"];
  readonly shape: () => Shape | undefined;
  readonly form: () => Form;
}

function derive(name: string, fields: Declared, options: StructOptions): Derived {
  const entries = Object.entries(fields).map(([key, declared]) => ({ key, spec: asField(declared) }));
  // A field without a zero value is absent until it is set.
  const present = entries.filter(({ spec }) => spec.codec.zero !== undefined);
  const zero = once(
    () => Object.freeze(Object.fromEntries(present.map(({ key, spec }) => [key, spec.codec.zero]))) as Loose,
  );
  const fieldNames = once(() => entries.map(({ key }) => key));
  const copier = once(() => compileCopy(zero()));

  const wire = once(() => wireFields(entries));
  const byName = once(
    () => new Map(entries.map(({ key, spec }) => [spec.wire ?? key, { key, codec: spec.codec }])),
  );
  const encoder = once(() => compileEncoder(wire(), zero()));
  const decoder = once(() => compileDecoder(wire(), byName(), { create: copier(), zero: zero() }));

  const renderer = once(() => compileRenderer(jsonFields(entries)));
  const fromJson = once(() => {
    const members = entries.map(({ key, spec }) => ({ key, codec: spec.codec }));
    return jsonDecoder(
      name,
      entries,
      compileJsonConverter(members, jsonPositions(entries, options), copier()),
    );
  });

  const shape = once(() => structShape(entries));
  const form = once(() => structForm(name, entries, zero()));
  return {
    entries,
    zero,
    fieldNames,
    copier,
    wire,
    byName,
    encoder,
    decoder,
    renderer,
    fromJson,
    shape,
    form,
  };
}

/** Strips the Go package from a struct name. */
export function bareName(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}

function structForm(name: string, entries: readonly Entry[], zero: object): Form {
  const members = once(() =>
    entries
      .filter(({ spec }) => spec.json !== null)
      .map(({ key, spec: { codec, json, file, omitEmptyJson: omitEmpty = false, proto, since } }) => {
        const shown = json ?? key;
        return {
          name: shown,
          codec,
          file: file === undefined ? snakeCase(shown) : file,
          omitEmpty,
          proto,
          since,
        };
      }),
  );

  return {
    kind: "struct",
    name,
    get members() {
      return members();
    },
    zero,
  };
}

function structShape(entries: readonly Entry[]): Shape | undefined {
  const fields = new Map<string, Shape>();
  for (const { key, spec } of entries) {
    const { shape } = spec.codec;
    if (shape !== undefined && spec.json !== null && spec.selectable !== false) fields.set(key, shape);
  }
  return fields.size === 0 ? undefined : { kind: "struct", fields };
}

function asField(declared: Codec<unknown> | Field<unknown>): Field<unknown> {
  return "codec" in declared ? declared : { codec: declared };
}

function wireFields(entries: readonly Entry[]): readonly WireField[] {
  const writer = new MsgpackWriter();
  return entries
    .filter(({ spec }) => spec.wire !== null)
    .sort((a, b) => ((a.spec.wire ?? a.key) < (b.spec.wire ?? b.key) ? -1 : 1))
    .map(({ key, spec: { codec, wire, json, omitEmptyWire: omitEmpty = false, since, level } }) => {
      writer.text(wire ?? key);
      const addedField = since === undefined ? undefined : { name: json ?? key, since, level };
      return { key, codec, wireKey: writer.take(), omitEmpty, added: addedField };
    });
}

function jsonFields(entries: readonly Entry[]): readonly JsonField[] {
  return entries
    .filter(({ spec }) => spec.json !== null)
    .map(({ key, spec: { codec, json, omitEmptyJson: omitEmpty = false } }) => ({
      key,
      codec,
      prefix: `${quoteJson(json ?? key)}:`,
      omitEmpty,
    }));
}

/** Maps the names that JSON input may use to positions in `entries`. */
function jsonPositions(entries: readonly Entry[], options: StructOptions): ReadonlyMap<string, number> {
  const positions = new Map<string, number>();
  for (const [at, { key, spec }] of entries.entries()) {
    if (spec.json === null) continue;
    const shown = spec.json ?? key;
    positions.set(shown, at);
    const spellings = [
      shown.toLowerCase(),
      ...(options.snakeCase === true ? [snakeCase(shown), spec.file] : []),
    ];
    for (const spelling of spellings) {
      if (typeof spelling === "string" && !positions.has(spelling)) positions.set(spelling, at);
    }
  }
  for (const [alias, key] of Object.entries(options.jsonAliases ?? {})) {
    const at = entries.findIndex((entry) => entry.key === key);
    if (at >= 0) positions.set(alias, at);
  }
  return positions;
}

function jsonDecoder(
  name: string,
  entries: readonly Entry[],
  convert: JsonConverter,
): Codec<Loose>["fromJson"] {
  // Go's errors include the package, which is `structs` for most request types.
  const goType = name.includes(".") ? name : `structs.${name}`;
  // Go's errors name the innermost struct, then the field path from the outermost: "NodeService.Service.Port".
  const pathsUnder = (path: string): readonly string[] => {
    const prefix = bareName(name) + (path === "" ? "" : path.slice(path.indexOf(".")));
    return entries.map(({ key }) => `${prefix}.${key}`);
  };
  // The items of a list share their path.
  let last = { path: "", paths: pathsUnder("") };
  return (value, path, origin) => {
    if (path !== last.path) last = { path, paths: pathsUnder(path) };
    return convert(value === null ? noMembers : asObject(value, path, goType), last.paths, origin);
  };
}

/** Decodes a whole JSON document, by default with the limits on new input. Throws `DecodeError`. */
export function fromJsonValue<T>(codec: Codec<T>, value: JsonValue, origin: Origin = "input"): T {
  try {
    return codec.fromJson(value, "", origin);
  } catch (error) {
    if (error instanceof DecodeError) throw error;
    throw new DecodeError("json: the value has an unexpected shape", { cause: error });
  }
}
