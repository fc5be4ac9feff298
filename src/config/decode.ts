/**
 * Decodes one file's JSON into settings: checks key names and types, and normalizes spellings.
 *
 * As in Consul, types are strict (a number is not a string), names are case-insensitive, and `null` means unset. A
 * single-element list is unwrapped where no list is expected, because an HCL block is a list. Source:
 * mitchellh/mapstructure and Consul's lib/decode. Messages were recorded from Consul.
 */
import { stringifyExact } from "../lib/text/stringify-exact.ts";
import { unreachable } from "../lib/assert.ts";
import { DecodeError } from "../lib/errors.ts";
import { any } from "../wire/schema/collections.ts";
import { fromJsonValue } from "../wire/schema/struct.ts";
import { goKind, goType, goValue, isList, isTree, type IntegerType } from "./go-text.ts";
import { redactedSetting } from "./redact.ts";
import type { ObjectNode, SchemaNode } from "./schema.ts";
import type { SettingTree, SettingValue } from "./settings.ts";

/** Result of decoding one file. */
export interface Decoded {
  readonly tree: SettingTree;
  /** Paths of unknown keys; those of inner objects come first. */
  readonly unknownKeys: readonly string[];
  /** Type errors, worded as in Consul. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

interface Context {
  readonly unknownKeys: string[];
  readonly problems: string[];
  readonly warnings: string[];
  readonly format: "hcl" | "json";
  readonly integerType: IntegerType;
}

interface Location {
  readonly node: SchemaNode;
  /** Path for messages: `services[0].port`. */
  readonly name: string;
}

type Scalar = Extract<SchemaNode, { kind: "string" | "bool" | "int" | "uint" | "float" }>["kind"];

const goScalar: Readonly<Record<Scalar, string>> = {
  string: "string",
  bool: "bool",
  int: "int",
  uint: "uint",
  float: "float64",
};

/** Returns a key's Go type. Consul uses several unsigned integer sizes. */
function goTypeOf(kind: Scalar, name: string): string {
  if (kind !== "uint") return goScalar[kind];
  if (name.startsWith("dns_config.soa.")) return "uint32";
  return name.startsWith("limits.") ? "uint64" : "uint";
}

function decodeScalar(
  context: Context,
  given: SettingValue,
  location: { kind: Scalar; name: string },
): SettingValue {
  const { kind, name } = location;
  const { integerType } = context;
  // Settings are doubles; only free-form values keep more than 53 bits.
  const value = typeof given === "bigint" ? Number(given) : given;
  const isNumber = typeof value === "number";

  const fits =
    kind === "string" ? typeof value === "string" : kind === "bool" ? typeof value === "boolean" : isNumber;
  if (!fits) {
    context.problems.push(
      `'${name}' expected type '${goTypeOf(kind, name)}', got unconvertible type '${goType(value, integerType)}', value: '${goValue(redactedSetting(name, value), integerType)}'`,
    );
    return null;
  }

  if (isNumber && kind === "uint" && value < 0) {
    context.problems.push(
      `cannot parse '${name}', ${goKind(value, integerType) === "int" ? value : value.toFixed(6)} overflows uint`,
    );
    return null;
  }

  return isNumber && kind !== "float" ? Math.trunc(value) : value;
}

/** Resolves `key` to a field by exact name, alias or case-insensitive match. */
function fieldName(node: ObjectNode, key: string): string | undefined {
  if (node.fields.has(key)) return key;
  const lower = key.toLowerCase();
  // Check own properties only: a file may contain a key such as "constructor".
  if (Object.hasOwn(node.aliases, lower)) return node.aliases[lower];
  for (const name of node.fields.keys()) if (name.toLowerCase() === lower) return name;
  return undefined;
}

function decodeObject(
  context: Context,
  tree: SettingTree,
  location: { node: ObjectNode; name: string },
): SettingTree {
  const { node, name } = location;
  const prefix = name === "" ? "" : `${name}.`;

  const spellings = new Map<string, string>();
  const unknown: string[] = [];
  for (const key of Object.keys(tree)) {
    const field = fieldName(node, key);
    if (field === undefined) {
      unknown.push(prefix + key);
      continue;
    }

    const other = spellings.get(field);
    // The exact spelling wins over others of the same key.
    const [used, lost] = other === undefined || key === field ? [key, other] : [other, key];
    spellings.set(field, used);

    const value = lost === undefined ? null : (tree[lost] ?? null);
    if (value === null || stringifyExact(value) === stringifyExact(tree[used])) continue;
    const message = `'${prefix}${field}' is given twice, as "${other}" and as "${key}"`;
    if (typeof value === "object") context.problems.push(message);
    else context.warnings.push(`${message}: the value of "${used}" is used`);
  }

  const result: Record<string, SettingValue> = {};
  for (const [field, inner] of node.fields) {
    const key = spellings.get(field);
    if (key === undefined) continue;
    const decoded = decodeValue(context, tree[key] ?? null, { node: inner, name: prefix + field });
    if (decoded !== null) result[field] = decoded;
  }

  context.unknownKeys.push(...unknown.toSorted());
  return result;
}

