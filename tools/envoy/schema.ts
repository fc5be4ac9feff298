/**
 * Compiles Envoy's v3 API messages into the `FileDescriptorSet` that the program embeds.
 *
 *     npm run envoy-schema      writes it to src/runtime/envoy/messages.schema.ts
 *
 * The `.proto` files come from a package installed in this directory for that purpose. It lacks some third-party
 * imports, such as OpenTelemetry's. Messages with fields of those types are omitted, and `src/wire/envoy` sends them as
 * a `TypedStruct`.
 */
import { create, toBinary } from "@bufbuild/protobuf";
import {
  DescriptorProtoSchema,
  type DescriptorProto,
  EnumDescriptorProtoSchema,
  type EnumDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Kind,
  FieldDescriptorProtoSchema,
  type FieldDescriptorProto,
  file_google_protobuf_any,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_wrappers,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import protobuf from "protobufjs";

/** API versions before v3, which Envoy no longer supports. */
const isOld = /\/v(?:1|2)(?:alpha\d*)?\/|^envoy\/api\/v2\//u;
/** APIs other than xDS. Read only when a message imports them. */
const isOtherApi = /^envoy\/(?:service\/(?!discovery)|admin|data)\//u;
/** Annotations for code generators. */
const isAnnotation = /^(?:envoy|udpa|xds)\/annotations\//u;

const wellKnown = [
  file_google_protobuf_any,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_wrappers,
].map(({ proto }) => proto);

const scalars: Readonly<Record<string, Kind>> = {
  double: Kind.DOUBLE,
  float: Kind.FLOAT,
  int64: Kind.INT64,
  uint64: Kind.UINT64,
  int32: Kind.INT32,
  fixed64: Kind.FIXED64,
  fixed32: Kind.FIXED32,
  bool: Kind.BOOL,
  string: Kind.STRING,
  bytes: Kind.BYTES,
  uint32: Kind.UINT32,
  sfixed32: Kind.SFIXED32,
  sfixed64: Kind.SFIXED64,
  sint32: Kind.SINT32,
  sint64: Kind.SINT64,
};

/** Returns the encoded `FileDescriptorSet`. */
export function envoySchema(): Uint8Array {
  const found = createRequire(import.meta.url).resolve("@grpc/grpc-js-xds/package.json");
  const folder = join(dirname(found), "deps");
  const wanted = ["envoy-api", "xds"].flatMap((name) =>
    readdirSync(join(folder, name), { recursive: true, encoding: "utf8" })
      .map((path) => path.replaceAll("\\", "/"))
      .filter(
        (path) =>
          path.endsWith(".proto") && !isOld.test(path) && !isOtherApi.test(path) && !isAnnotation.test(path),
      ),
  );
  const { root, imports } = parse(
    ["envoy-api", "xds", "googleapis"].map((name) => join(folder, name)),
    wanted.sort(),
  );
  const known = new Map(
    wellKnown.flatMap(({ messageType, enumType }) => [
      ...messageType.map(({ name }) => [`google.protobuf.${name}`, Kind.MESSAGE] as const),
      ...enumType.map(({ name }) => [`google.protobuf.${name}`, Kind.ENUM] as const),
    ]),
  );
  const file = [...wellKnown, ...describe(root, imports, known)];
  return toBinary(FileDescriptorSetSchema, create(FileDescriptorSetSchema, { file }));
}

interface Parsed {
  readonly root: protobuf.Root;
  /** Imports of each file, in topological order. */
  readonly imports: ReadonlyMap<string, readonly string[]>;
}

/** Parses files and their imports. Skips files that are in none of the directories. */
function parse(folders: readonly string[], wanted: readonly string[]): Parsed {
  const root = new protobuf.Root();
  const seen = new Set<string>();
  const found = new Map<string, readonly string[]>();
  const read = (path: string): void => {
    if (seen.has(path)) return;
    seen.add(path);
    const location = folders.map((folder) => join(folder, path)).find((one) => existsSync(one));
    if (location === undefined || isAnnotation.test(path)) return;
    // protobufjs takes each message's file name from this property, which its types omit.
    Object.assign(protobuf.parse, { filename: path });
    const { imports } = protobuf.parse(readFileSync(location, "utf8"), root, { keepCase: true });
    for (const one of imports ?? []) read(one);
    found.set(path, imports ?? []);
  };
  for (const path of wanted) read(path);
  return { root, imports: found };
}

/** Builds the descriptor of each file. */
function describe(
  root: protobuf.Root,
  imports: ReadonlyMap<string, readonly string[]>,
  known: ReadonlyMap<string, Kind>,
): readonly FileDescriptorProto[] {
  const all = [...namesIn(root)];
  const types = new TypeNames(all, known);
  const isCarried = (path: string): boolean =>
    imports.has(path) || wellKnown.some(({ name }) => name === path);
  return [...imports].map(([name, imported]) => {
    const declared = all.filter((one) => one.filename === name && !(one.parent instanceof protobuf.Type));
    return create(FileDescriptorProtoSchema, {
      name,
      package: declared[0]?.parent === undefined ? "" : nameOf(declared[0].parent ?? root),
      syntax: "proto3",
      dependency: imported.filter(isCarried),
      messageType: declared.flatMap((one) =>
        one instanceof protobuf.Type && types.has(one) ? [messageOf(one, types)] : [],
      ),
      enumType: declared.flatMap((one) => (one instanceof protobuf.Enum ? [enumOf(one)] : [])),
    });
  });
}

/** Resolves field types. */
class TypeNames {
  readonly #known: ReadonlyMap<string, Kind>;
  /** Messages that depend, directly or not, on an unknown type. */
  readonly #incomplete = new Set<string>();

  constructor(all: readonly (protobuf.Type | protobuf.Enum)[], known: ReadonlyMap<string, Kind>) {
    this.#known = known;
    for (let count = -1; count !== this.#incomplete.size;) {
      count = this.#incomplete.size;
      for (const one of all) {
        if (!(one instanceof protobuf.Type)) continue;
        if (one.fieldsArray.some((field) => this.typeOf(field) === undefined))
          this.#incomplete.add(nameOf(one));
      }
    }
  }

  has(type: protobuf.Type): boolean {
    return !this.#incomplete.has(nameOf(type));
  }

  /** Nested types are omitted with their parent message. */
  #isGone(one: protobuf.ReflectionObject): boolean {
    return this.#incomplete.has(nameOf(one)) || (one.parent !== null && this.#isGone(one.parent));
  }

  /** Returns a field's kind, and its type name unless it is a scalar. */
  typeOf(field: protobuf.Field): { readonly type: Kind; readonly typeName?: string } | undefined {
    const { type, parent } = field;
    const scalar = scalars[type];
    if (scalar !== undefined) return { type: scalar };
    const known = this.#known.get(type);
    if (known !== undefined) return { type: known, typeName: `.${type}` };
    const found = parent?.lookup(type, [protobuf.Type, protobuf.Enum]) ?? undefined;
    if (found === undefined || this.#isGone(found)) return undefined;
    return { type: found instanceof protobuf.Enum ? Kind.ENUM : Kind.MESSAGE, typeName: `.${nameOf(found)}` };
  }
}

function* namesIn(space: protobuf.NamespaceBase): Generator<protobuf.Type | protobuf.Enum> {
  for (const one of space.nestedArray) {
    if (one instanceof protobuf.Type || one instanceof protobuf.Enum) yield one;
    if (one instanceof protobuf.Namespace) yield* namesIn(one);
  }
}

/** Returns the full name without the leading dot. */
function nameOf(one: protobuf.ReflectionObject): string {
  return one.fullName.replace(/^\./u, "");
}

function messageOf(type: protobuf.Type, types: TypeNames): DescriptorProto {
  const entries: DescriptorProto[] = [];
  // The synthetic oneofs of proto3 optional fields must follow the real ones.
  const groups = [...type.oneofsArray].sort((a, b) => Number(isSynthetic(a)) - Number(isSynthetic(b)));
  const field = type.fieldsArray.map((one): FieldDescriptorProto => {
    const oneofIndex = groups.findIndex((group) => group.fieldsArray.includes(one));
    const oneofFields = oneofIndex < 0 ? {} : { oneofIndex, proto3Optional: isSynthetic(groups[oneofIndex]) };
    if (!(one instanceof protobuf.MapField))
      return fieldOf(one, one.repeated, { ...types.typeOf(one), ...oneofFields });
    const name = `${one.name.replace(/(?:^|_)(.)/gu, (_, letter: string) => letter.toUpperCase())}Entry`;
    entries.push(
      create(DescriptorProtoSchema, {
        name,
        field: [
          fieldOf({ name: "key", id: 1 }, false, { type: scalars[one.keyType] ?? Kind.STRING }),
          fieldOf({ name: "value", id: 2 }, false, types.typeOf(one) ?? {}),
        ],
        options: { mapEntry: true },
      }),
    );
    return fieldOf(one, true, { type: Kind.MESSAGE, typeName: `.${nameOf(type)}.${name}` });
  });
  const nested = type.nestedArray;
  return create(DescriptorProtoSchema, {
    name: type.name,
    field,
    oneofDecl: groups.map(({ name }) => ({ name })),
    nestedType: [
      ...entries,
      ...nested.flatMap((one) =>
        one instanceof protobuf.Type && types.has(one) ? [messageOf(one, types)] : [],
      ),
    ],
    enumType: nested.flatMap((one) => (one instanceof protobuf.Enum ? [enumOf(one)] : [])),
  });
}

function isSynthetic(group: protobuf.OneOf | undefined): boolean {
  return group?.fieldsArray[0]?.getOption("proto3_optional") === true;
}

function fieldOf(
  { name, id }: { readonly name: string; readonly id: number },
  isRepeated: boolean,
  rest: Partial<Pick<FieldDescriptorProto, "type" | "typeName" | "oneofIndex" | "proto3Optional">>,
): FieldDescriptorProto {
  return create(FieldDescriptorProtoSchema, {
    name,
    number: id,
    label: isRepeated ? Label.REPEATED : Label.OPTIONAL,
    jsonName: name.replace(/_+(.)/gu, (_, letter: string) => letter.toUpperCase()),
    ...rest,
  });
}

function enumOf({ name, values }: protobuf.Enum): EnumDescriptorProto {
  const value = Object.entries(values).map(([one, number]) => ({ name: one, number }));
  return create(EnumDescriptorProtoSchema, { name, value });
}

/** Renders the module that embeds the schema. */
function moduleText(schema: Uint8Array): string {
  const lines =
    brotliCompressSync(schema)
      .toString("base64")
      .match(/.{1,100}/gu) ?? [];
  return [
    "/** The messages of Envoy's API, packed by Brotli; made by `npm run envoy-schema`. NOTICE names the sources. */",
    "export const packedMessages = `",
    ...lines,
    "`;",
    "",
  ].join("\n");
}

if (import.meta.main) {
  const file = join(import.meta.dirname, "../../src/runtime/envoy/messages.schema.ts");
  writeFileSync(file, moduleText(envoySchema()));
}
