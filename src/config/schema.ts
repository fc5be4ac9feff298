/**
 * The shape of a configuration file as a tree, built from the key tables.
 */
import { assert, must, unreachable } from "../lib/assert.ts";
import {
  checkAliases,
  checkFields,
  newerServiceFields,
  proxyFields,
  serviceFields,
  type FieldType,
} from "./keys/keys-definitions.ts";
import { deprecatedKeys } from "./keys/keys-deprecated.ts";
import { allKeys } from "./keys/keys.ts";

/** Schema of one value in a configuration file. */
export type SchemaNode =
  | { readonly kind: "string" | "bool" | "int" | "uint" | "float" }
  /** A free-form object. */
  | { readonly kind: "any" }
  | { readonly kind: "list" | "map"; readonly item: SchemaNode }
  | ObjectNode;

/** An object with known keys. */
export interface ObjectNode {
  readonly kind: "object";
  /** In the order of the tables; filled while the schema is built, not changed later. */
  readonly fields: Map<string, SchemaNode>;
  /** Other spellings, in lower case. */
  readonly aliases: Record<string, string>;
  /** A later file replaces the whole object instead of merging into it. */
  readonly atomic: boolean;
}

/** Objects that Consul stores behind a pointer, so a later file replaces them entirely. */
const atomicPaths: ReadonlySet<string> = new Set(["cloud", "locality", "dns_config.soa"]);

function objectNode(
  options: { aliases?: Readonly<Record<string, string>>; atomic?: boolean } = {},
): ObjectNode {
  return {
    kind: "object",
    fields: new Map(),
    aliases: { ...options.aliases },
    atomic: options.atomic ?? false,
  };
}

interface Builder {
  readonly service: ObjectNode;
  readonly check: ObjectNode;
  readonly proxy: ObjectNode;
}

function leafNode(type: FieldType, builder: Builder): SchemaNode {
  switch (type) {
    case "duration":
      return { kind: "string" };
    case "string":
    case "bool":
    case "int":
    case "uint":
    case "float":
      return { kind: type };
    case "strings":
      return { kind: "list", item: { kind: "string" } };
    case "map":
      return { kind: "map", item: { kind: "string" } };
    case "stringLists":
      return { kind: "map", item: { kind: "list", item: { kind: "string" } } };
    case "object":
      return { kind: "any" };
    case "objects":
      return { kind: "list", item: { kind: "any" } };
    case "service":
      return builder.service;
    case "proxy":
      return builder.proxy;
    case "services":
      return { kind: "list", item: builder.service };
    case "check":
      return builder.check;
    case "checks":
      return { kind: "list", item: builder.check };
    default:
      return unreachable(type);
  }
}

/** Returns the object node of `node` or of its elements, which holds the next path segment. */
function innerObject(node: SchemaNode): ObjectNode {
  const inner = node.kind === "list" || node.kind === "map" ? node.item : node;
  assert(inner.kind === "object", "a key path must only descend into objects");
  return inner;
}

/** Adds the field at `path` below `root`, creating intermediate objects. */
function addField(root: ObjectNode, path: string, leaf: SchemaNode): void {
  const dot = path.lastIndexOf(".");
  if (dot < 0) root.fields.set(path, leaf);
  else objectAt(root, path.slice(0, dot)).fields.set(path.slice(dot + 1), leaf);
}

function objectAt(root: ObjectNode, path: string): ObjectNode {
  let at = root;
  let walked = "";
  // "a.<name>" is the object of objects `a{}`, "a[]" the list of objects `a`.
  for (const part of path.replaceAll(".<name>", "{}").split(".")) {
    const kind = part.endsWith("[]") ? "list" : part.endsWith("{}") ? "map" : undefined;
    const name = kind === undefined ? part : part.slice(0, -2);
    walked = walked === "" ? name : `${walked}.${name}`;
    if (!at.fields.has(name)) {
      const object = objectNode({ atomic: atomicPaths.has(walked) });
      at.fields.set(name, kind === undefined ? object : { kind, item: object });
    }
    at = innerObject(must(at.fields.get(name), "the field was just added"));
  }
  return at;
}

/** Builds the schema of a configuration file. Do not modify the result. */
export function buildFileSchema(): ObjectNode {
  const builder: Builder = {
    service: objectNode(),
    check: objectNode({ aliases: checkAliases }),
    proxy: objectNode(),
  };
  for (const [path, type] of checkFields) addField(builder.check, path, leafNode(type, builder));
  for (const [path, type] of proxyFields) addField(builder.proxy, path, leafNode(type, builder));
  for (const [path, type] of [...serviceFields, ...newerServiceFields]) {
    addField(builder.service, path, leafNode(type, builder));
  }
  // Consul accepts the former name of this key without a warning.
  const root = objectNode({ aliases: { non_voting_server: "read_replica" } });
  for (const key of allKeys) addField(root, key.path, leafNode(key.type, builder));
  for (const [path, type] of deprecatedKeys) addField(root, path, leafNode(type, builder));
  return root;
}

export const fileSchema: ObjectNode = buildFileSchema();
