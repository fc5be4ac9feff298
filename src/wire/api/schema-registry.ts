/** Derives JSON schemas from codecs. Structs are collected by name and referenced with `$ref`. */
import { assert, must } from "../../lib/assert.ts";
import type { Codec, Form, JsonObject, ScalarKind } from "../schema/codec.ts";
import type { UnionContent } from "./operation.ts";
import { bareName } from "../schema/struct.ts";

export type StructForm = Extract<Form, { readonly kind: "struct" }>;

/** Every number has a format: without one, generators choose 32 bits. */
export const int64: JsonObject = { type: "integer", format: "int64" };
export const uint64: JsonObject = { type: "integer", format: "uint64", minimum: 0 };

/** Schema names that differ from the struct's. A class `Override` would hide Java's annotation. */
const schemaNames: Readonly<Record<string, string>> = { Override: "StoredOverride" };

const scalars: Readonly<Record<ScalarKind, JsonObject>> = {
  text: { type: "string" },
  bool: { type: "boolean" },
  int: int64,
  float: { type: "number", format: "double" },
  duration: {
    anyOf: [int64, { type: "string" }],
    description: "Nanoseconds, or a duration string.",
    examples: ["1m30s"],
  },
  time: { type: "string", format: "date-time" },
  bytes: { type: "string", contentEncoding: "base64" },
  any: {},
};

/** Returns the user-visible form of a codec. */
export function formOf(codec: Codec<unknown>): Form {
  return must(codec.form, "users see only what has a form");
}

export class SchemaRegistry {
  readonly #structs = new Map<string, { readonly form: StructForm; schema: JsonObject }>();
  readonly #several = new Map<string, JsonObject>();
  readonly #requestNames: ReadonlySet<string> | undefined;

  /** With `requestNames`, all other structs require the fields that a response always has. A request may omit any. */
  constructor(requestNames?: ReadonlySet<string>) {
    this.#requestNames = requestNames;
  }

  schemaOf(codec: Codec<unknown>): JsonObject {
    const schema = codec.zero === 0n ? uint64 : this.#schema(formOf(codec));
    // The empty schema already allows null.
    return codec.zero === null && schema !== scalars.any ? { anyOf: [schema, { type: "null" }] } : schema;
  }

  /** Registers a union of structs and returns a reference to it. */
  schemaOfSeveral({ name, structs }: UnionContent): JsonObject {
    this.#several.set(name, { anyOf: structs.map((one) => this.schemaOf(one)) });
    return { $ref: `#/components/schemas/${name}` };
  }

  /** Returns all collected schemas, sorted by name. */
  schemas(): JsonObject {
    const all = [
      ...[...this.#structs].map(([name, { schema }]) => [name, schema] as const),
      ...this.#several,
    ];
    return Object.fromEntries(all.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  }

  #schema(form: Form): JsonObject {
    if (form.kind === "struct") return this.#reference(form);
    if (form.kind === "list") return { type: "array", items: this.schemaOf(form.item) };
    if (form.kind === "map") return { type: "object", additionalProperties: this.schemaOf(form.item) };
    return form.only === undefined ? scalars[form.kind] : { const: form.only };
  }

  #reference(form: StructForm): JsonObject {
    const name = schemaNames[bareName(form.name)] ?? bareName(form.name);
    const known = this.#structs.get(name);
    assert(known === undefined || known.form === form, `two structs are called ${name}`);
    if (known === undefined) {
      const entry = { form, schema: {} as JsonObject };
      // Register before visiting the fields: the struct may be recursive.
      this.#structs.set(name, entry);
      const properties = form.members.map((member) => [member.name, this.schemaOf(member.codec)] as const);
      const isResponseOnly = this.#requestNames?.has(name) === false;
      const required = form.members.flatMap((member) =>
        isResponseOnly && !member.omitEmpty ? member.name : [],
      );
      entry.schema = {
        type: "object",
        properties: Object.fromEntries(properties),
        ...(required.length === 0 ? {} : { required }),
      };
    }
    return { $ref: `#/components/schemas/${name}` };
  }
}
