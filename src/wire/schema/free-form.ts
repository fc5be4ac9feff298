/**
 * Go `any`: JSON-like values without a schema, such as a proxy's `Config`.
 *
 * New values have a nesting limit. Stored ones have none, because Consul's servers write any depth: nothing here
 * recurses without a bound, and subtrees below `foldDepth` become a `FoldedValue`, so other code need not care.
 */
import { byteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { int64Min, uint64Max } from "../../lib/go/integers.ts";
import { MsgpackReader } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import { emptyRecord, isJsonArray, type Codec, type JsonObject, type JsonValue } from "./codec.ts";
import { quoteJson, sortedKeys } from "./json-text.ts";

/** Nesting limit for a new free-form value. Enclosing structs do not count. */
export const freeFormDepthMax = 128;
/** Far below what overflows the stack of code that compares, hashes or copies values by recursion. */
const foldDepth = 1000;

/** A subtree of a stored value as MessagePack. Other code sees an object with one string, which compares by content. */
class FoldedValue implements JsonObject {
  readonly [key: string]: JsonValue;
  readonly msgpack: ByteString;

  constructor(value: JsonValue) {
    const writer = new MsgpackWriter();
    encodeAny(writer, value);
    this.msgpack = byteString(writer.take());
  }
}

function unfolded(value: JsonValue): JsonValue {
  if (!(value instanceof FoldedValue)) return value;
  return decodeTree(new MsgpackReader(Uint8Array.from(value.msgpack, (unit) => unit.charCodeAt(0))));
}

/**
 * A `number` is a float64, which is what JSON numbers become; a `bigint` is a 64-bit integer that a peer sent or that
 * a double cannot hold. Raw forms read as text, as peers with RawToString do.
 */
export const any: Codec<JsonValue> = {
  zero: null,
  form: { kind: "any" },
  isEmpty: (value) => value === null,
  encode: (writer, value) => (value === null ? writer.nil() : encodeAny(writer, value)),
  decode: (reader) =>
    reader.takeNil() ? null : normalized(decodeTree(reader), reader.origin === "input" ? "depth" : "none"),
  json: anyJson,
  fromJson: (value, _, origin) => normalized(value, origin === "input" ? "all" : "none"),
};

/**
 * The limits that a value must keep. MessagePack input has only `depth`: every server can read an infinity, and one
 * that is stored already comes back in the registrations of agents.
 */
type Limits = "none" | "depth" | "all";

/**
 * Returns a copy as it would be after a round trip: well-formed strings, integers within 64 bits, bounded depth. Throws
 * `DecodeError` for input that is too deep or holds a number that JSON cannot express.
 */
export function normalized(value: JsonValue, limits: Limits, depth = 0): JsonValue {
  if (typeof value === "string") return value.toWellFormed();
  if (typeof value === "bigint" || typeof value === "number") return normalizedNumber(value, limits);

  if (value === null || typeof value !== "object") return value;
  if (limits !== "none" && depth >= freeFormDepthMax) {
    throw new DecodeError(`a free-form value is nested more than ${freeFormDepthMax} levels deep`);
  }
  if (value instanceof FoldedValue) return value;
  if (depth >= foldDepth) return new FoldedValue(value);

  if (isJsonArray(value)) return value.map((one) => normalized(one, limits, depth + 1));
  const entries = emptyRecord<JsonValue>();
  for (const key of Object.keys(value)) {
    entries[key.toWellFormed()] = normalized(value[key] ?? null, limits, depth + 1);
  }
  return entries;
}

function normalizedNumber(value: number | bigint, limits: Limits): number | bigint {
  // JSON prints 1e18 as digits, which read back as an integer. The catalog would see that as a change.
  if (
    limits === "all" &&
    typeof value === "number" &&
    Math.abs(value) >= 2 ** 53 &&
    Math.abs(value) < 2 ** 64
  ) {
    return normalizedNumber(BigInt(String(value)), limits);
  }

  if (typeof value === "bigint" && value >= int64Min && value <= uint64Max) return value;
  if (limits === "all" && !Number.isFinite(Number(value))) {
    throw new DecodeError("a number in a free-form value is out of the range of float64");
  }
  return Number(value);
}

function encodeAny(writer: MsgpackWriter, root: JsonValue): void {
  const stack = [root];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const value = unfolded(next);
    if (value === null) writer.nil();
    else if (typeof value === "string") writer.text(value);
    else if (typeof value === "boolean") writer.bool(value);
    else if (typeof value === "number") writer.float64(value);
    else if (typeof value === "bigint") writer.bigint(value);
    else if (isJsonArray(value)) {
      writer.arrayHeader(value.length);
      for (const one of value.toReversed()) stack.push(one ?? null);
    } else {
      const keys = sortedKeys(value);
      writer.mapHeader(keys.length);
      for (const key of keys.reverse()) stack.push(value[key] ?? null, key);
    }
  }
}

/** A list or object with `left` items still to decode. */
interface OpenCollection {
  readonly members: JsonValue[] | Record<string, JsonValue>;
  left: number;
}

function decodeTree(reader: MsgpackReader): JsonValue {
  const open: OpenCollection[] = [];
  const root = decodeNode(reader, open);
  for (let parent = open.at(-1); parent !== undefined; parent = open.at(-1)) {
    parent.left -= 1;
    if (parent.left < 0) open.pop();
    else if (Array.isArray(parent.members)) parent.members.push(decodeNode(reader, open));
    else parent.members[reader.text()] = decodeNode(reader, open);
  }
  return root;
}

/** Returns a scalar, or an empty collection that is also pushed on `open` to be filled. */
function decodeNode(reader: MsgpackReader, open: OpenCollection[]): JsonValue {
  const start = (members: OpenCollection["members"], count: number | null): JsonValue => {
    open.push({ members, left: count ?? 0 });
    return members;
  };

  switch (reader.peek()) {
    case "nil":
      reader.takeNil();
      return null;
    case "bool":
      return reader.bool();
    case "int":
      return reader.bigint();
    case "float":
      return reader.float();
    case "raw":
      return reader.text();
    case "bin":
    case "ext":
      throw new DecodeError("msgpack: bytes where a JSON-like value was expected");
    case "array":
      return start([], reader.arrayHeader());
    case "map":
      return start(emptyRecord(), reader.mapHeader());
  }
}

function anyJson(root: JsonValue): string {
  let text = "";
  // A string is finished text; a tuple is a value that is still to be printed.
  const stack: (string | readonly [JsonValue])[] = [[root]];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    if (typeof next === "string") {
      text += next;
      continue;
    }

    const value = unfolded(next[0]);
    if (value === null || typeof value !== "object") {
      text += scalarJson(value);
      continue;
    }

    const members = isJsonArray(value)
      ? value.map((one) => ["", one] as const)
      : sortedKeys(value).map((key) => [`${quoteJson(key)}:`, value[key]] as const);
    text += isJsonArray(value) ? "[" : "{";
    stack.push(isJsonArray(value) ? "]" : "}");
    members.reverse().forEach(([label, one], at) => {
      stack.push([one ?? null], at === members.length - 1 ? label : `,${label}`);
    });
  }
  return text;
}

/** Renders a stored infinity or NaN as `null`, to keep the JSON valid. */
function scalarJson(value: string | number | bigint | boolean | null): string {
  if (typeof value === "string") return quoteJson(value);
  return typeof value === "number" && !Number.isFinite(value) ? "null" : String(value);
}
