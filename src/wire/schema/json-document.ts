/**
 * Parses hand-written JSON files. Errors include line and column, and a repeated key never loses a value silently.
 *
 * Every reader of such a file goes through `checkJsonDocument`.
 */
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { renderPosition } from "../../lib/text/text-position.ts";
import type { JsonValue } from "./codec.ts";
import { scanJsonDocument, type JsonMember } from "./json-scanner.ts";
import { parseJsonText } from "./parse-json.ts";

export interface JsonDocumentOptions {
  readonly allowTrailingCommas?: boolean;
  /** Receives a message for a repeated key whose string, number or boolean is replaced. Without it that is an error. */
  readonly onOverride?: (message: string) => void;
}

/** Parses a file's text; integers beyond 53 bits stay exact. Throws `DecodeError`. */
export function parseJsonDocument(text: string): JsonValue {
  return parseJsonText(checkJsonDocument(text));
}

/** Returns `text` as strict JSON. Throws `DecodeError` for a syntax error, or a key with two different values. */
export function checkJsonDocument(text: string, options: JsonDocumentOptions = {}): string {
  const commas: number[] = [];
  const { problem, end } = scanJsonDocument(text, {
    ...(options.allowTrailingCommas === true ? { onTrailingComma: (at) => void commas.push(at) } : {}),
    onRepeatedKey: (earlier: JsonMember, later: JsonMember) => {
      if (earlier.text === later.text) return;
      const message = describeRepeatedKey(text, later.name, [earlier.at, later.at]);
      if (options.onOverride === undefined || /^[[{]/u.test(earlier.text)) throw new DecodeError(message);
      options.onOverride(message);
    },
  });
  if (problem !== undefined) throw new DecodeError(`${problem} at ${renderPosition(text, end)}`);
  return [-1, ...commas].map((comma, index) => text.slice(comma + 1, commas[index])).join("");
}

/** Names a key and both of its offsets in `text`. The values are left out: they may be secrets. */
export function describeRepeatedKey(text: string, key: string, offsets: readonly [number, number]): string {
  const [earlier, later] = offsets.map((at) => renderPosition(text, at));
  return `key ${quoteGo(key)} is given twice, at ${earlier} and at ${later}`;
}
