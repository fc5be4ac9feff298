/** Finds the keys that a request reaches, so that a sink for a key prefix gets it. */
import { parentOfSequenceKey, sequencePrefix } from "../../domain/sequence-keys.ts";
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import { once } from "../../lib/once.ts";
import type { AuditedCall, KeyRange } from "../../ports/audit.ts";
import { keyEntries } from "../../wire/api/table.ts";
import { namedKeys, type NamedKey } from "../kv/named-keys.ts";
import { suffixOf } from "../scheduling/route-scheduling.ts";
import { patternOf } from "../table-routes.ts";
import { decodePath, HttpError, type HttpRequest } from "../types.ts";

const allKeys: readonly KeyRange[] = [{ key: "", isPrefix: true }];

/** A path with a suffix, such as `/pause`, precedes the one without. */
const operations = once(() =>
  keyEntries()
    .map(({ method, path, keys }) => ({ method, keys, pattern: patternOf(path), suffix: suffixOf(path) }))
    .toSorted((one, other) => other.suffix.length - one.suffix.length),
);

export function reachedKeys({
  method,
  path: sent,
  search,
}: Pick<HttpRequest, "method" | "path" | "search">): AuditedCall["keys"] {
  const path = decodePath(sent);
  const found = operations().find(
    ({ method: declared, pattern, suffix }) =>
      declared === method &&
      (pattern.endsWith("/") ? path.startsWith(pattern) && path.endsWith(suffix) : path === pattern),
  );
  if (found === undefined) return undefined;
  if (found.keys.in === "body") return "in body";
  if (found.keys.in === "all") return allKeys;

  try {
    return namedKeys(found.keys, path.slice(found.pattern.length) as ByteString, search).map(rangeOf);
  } catch (error) {
    // The handler refuses this query too.
    if (error instanceof HttpError) return undefined;
    throw error;
  }
}

function rangeOf({ key, extent }: NamedKey): KeyRange {
  const text = displayText(key);
  if (extent === "key" || extent === "prefix") return { key: text, isPrefix: extent === "prefix" };
  const queue = extent === "item" ? parentOfSequenceKey(text) : text;
  return queue === undefined
    ? { key: text, isPrefix: false }
    : { key: sequencePrefix(queue), isPrefix: true };
}
