/**
 * Import and export formats for keys.
 *
 * JSON matches `kv export`, with `value` in base64. YAML is human-readable, with text values in `text`. Import accepts
 * both, and the response of `/v1/kv/?recurse`.
 */
import { parseUserJson } from "../../../client/json/user-json.ts";
import { fromBase64, toBase64 } from "../../../lib/bytes/base64.ts";
import { DecodeError, messageOf } from "../../../lib/errors.ts";
import { decodeTextFile } from "../../../lib/text/text-file.ts";
import type { Entry } from "./plans.ts";
import { formOf } from "./value.ts";
import { parseWithheldItem } from "../../../client/kv/withheld-item.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const encoder = new TextEncoder();

/** Renders the format of `proconsul kv export`. */
export function renderJsonFile(entries: readonly Entry[]): string {
  const rendered = entries.map(({ key, flags, value, item, isCounter }) => {
    // Serialized by hand, because JSON.stringify does not support 64-bit integers.
    const members = [
      `"key": ${JSON.stringify(key)}`,
      `"flags": ${flags}`,
      `"value": "${toBase64(value)}"`,
      ...(item ? [`"item": ${JSON.stringify(item)}`] : []),
      ...(isCounter === true ? ['"isCounter": true'] : []),
    ];
    return `\t{\n\t\t${members.join(",\n\t\t")}\n\t}`;
  });
  return rendered.length === 0 ? "[]\n" : `[\n${rendered.join(",\n")}\n]\n`;
}

/** Renders YAML, with UTF-8 values as plain text. */
export async function renderYamlFile(entries: readonly Entry[]): Promise<string> {
  const { Scalar, stringify } = await import("yaml");
  /** The library loses whitespace in whitespace-only strings unless they are quoted. */
  const toScalar = (text: string): unknown => {
    if (!/^\s+$/u.test(text)) return text;
    const scalar = new Scalar(text);
    scalar.type = Scalar.QUOTE_DOUBLE;
    return scalar;
  };
  const rows = entries.map(({ key, flags, value, item, isCounter }) => {
    const form = formOf(value);
    const isText = form.kind === "text" && form.encoding === "utf-8";
    return {
      key: toScalar(key),
      ...(flags === 0n ? {} : { flags }),
      ...(isText ? { text: toScalar(decoder.decode(value)) } : { value: toBase64(value) }),
      ...(item && { item }),
      ...(isCounter === true && { isCounter }),
    };
  });
  return stringify(rows, { lineWidth: 0 });
}

/** Parses JSON or YAML. Throws `DecodeError` with a user-facing message. */
export async function readKeyFile(bytes: Uint8Array): Promise<readonly Entry[]> {
  const rows = await parseFile(decodeTextFile(bytes));
  if (!Array.isArray(rows)) throw new DecodeError("the file must contain a list of keys");
  return rows.map((row: unknown, at) => {
    try {
      return toEntry(row);
    } catch (error) {
      throw new DecodeError(`entry ${at + 1}: ${messageOf(error)}`, { cause: error });
    }
  });
}

async function parseFile(text: string): Promise<unknown> {
  // JSON is valid YAML, but the JSON parser is a hundred times faster.
  if (/^\s*[[{]/u.test(text)) return parseUserJson(text);
  const { parseDocument } = await import("yaml");
  const document = parseDocument(text, { intAsBigInt: true, uniqueKeys: false });
  const [fault] = document.errors;
  if (fault !== undefined) throw new DecodeError(fault.message, { cause: fault });
  return document.toJS() as unknown;
}

function toEntry(row: unknown): Entry {
  if (typeof row !== "object" || row === null) {
    throw new DecodeError("expected an object with a key and a value");
  }
  // Field names are case-insensitive, as in Go, which also writes such files.
  const members = new Map(Object.entries(row).map(([name, value]) => [name.toLowerCase(), value as unknown]));
  const key = members.get("key");
  if (typeof key !== "string" || key === "") throw new DecodeError("the key is missing");
  const given = members.get("flags") ?? 0n;
  const flags = Number.isSafeInteger(given) ? BigInt(given as number) : given;
  if (typeof flags !== "bigint" || BigInt.asUintN(64, flags) !== flags) {
    throw new DecodeError("flags must be an unsigned 64-bit integer");
  }
  const item = parseWithheldItem(members.get("item"), key);
  const isCounter = members.get("iscounter") === true;
  return { key, flags, value: valueOf(members), ...(item && { item }), ...(isCounter && { isCounter }) };
}

function valueOf(members: ReadonlyMap<string, unknown>): Uint8Array {
  const text = members.get("text");
  if (typeof text === "string") return encoder.encode(text);
  const value = members.get("value") ?? "";
  if (typeof value !== "string" || text !== undefined) {
    throw new DecodeError("the value must be a string; quote it");
  }
  return fromBase64(value);
}
