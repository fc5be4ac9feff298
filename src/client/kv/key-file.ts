/**
 * Export and import files of keys, for the CLI and the UI. An import also accepts the response of `/v1/kv/?recurse`.
 *
 * Fields are read by hand, because a user's file may spell them in any case, and its expiry and flags need validation.
 */
import { foldNamespace } from "../../domain/namespaces.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { textField, toRecord, type JsonRecord } from "../json/shape.ts";
import type { KvEntry } from "./import.ts";
import type { KvPair } from "./kv.ts";
import { parseWithheldItem } from "./withheld-item.ts";

/** Returns the members of a key in a file, in their order. */
export function exportedFields(pair: KvPair): JsonRecord {
  return {
    key: pair.Key,
    flags: pair.Flags,
    value: pair.Value.toBase64(),
    ...(pair.ExpiresAt !== undefined && { expiresAt: new Date(pair.ExpiresAt).toISOString() }),
    ...(pair.Item && { item: pair.Item }),
    ...(pair.IsCounter === true && { isCounter: true }),
    ...(pair.Namespace !== "" && { namespace: pair.Namespace }),
    ...(pair.Partition !== "" && { partition: pair.Partition }),
  };
}

/** Renders JSON without a final line break. */
export function renderKeyFile(pairs: readonly KvPair[]): string {
  const file = new KeyFileWriter();
  for (const pair of pairs) file.add(pair);
  return file.end().join("");
}

const entriesPerPart = 1_000;

/** Renders a file entry by entry, and holds only its text. */
export class KeyFileWriter {
  readonly #parts: string[] = [];
  #entries: string[] = [];

  add(pair: KvPair): void {
    if (this.#entries.push(renderEntry(pair)) === entriesPerPart) this.#closePart();
  }

  /** Returns the parts of the text, which has no final line break. Call it once. */
  end(): readonly string[] {
    if (this.#entries.length > 0) this.#closePart();
    return this.#parts.length === 0 ? ["[]"] : [...this.#parts, "\n]"];
  }

  #closePart(): void {
    this.#parts.push(`${this.#parts.length === 0 ? "[" : ","}\n${this.#entries.join(",\n")}`);
    this.#entries = [];
  }
}

/** Flags are 64-bit, which `JSON.stringify` cannot write. */
function renderEntry(pair: KvPair): string {
  const fields = Object.entries(exportedFields(pair)).map(
    ([name, value]) => `"${name}": ${typeof value === "bigint" ? value : JSON.stringify(value)}`,
  );
  return `\t{\n\t\t${fields.join(",\n\t\t")}\n\t}`;
}

export interface KeyFileOptions {
  /** Returns the name under which a key of the file is written. */
  readonly placeKey: (key: string) => string;
  /** Accepts a plain value in `text`, as the UI's YAML has it. */
  readonly acceptsText?: boolean;
}

/** A value is not base64. `cause` has the position. */
export class InvalidValueError extends DecodeError {
  readonly key: string;

  constructor(number: number, key: string, cause: unknown) {
    super(`entry ${number}: ${messageOf(cause)}`, { cause });
    this.key = key;
  }
}

/** Reads the entries of a parsed file. Throws `DecodeError` if any is invalid, so before anything is written. */
export function toKeyEntries(file: unknown, options: KeyFileOptions): readonly KvEntry[] {
  const rows = file ?? [];
  if (!Array.isArray(rows)) throw new DecodeError("expected a list of entries, as kv export writes it");

  return rows.map((row: unknown, at) => {
    try {
      return toEntry(lowerCased(toRecord(row, "an entry")), at + 1, options);
    } catch (error) {
      if (error instanceof InvalidValueError) throw error;
      throw new DecodeError(`entry ${at + 1}: ${messageOf(error)}`);
    }
  });
}

const members: ReadonlySet<string> = new Set([
  "key",
  "flags",
  "value",
  "namespace",
  "partition",
  "expiresat",
  "item",
  "iscounter",
]);

function toEntry(
  record: JsonRecord,
  number: number,
  { placeKey, acceptsText = false }: KeyFileOptions,
): KvEntry {
  const hasText = acceptsText && "text" in record;
  // A misspelled "value" would write an empty one over what is stored.
  const unknown = Object.keys(record).find((name) => !members.has(name));
  if (!hasText && unknown !== undefined && !("value" in record)) {
    throw new DecodeError(`no "value", but ${quoteGo(unknown)}`);
  }

  const flags = toFlags(record["flags"] ?? 0);
  const expiresAtMs = toExpiry(textField(record, "expiresat"));
  const ownKey = textField(record, "key");
  const namespace = textField(record, "namespace");
  const item = parseWithheldItem(record["item"], ownKey);
  const value = hasText
    ? encodeText(record["text"])
    : decodeValue(textField(record, "value"), number, ownKey);

  const key = placeKey(ownKey);
  if (key === "") throw new DecodeError("Missing key name");

  return {
    key,
    value,
    flags,
    expiresAtMs,
    item,
    ...(record["iscounter"] === true && { isCounter: true }),
    ...(namespace !== "" && { namespace }),
  };
}

function encodeText(text: unknown): Uint8Array {
  if (typeof text !== "string") throw new DecodeError("the value must be a string; quote it");
  return new TextEncoder().encode(text);
}

function decodeValue(base64: string, number: number, key: string): Uint8Array {
  try {
    return fromBase64(base64);
  } catch (error) {
    throw new InvalidValueError(number, key, error);
  }
}

function toExpiry(text: string): number | undefined {
  if (text === "") return undefined;
  const ms = /^\d{4}-\d\d-\d\dT/u.test(text) ? Date.parse(text) : NaN;
  if (Number.isNaN(ms)) throw new DecodeError("expiresAt is not an RFC 3339 time");
  return ms;
}

function toFlags(value: unknown): bigint {
  const flags = Number.isSafeInteger(value) ? BigInt(value as number) : value;
  if (typeof flags === "bigint" && BigInt.asUintN(64, flags) === flags) return flags;
  throw new DecodeError("flags is not an unsigned 64-bit integer");
}

/** Lower-cases field names, since Go's JSON decoding is case-insensitive. */
function lowerCased(record: JsonRecord): JsonRecord {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name.toLowerCase(), value]));
}

/** Reports whether an entry's TTL has passed, in which case an import skips it. */
export function isExpired({ expiresAtMs = Infinity }: Pick<KvEntry, "expiresAtMs">, nowMs: number): boolean {
  return expiresAtMs <= nowMs;
}

/**
 * Removes the namespace from the export of one, so that it can be imported into another. Returns undefined for an
 * export of several, whose keys could collide.
 */
export function withoutNamespace(entries: readonly KvEntry[]): readonly KvEntry[] | undefined {
  if (new Set(entries.map(({ namespace }) => foldNamespace(namespace))).size > 1) return undefined;
  return entries.map(({ namespace: _namespace, ...entry }) => entry);
}
