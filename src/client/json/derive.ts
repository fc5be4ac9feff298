/**
 * Derives JSON readers, and their types, from the wire structs.
 *
 *     import * as wireCatalog from "../../wire/structs/catalog.ts";
 *     const toNode = readerOf(wireCatalog.Node, { Locality: false });
 *     const toPort = pickOf(wireCatalog.CheckServiceNode, { Service: { Port: true } });
 *
 * Builds replace each call with plain readers and drop the import (`tools/build/reader-plugin.ts`), so bundles load no
 * struct. For that, the import's name starts with `wire`, and the fields are an object literal.
 */
import { assert } from "../../lib/assert.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { anyValue, flag, listOf, mapOf, number, objectOf, text, type Reader } from "./reader.ts";

/**
 * Per field: `true` derives its reader, `false` omits it, and an object picks from the structs in it. A time, a
 * duration string or a 64-bit integer needs a reader of the caller's choice.
 */
export interface Selection<Own = Reader<unknown>> {
  readonly [name: string]: boolean | Own | Selection<Own>;
}

/** A wire value after JSON and a reader: null becomes the zero value, and bytes are Base64. */
export type Decoded<T> = T extends null | undefined
  ? never
  : T extends Uint8Array | string
    ? string
    : T extends readonly (infer Item)[]
      ? readonly Decoded<Item>[]
      : T extends object
        ? { readonly [K in keyof T]-?: Decoded<T[K]> }
        : T;

type Picked<Wire, Fields> = Wire extends readonly (infer Item)[]
  ? readonly Picked<NonNullable<Item>, Fields>[]
  : string extends keyof Wire
    ? Readonly<Record<string, Picked<NonNullable<Wire[keyof Wire]>, Fields>>>
    : {
        readonly [K in keyof Fields as Fields[K] extends false ? never : K]: Fields[K] extends Reader<
          infer Own
        >
          ? Own
          : K extends keyof Wire
            ? Fields[K] extends true
              ? Decoded<Wire[K]>
              : Picked<NonNullable<Wire[K]>, Fields[K]>
            : unknown;
      };

type RowReader<Row> = Reader<Row> & { readonly members: { readonly [K in keyof Row]: Reader<Row[K]> } };

/** Reads all fields of a struct, including those that it gains later. */
export function readerOf<Wire, const Fields extends Selection = Record<never, never>>(
  struct: Codec<Wire>,
  exceptions?: Fields,
): NoInfer<RowReader<Picked<Wire, Record<Exclude<keyof Wire, keyof Fields>, true> & Fields>>> {
  return derive(struct, { ...allFields(struct), ...exceptions }, readers) as never;
}

/** Reads only these fields of a struct, in this order. */
export function pickOf<Wire, const Fields extends Selection>(
  struct: Codec<Wire>,
  fields: Fields,
): NoInfer<RowReader<Picked<Wire, Fields>>> {
  return derive(struct, fields, readers) as never;
}

/** Constructs readers: functions at run time, and source text in a build. */
export interface ReaderFactory<R> {
  readonly text: R;
  readonly number: R;
  readonly flag: R;
  readonly anyValue: R;
  listOf(item: R): R;
  mapOf(item: R): R;
  objectOf(members: Readonly<Record<string, R>>): R;
  /** Receives each field on which the selection and the struct disagree. */
  onMismatch?(problem: string): void;
}

const readers: ReaderFactory<Reader<unknown>> = { text, number, flag, anyValue, listOf, mapOf, objectOf };

export function allFields({ form }: Codec<unknown>): Selection<never> {
  assert(form?.kind === "struct", "only a struct has fields");
  return Object.fromEntries(form.members.map(({ name }) => [name, true]));
}

/** Passes a field through if it has no derivable reader, so that the program runs while a struct is being edited. */
export function derive<R extends string | Reader<unknown>>(
  root: Codec<unknown>,
  selection: NoInfer<Selection<R>>,
  factory: ReaderFactory<R>,
): R {
  const visit = (codec: Codec<unknown>, fields: Selection<R> | true, where: string): R => {
    const { form } = codec;
    if (form?.kind === "list") return factory.listOf(visit(form.item, fields, where));
    if (form?.kind === "map") return factory.mapOf(visit(form.item, fields, where));
    if (form?.kind !== "struct") {
      const scalar = fields === true ? scalarOf(codec) : undefined;
      if (scalar === undefined) factory.onMismatch?.(`${where} needs a reader`);
      return factory[scalar ?? "anyValue"];
    }

    const members: Record<string, R> = {};
    const chosen: Selection<R> = fields === true ? allFields(codec) : fields;
    for (const [name, choice] of Object.entries(chosen)) {
      if (choice === false) continue;
      const member = form.members.find((one) => one.name === name);
      const path = `${form.name}.${name}`;
      if (member === undefined) factory.onMismatch?.(`${path} is not declared`);
      if (choice !== true && typeof choice !== "object") members[name] = choice;
      else members[name] = member === undefined ? factory.anyValue : visit(member.codec, choice, path);
    }
    return factory.objectOf(members);
  };

  return visit(root, selection, "");
}

/** Returns `undefined` if the JSON form of a value differs from its type in the struct. */
function scalarOf(codec: Codec<unknown>): "text" | "number" | "flag" | "anyValue" | undefined {
  const kind = codec.form?.kind;
  if (kind === "text" || kind === "bytes") return "text";
  if (kind === "bool") return "flag";
  if (kind === "any") return "anyValue";
  if (kind === "duration") return codec.json(1) === "1" ? "number" : undefined;
  return (kind === "int" || kind === "float") && typeof codec.zero !== "bigint" ? "number" : undefined;
}
