/** YAML syntax for the files of `client/kv/key-file.ts`, with readable values in `text`. */
import { parseUserJson } from "../../../client/json/user-json.ts";
import { exportedFields } from "../../../client/kv/key-file.ts";
import type { KvPair } from "../../../client/kv/kv.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { decodeTextFile } from "../../../lib/text/text-file.ts";
import { formOf } from "./value.ts";

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Renders YAML, with UTF-8 values as plain text. */
export async function renderYamlFile(pairs: readonly KvPair[]): Promise<string> {
  const { Scalar, stringify } = await import("yaml");
  /** The library loses whitespace in whitespace-only strings unless they are quoted. */
  const toScalar = (text: string): unknown => {
    if (!/^\s+$/u.test(text)) return text;
    const scalar = new Scalar(text);
    scalar.type = Scalar.QUOTE_DOUBLE;
    return scalar;
  };

  const rows = pairs.map((pair) => {
    const { key: _key, flags, value, ...rest } = exportedFields(pair);
    const form = formOf(pair.Value);
    const isText = form.kind === "text" && form.encoding === "utf-8";
    return {
      key: toScalar(pair.Key),
      ...(flags === 0n ? {} : { flags }),
      ...(isText ? { text: toScalar(decoder.decode(pair.Value)) } : { value }),
      ...rest,
    };
  });
  return stringify(rows, { lineWidth: 0 });
}

/** Parses JSON or YAML. Throws `DecodeError` with a user-facing message. */
export async function parseJsonOrYaml(bytes: Uint8Array): Promise<unknown> {
  const text = decodeTextFile(bytes);
  // JSON is valid YAML, but the JSON parser is a hundred times faster.
  if (/^\s*[[{]/u.test(text)) return parseUserJson(text);

  const { parseDocument } = await import("yaml");
  const document = parseDocument(text, { intAsBigInt: true, uniqueKeys: false });
  const [fault] = document.errors;
  if (fault !== undefined) throw new DecodeError(fault.message, { cause: fault });
  return document.toJS() as unknown;
}
