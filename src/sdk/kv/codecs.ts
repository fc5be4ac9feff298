import type { KvCodec, Parser } from "./types.ts";
import { dropsWhileRestructuring } from "./json-conversions.ts";
import { linkToStored } from "./json-links.ts";
import { findNeighbors, findOwners, Origins, successorsOf } from "./json-origins.ts";
import { checkReread } from "./json-reread.ts";
import { checkSpreads } from "./json-spreads.ts";
import { checkTrace } from "./json-trace.ts";
import {
  compact,
  holdsCollection,
  newIntern,
  toTree,
  withObjectsOf,
  type Intern,
  type JsonNode,
} from "./json-tree.ts";
import { keepUnseen, type Versions } from "./json-update.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

const restructuredRefusal =
  "the parser drops fields of an object that it restructures: let it keep them, or move the object in the change";

/** Rejects invalid UTF-8, which an update would otherwise corrupt. */
export const textCodec: KvCodec<string> = {
  encode: (value) => {
    if (typeof value !== "string") {
      throw new TypeError(
        `the value must be a string, not of type ${typeof value}: use kv.json() or kv.bytes()`,
      );
    }
    return encoder.encode(value);
  },
  decode: (bytes) => strictDecoder.decode(bytes),
};

export const bytesCodec: KvCodec<Uint8Array> = {
  encode: (value) => {
    // `instanceof` fails across realms, such as in Jest.
    if (!ArrayBuffer.isView(value)) throw new TypeError("the value must be a Uint8Array");
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  },
  decode: (bytes) => bytes,
};

type Parse<T> = (value: unknown) => T;

/** A stored value that an update may change, also in place. */
interface Edit<T> {
  readonly value: T;
  readonly encode: (changed: T) => Uint8Array;
  /** Begins an edit that recognizes spreads, after `encode` has refused `first`. Absent if no object needs that. */
  readonly trace?: ((first: T) => TracedEdit<T>) | undefined;
}

/** The stored value twice, for two runs of one change. */
interface TracedEdit<T> {
  readonly marked: T;
  readonly unmarked: T;
  /** Encodes the result for `unmarked`. That for `marked` tells which of its objects are spreads. */
  readonly encode: (changed: T, traced: T) => Uint8Array;
  /** Removes the marks, since a parser or a change may keep its objects. */
  readonly end: () => void;
}

/** The parser's result for a stored document, with the trees of both. */
interface ParsedDocument<T> extends Pick<Versions, "stored" | "seen"> {
  readonly value: T;
  readonly owners: ReadonlySet<JsonNode>;
  readonly intern: Intern;
}

/** A codec whose values may lack parts of the stored bytes. */
export interface LossyCodec<T> extends KvCodec<T> {
  /** The result encodes a changed value with those parts, and throws if it cannot keep them. */
  edit?(stored: Uint8Array): Edit<T>;
}

export function jsonCodec<T>(parser: Parser<T> = (value) => value as T): LossyCodec<T> {
  const parse = (value: unknown): T => (typeof parser === "function" ? parser(value) : parser.parse(value));

  return {
    edit: (bytes) => {
      const text = decoder.decode(bytes);
      const value = parse(parseJson(text));
      const json = jsonOf(value);
      if (json !== text && json !== compact(text)) return editTrees(bytes, parse);
      return { value, encode: (changed) => rewrite(bytes, jsonOf(changed)) };
    },
    encode: (value) => {
      const text = JSON.stringify(value) as string | undefined;
      if (text === undefined) throw new TypeError(`a value of type ${typeof value} has no JSON form`);
      // JSON has `{}` for a Map or a Set, without its entries.
      if (text.includes("{}") && holdsCollection(value)) {
        throw new TypeError("a Map or a Set has no JSON form: convert it to an object or an array");
      }
      return encoder.encode(text);
    },
    decode: (bytes) => parse(parseJson(decoder.decode(bytes))),
  };
}

function editTrees<T>(bytes: Uint8Array, parse: Parse<T>): Edit<T> {
  const { value, stored, seen, owners, intern } = readDocument(decoder.decode(bytes), parse);
  const isRestructured = dropsWhileRestructuring(seen, stored);
  const encode = (changed: T): Uint8Array => {
    const wanted = toTree(changed, jsonOf(changed), intern);
    if (isRestructured) throw new Error(restructuredRefusal);
    const versions: Versions = {
      stored,
      seen,
      wanted,
      origins: new Map(),
      successors: new Map(),
      untraced: owners,
    };
    const merge = keepUnseen(versions);
    checkReread(versions, merge, { reread: rereadBy(parse), intern });
    return rewrite(bytes, merge.json);
  };
  return {
    value,
    encode,
    trace: owners.size === 0 || isRestructured ? undefined : (first) => traceTrees(bytes, parse, first),
  };
}

function traceTrees<T>(bytes: Uint8Array, parse: Parse<T>, first: T): TracedEdit<T> {
  const text = decoder.decode(bytes);
  const { value: marked, stored, seen, owners, intern } = readDocument(text, parse);
  const firstResult = toTree(undefined, jsonOf(first), intern);
  const unmarked = parse(parseJson(text));
  const unmarkedSeen = toTree(unmarked, jsonOf(unmarked), intern);
  const [marks, neighborMarks] = [new Origins(owners), new Origins(findNeighbors(seen, owners))];

  const encode = (changed: T, traced: T): Uint8Array => {
    // Marks can affect the values of a traced run, so it contributes only its objects.
    const wanted = toTree(traced, jsonOf(changed), intern);
    const origins = marks.find(wanted);
    const successors = successorsOf(neighborMarks.find(wanted), [seen, wanted], intern);
    for (const node of origins.keys()) successors.delete(node);
    checkTrace({
      marked: { seen, wanted },
      unmarked: { seen: unmarkedSeen, wanted: withObjectsOf(changed, wanted) },
      markedResult: toTree(undefined, jsonOf(traced), intern),
      firstResult,
    });
    const versions: Versions = { stored, seen, wanted, origins, successors, untraced: new Set() };
    const merge = keepUnseen(versions);
    checkSpreads(versions, merge, { owners, intern });
    checkReread(versions, merge, { reread: rereadBy(parse), intern });
    return rewrite(bytes, merge.json);
  };
  const end = (): void => {
    marks.unmark();
    neighborMarks.unmark();
  };
  return { marked, unmarked, encode, end };
}

function rereadBy(parse: Parse<unknown>): (text: string) => string {
  return (text) => jsonOf(parse(parseJson(text)));
}

function readDocument<T>(text: string, parse: Parse<T>): ParsedDocument<T> {
  const [parsed, intern] = [parseJson(text), newIntern()];
  // Each tree is built before the next step can change its objects.
  const stored = toTree(parsed, text, intern);
  const value = parse(parsed);
  const seen = toTree(value, jsonOf(value), intern);
  linkToStored(seen, stored, intern);
  return { value, stored, seen, owners: findOwners(seen), intern };
}

/** Throws if `stored` has invalid UTF-8, which the update would corrupt. */
function rewrite(stored: Uint8Array, text: string): Uint8Array {
  strictDecoder.decode(stored);
  return encoder.encode(text);
}

/** Serializes a BigInt as a string and `undefined` as `null`, since a parser may return them. */
function jsonOf(value: unknown): string {
  return JSON.stringify(value ?? null, (_, one: unknown) => (typeof one === "bigint" ? String(one) : one));
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    // The runtime's message quotes the value, which may be a secret.
    if (cause instanceof SyntaxError) throw new SyntaxError("the value is not valid JSON");
    throw cause;
  }
}
