import type { KvCodec, Parser } from "./types.ts";
import { messageOf } from "../../lib/errors.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { linkToStored } from "./json-links.ts";
import { findOwners, isSameResult, Origins } from "./json-origins.ts";
import { compact, newIntern, toTree } from "./json-tree.ts";
import { droppedNames, keepUnseen } from "./json-update.ts";
import { ConsulError } from "../errors.ts";

interface Stored {
  readonly Key: string;
  readonly Value: Uint8Array;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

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

/** A stored value that an update may change, also in place. */
interface Edit<T> {
  readonly value: T;
  /** In a traced edit, `traced` is the result of changing `value`. It tells which objects of `changed` are spreads. */
  readonly encode: (changed: T, traced?: T) => Uint8Array;
  /** Begins an edit whose objects have marks. Absent if no object needs one. */
  readonly trace?: (() => Edit<T>) | undefined;
  /** Removes the marks, since a parser or a change may keep its objects. */
  readonly end?: () => void;
}

/** A codec whose values may lack parts of the stored bytes. */
export interface LossyCodec<T> extends KvCodec<T> {
  /** The result encodes a changed value with those parts, and throws if it cannot keep them. */
  edit?(stored: Uint8Array): Edit<T>;
}

export function jsonCodec<T>(parser: Parser<T> = (value) => value as T): LossyCodec<T> {
  const parse = (value: unknown): T => (typeof parser === "function" ? parser(value) : parser.parse(value));
  const reread = (text: string): unknown => parseJson(jsonOf(parse(parseJson(text))));

  const editTrees = (bytes: Uint8Array, { isTraced }: { readonly isTraced: boolean }): Edit<T> => {
    const text = decoder.decode(bytes);
    const [parsed, intern] = [parseJson(text), newIntern()];
    // Each tree is built before the next step can change its objects.
    const stored = toTree(parsed, text, intern);
    const value = parse(parsed);
    const seen = toTree(value, jsonOf(value), intern);
    linkToStored(seen, stored, intern);
    const owners = findOwners(seen);
    const untraced = isTraced ? new Set<never>() : owners;
    const marks = new Origins(owners.difference(untraced));

    const encode = (changed: T, traced: T = changed): Uint8Array => {
      // Marks can affect the values of a traced run, so it contributes only its objects.
      const wanted = toTree(traced, jsonOf(changed), intern);
      const origins = marks.find(wanted);
      if (isTraced && !isSameResult(wanted, toTree(undefined, jsonOf(traced), intern), seen)) {
        throw new Error(
          "two runs of the change gave different results: change objects in place, without a spread",
        );
      }
      const merge: Merge = (keeps) => keepUnseen({ stored, seen, wanted, origins, untraced }, keeps);
      const merged = merge(() => true);
      if (merged === wanted.source) return rewrite(bytes, merged);

      const expected = reread(wanted.source);
      const isFaithful = (json: string): boolean => isSameValue(reread(json), expected);
      return rewrite(
        bytes,
        isFaithful(merged) ? merged : withoutRenamed(droppedNames(seen), merge, isFaithful),
      );
    };
    const trace = untraced.size === 0 ? undefined : () => editTrees(bytes, { isTraced: true });
    return { value, encode, trace, end: () => marks.unmark() };
  };

  return {
    edit: (bytes) => {
      const text = decoder.decode(bytes);
      const value = parse(parseJson(text));
      const json = jsonOf(value);
      if (json !== text && json !== compact(text)) return editTrees(bytes, { isTraced: false });
      return { value, encode: (changed) => rewrite(bytes, jsonOf(changed)) };
    },
    encode: (value) => {
      const text = JSON.stringify(value) as string | undefined;
      if (text === undefined) throw new TypeError(`a value of type ${typeof value} has no JSON form`);
      return encoder.encode(text);
    },
    decode: (bytes) => parse(parseJson(decoder.decode(bytes))),
  };
}

type Merge = (keeps: (name: string) => boolean) => string;

/** Each name costs a run of the parser. */
const probedNamesMax = 32;

/** Leaves out the dropped fields that the parser reads under another name, since they would undo the change. */
function withoutRenamed(
  names: ReadonlySet<string>,
  merge: Merge,
  isFaithful: (json: string) => boolean,
): string {
  if (names.size === 0) return merge(() => false);
  if (names.size <= probedNamesMax) {
    const unread = new Set(names.values().filter((name) => isFaithful(merge((one) => one === name))));
    const merged = merge((name) => unread.has(name));
    if (isFaithful(merged)) return merged;
  }
  throw new Error("the parser would read the update differently beside the fields that it drops");
}

/** Throws if `stored` has invalid UTF-8, which the update would corrupt. */
function rewrite(stored: Uint8Array, text: string): Uint8Array {
  strictDecoder.decode(stored);
  return encoder.encode(text);
}

/** Accepts a parser's result that cannot be stored as it is. */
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

type Change<T> = (value: T | undefined) => T | undefined | Promise<T | undefined>;

/** Has no bytes, and the stored value, if the change leaves the key as it is. */
interface Changed<T> {
  readonly value: T | undefined;
  readonly bytes?: Uint8Array;
}

/** Throws `INVALID_VALUE` if the stored value is invalid, or if the new one would lose a part of it. */
export async function changeValue<T>(
  codec: LossyCodec<T>,
  pair: Stored | undefined,
  change: Change<T>,
): Promise<Changed<T>> {
  const edit = pair && orInvalid(pair.Key, () => codec.edit?.(pair.Value));
  const stored = edit === undefined ? pair && decodeValue(codec, pair) : edit.value;
  const value = await change(stored);
  if (value === undefined) return { value: stored };

  // A value that cannot be encoded is the caller's error.
  const bytes = codec.encode(value);
  if (pair === undefined || edit === undefined) return { value, bytes };
  try {
    return { value, bytes: orInvalid(pair.Key, () => edit.encode(value)) };
  } catch (refusal) {
    const marked = orInvalid(pair.Key, () => edit.trace?.());
    if (marked === undefined) throw refusal;
    try {
      const traced = await change(marked.value);
      // The last run is the one that is stored, as after a conflict. Its caller may keep an ID that it has drawn.
      const last = await change(decodeValue(codec, pair));
      if (traced === undefined || last === undefined) throw refusal;
      return { value: last, bytes: orInvalid(pair.Key, () => marked.encode(last, traced)) };
    } finally {
      marked.end?.();
    }
  }
}

/** Throws `INVALID_VALUE`. */
export function decodeValue<T>(codec: KvCodec<T>, { Key, Value }: Stored): T {
  return orInvalid(Key, () => codec.decode(Value));
}

function orInvalid<T>(key: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new ConsulError(`invalid value of ${key}: ${messageOf(cause)}`, { code: "INVALID_VALUE", cause });
  }
}