/** Recursively unwraps single-element lists in a free-form object. */
function unwrapSingles(value: SettingValue): SettingValue {
  if (isList(value)) return value.length === 1 ? unwrapSingles(value[0] ?? null) : value;
  if (!isTree(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, unwrapSingles(item)]));
}

/** Applies the limits on free-form values, and records a problem if one is exceeded. */
function isStorable(context: Context, tree: SettingTree, name: string): boolean {
  try {
    for (const value of Object.values(tree)) fromJsonValue(any, value);
    return true;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    context.problems.push(`'${name}': ${error.message}`);
    return false;
  }
}

function decodeAny(tree: SettingTree): SettingTree {
  const pairs = Object.entries(tree).map(([key, item]): [string, SettingValue] => [
    key,
    isList(item) ? unwrapSingles(item) : item,
  ]);
  return Object.fromEntries(pairs);
}

/** Zero value for a null list or map element. */
function emptyValue(node: SchemaNode): SettingValue {
  switch (node.kind) {
    case "string":
      return "";
    case "bool":
      return false;
    case "int":
    case "uint":
    case "float":
      return 0;
    case "list":
      return [];
    case "any":
    case "map":
    case "object":
      return {};
    default:
      return unreachable(node);
  }
}

function decodeItem(context: Context, value: SettingValue, location: Location): SettingValue {
  return decodeValue(context, value, location) ?? emptyValue(location.node);
}

function decodeList(context: Context, list: readonly SettingValue[], location: Location): SettingValue {
  return list.map((item, index) =>
    decodeItem(context, item, { node: location.node, name: `${location.name}[${index}]` }),
  );
}

/** Unwraps a single-element list, and merges labeled blocks (`sink "a" {…} sink "b" {…}`) into one object. */
function joinBlocks(list: readonly SettingValue[], node: SchemaNode): SettingValue {
  if (list.length === 1) return list[0] ?? null;
  const isLabelled = node.kind === "map" && node.item.kind === "object" && list.every(isTree);
  return isLabelled ? Object.assign({}, ...list) : list;
}

/** Decodes one value. Returns `null` if it is unset or invalid; errors are recorded in the context. */
function decodeValue(context: Context, given: SettingValue, location: Location): SettingValue {
  const { node, name } = location;
  const value = isList(given) && node.kind !== "list" ? joinBlocks(given, node) : given;
  if (value === null) return null;

  if (node.kind === "list") {
    if (isList(value)) return decodeList(context, value, { node: node.item, name });
    // A JSON object in HCL is a block, and a block is a single-element list.
    if (isTree(value) && context.format === "hcl") {
      return decodeList(context, [value], { node: node.item, name });
    }
    context.problems.push(
      `'${name}': source data must be an array or slice, got ${goKind(value, context.integerType)}`,
    );
    return null;
  }

  if (node.kind !== "object" && node.kind !== "map" && node.kind !== "any") {
    return decodeScalar(context, value, { kind: node.kind, name });
  }

  if (!isTree(value)) {
    context.problems.push(`'${name}' expected a map, got '${goKind(value, context.integerType)}'`);
    return null;
  }

  if (node.kind === "object") return decodeObject(context, value, { node, name });
  if (node.kind === "any") return isStorable(context, value, name) ? decodeAny(value) : null;
  const pairs = Object.entries(value).map(([key, item]): [string, SettingValue] => [
    key,
    decodeItem(context, item, { node: node.item, name: `${name}[${key}]` }),
  ]);
  return Object.fromEntries(pairs);
}

/** Decodes a file's values against the schema. Never throws: problems are in the result. */
export function decodeSettings(
  schema: ObjectNode,
  file: SettingTree,
  format: "hcl" | "json" = "json",
): Decoded {
  const integerType = format === "hcl" ? "int" : "float64";
  const context: Context = { unknownKeys: [], problems: [], warnings: [], format, integerType };
  const tree = decodeObject(context, file, { node: schema, name: "" });
  return { tree, unknownKeys: context.unknownKeys, problems: context.problems, warnings: context.warnings };
}

/** Formats type errors as Consul does. */
export function renderDecodeProblems(problems: readonly string[]): string {
  const lines = problems.map((problem) => `* ${problem}`).toSorted();
  return `${problems.length} error(s) decoding:\n\n${lines.join("\n")}`;
}
