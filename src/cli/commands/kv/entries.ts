/**
 * Parses `kv import` input: `kv export` output or a KV API response.
 *
 * Fields are read by hand, because a user's file may spell them in any case, and its expiry and flags need validation.
 */
import { parseUserJson } from "../../../client/json/user-json.ts";
import type { KvEntry } from "../../../client/kv/import.ts";
import { textField, toRecord, type JsonRecord } from "../../../client/json/shape.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { DecodeError, messageOf } from "../../../lib/errors.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { CommandFailure } from "../../command.ts";
import { parseSource } from "../../data-source.ts";
import { fromBase64 } from "./text.ts";
import { parseWithheldItem } from "../../../client/kv/withheld-item.ts";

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

/**
 * Parses all entries of a JSON text, and puts `prefix` before their keys. Fails if one of them is invalid, so before
 * anything is written. `source` is the argument that the text came from.
 */
export function parseKvEntries(
  text: string,
  { source, prefix }: { readonly source: string; readonly prefix: string },
): readonly KvEntry[] {
  return parseSource(source, "Cannot unmarshal data: ", () => {
    const items = parseUserJson(text) ?? [];
    if (!Array.isArray(items)) throw new DecodeError("expected a list of entries, as kv export writes it");
    return items.map((item: unknown, at) => toEntry(item, { prefix, number: at + 1 }));
  });
}

function toEntry(item: unknown, at: { readonly prefix: string; readonly number: number }): KvEntry {
  const { flags, key: ownKey, value: base64, namespace, ...rest } = readMembers(item, at.number);
  const value = fromBase64(base64);
  if (value.kind === "problem") {
    throw new CommandFailure(
      `Error base 64 decoding value for key ${escapeInline(ownKey)}: ${value.problem}`,
    );
  }
  const key = joinKey(at.prefix, ownKey);
  if (key === "") throw new DecodeError(`entry ${at.number}: Missing key name`);
  return { key, value: value.bytes, flags, ...rest, ...(namespace === "" ? {} : { namespace }) };
}

function readMembers(
  item: unknown,
  number: number,
): Pick<KvEntry, "key" | "flags" | "expiresAtMs" | "item" | "isCounter"> & {
  readonly value: string;
  readonly namespace: string;
} {
  try {
    const record = lowerCased(toRecord(item, "an entry"));
    const unknown = Object.keys(record).find((name) => !members.has(name));
    // A misspelled "value" would write an empty one over what is stored.
    if (unknown !== undefined && !("value" in record)) {
      throw new DecodeError(`no "value", but ${quoteGo(unknown)}`);
    }

    const flags = toFlags(record["flags"] ?? 0);
    const expiresAtMs = toExpiry(textField(record, "expiresat"));
    const [key, value, namespace] = ["key", "value", "namespace"].map((name) => textField(record, name));
    const state = parseWithheldItem(record["item"], key ?? "");
    return {
      key: key ?? "",
      value: value ?? "",
      namespace: namespace ?? "",
      flags,
      expiresAtMs,
      item: state,
      ...(record["iscounter"] === true && { isCounter: true }),
    };
  } catch (error) {
    throw new DecodeError(`entry ${number}: ${messageOf(error)}`);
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

/**
 * Joins prefix and key with one slash. The prefix is typed, and is cleaned like a path. The key stays as it is:
 * `a//b` and `a/../b` are keys of their own.
 */
function joinKey(prefix: string, key: string): string {
  if (prefix === "") return key;
  const parts: string[] = [];
  for (const part of prefix.split("/")) {
    if (part === "" || part === ".") continue;
    if (part === ".." && parts.length > 0 && parts.at(-1) !== "..") parts.pop();
    else parts.push(part);
  }
  const rest = key === "" ? [] : [key.replace(/^\//u, "")];
  return (prefix.startsWith("/") ? "/" : "") + [...parts, ...rest].join("/");
}
