/**
 * Coerces hand-written JSON to a schema. Accepts snake_case names, numbers as strings, a single value for a list, and
 * HCL's one-element list for an object. An empty list and an empty map stand for each other, as PHP and Lua write them,
 * and an integer loses its fraction. Source: Consul's config entry decoder.
 */
import type { Codec, FormMember, JsonObject, JsonValue, ScalarKind } from "./codec.ts";
import { isJsonArray } from "./collections.ts";
import { normalized } from "./free-form.ts";

/** Decoding context: the path of the current value. */
interface DecodeContext {
  readonly way: string;
  /** Collects the paths of unknown fields. */
  readonly unknown: string[];
}

export function fromLooseJson(codec: Codec<unknown>, value: JsonValue, context: DecodeContext): JsonValue {
  const { form } = codec;
  const { way: fieldPath, unknown } = context;
  if (value === null || form === undefined) return value;
  if (form.kind === "list") {
    const items = isJsonArray(value) ? value : isEmpty(value) ? [] : [value];
    return items.map((item, at) => fromLooseJson(form.item, item, { way: `${fieldPath}[${at}]`, unknown }));
  }
  if (form.kind !== "struct" && form.kind !== "map") return scalarOf(form.kind, value);
  const object = form.kind === "map" && isEmpty(value) ? {} : blockOf(value);
  if (object === undefined) return value;
  if (form.kind === "struct") return structOf(form.members, object, context);
  const entries = Object.entries(object).map(
    ([key, one]) => [key, fromLooseJson(form.item, one, { way: `${fieldPath}[${key}]`, unknown })] as const,
  );
  return Object.fromEntries(entries);
}

function isEmpty(value: JsonValue): boolean {
  return typeof value === "object" && Object.keys(value ?? {}).length === 0;
}

/** Names match regardless of case and underscores. */
export const plainName = (name: string): string => name.replaceAll("_", "").toLowerCase();

function structOf(
  members: readonly FormMember[],
  object: JsonObject,
  { way: fieldPath, unknown }: DecodeContext,
): JsonValue {
  const given = new Map(Object.keys(object).map((name) => [plainName(name), name]));
  const start = fieldPath === "" ? "" : `${fieldPath}.`;
  const found: Record<string, JsonValue> = {};
  const taken = new Set<string>();
  for (const { name, codec, file } of members) {
    const other = given.get(plainName(name)) ?? given.get(plainName(file ?? name));
    const spelled = Object.hasOwn(object, name) ? name : other;
    if (spelled === undefined) continue;
    taken.add(spelled);
    found[name] = fromLooseJson(codec, object[spelled] ?? null, { way: start + name, unknown });
  }
  for (const name of Object.keys(object)) if (!taken.has(name)) unknown.push(start + name);
  return found;
}

/** Returns an object, unwrapping a one-element list, or `undefined` for anything else. */
function blockOf(value: JsonValue): JsonObject | undefined {
  const one = isJsonArray(value) && value.length === 1 ? (value[0] ?? null) : value;
  return one === null || typeof one !== "object" || isJsonArray(one) ? undefined : (one as JsonObject);
}

/** Leaves an inconvertible value unchanged, for the codec to reject. */
function scalarOf(kind: ScalarKind, value: JsonValue): JsonValue {
  if (kind === "text") {
    if (typeof value === "boolean") return value ? "1" : "0";
    return typeof value === "number" || typeof value === "bigint" ? String(value) : value;
  }
  if (kind === "int" && typeof value === "number") return Math.trunc(value) + 0;
  if (kind === "int" || kind === "float") return numberOf(value);
  // The string is taken literally, not as base64.
  if (kind === "bytes") return typeof value === "string" ? new TextEncoder().encode(value).toBase64() : value;
  if (kind === "any") {
    return isJsonArray(value) && value.length === 1
      ? withoutBlocks(normalized(value[0] ?? null, "none"))
      : value;
  }
  return kind === "bool" ? flagOf(value) : value;
}

function numberOf(value: JsonValue): JsonValue {
  if (typeof value === "string" && /^-?\d{16,20}$/u.test(value)) return BigInt(value);
  const isNumber = typeof value === "string" && Number.isFinite(Number(value));
  return isNumber || typeof value === "boolean" ? Number(value) : value;
}

/** Without a schema, an HCL block is indistinguishable from a one-element list. Consul treats both as a block. */
function withoutBlocks(value: JsonValue): JsonValue {
  if (value === null || typeof value !== "object") return value;
  if (isJsonArray(value)) return value.map(withoutBlocks);
  const members = Object.entries(value).map(([name, one]) => {
    const member = isJsonArray(one) && one.length === 1 ? (one[0] ?? null) : one;
    return [name, withoutBlocks(member)] as const;
  });
  return Object.fromEntries(members);
}

function flagOf(value: JsonValue): JsonValue {
  if (typeof value === "number") return value !== 0;
  if (typeof value !== "string") return value;
  if (["1", "t", "true"].includes(value.toLowerCase())) return true;
  return ["", "0", "f", "false"].includes(value.toLowerCase()) ? false : value;
}
