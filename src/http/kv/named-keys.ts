/** Finds the keys that a request's URL names, by its operation's declaration. */
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { unreachable } from "../../lib/assert.ts";
import type { KeyExtent, ReachedKeys } from "../../wire/api/operation.ts";
import { rawParam } from "../paging.ts";
import { QueryParams } from "../types.ts";

export interface NamedKey {
  readonly key: ByteString;
  readonly extent: KeyExtent;
  /** A read of this prefix needs no `key:list`. */
  readonly needsNoList?: true;
}

/** By kind of stream topic. */
const topicExtents: ReadonlyMap<string, Omit<NamedKey, "key">> = new Map([
  ["key", { extent: "key" }],
  ["kv", { extent: "prefix" }],
  ["folder", { extent: "prefix" }],
  ["locks", { extent: "prefix", needsNoList: true }],
]);

/** `pathKey` is the decoded `{key}` of the path. Throws `HttpError` 400 for a query that no handler accepts. */
export function namedKeys(keys: ReachedKeys, pathKey: ByteString, search: string): readonly NamedKey[] {
  const query = search === "" ? QueryParams.none : new QueryParams(search);
  const named = (key: ByteString | undefined): readonly NamedKey[] =>
    key === undefined ? [] : [{ key, extent: extentOf(keys, key, query) }];

  switch (keys.in) {
    case "path":
      return named(pathKey);
    case "?key":
      return named(rawParam(search, "key"));
    case "?folder":
      return named(utf8ByteString(query.get("folder")));
    case "topics":
      return query.all("topic").flatMap(topicKeys);
    case "body":
    case "all":
    case "results":
      return [];
    default:
      return unreachable(keys.in);
  }
}

function extentOf({ extent = "key", extentWith }: ReachedKeys, key: string, query: QueryParams): KeyExtent {
  for (const name of query.names()) {
    const changed =
      extentWith !== undefined && Object.hasOwn(extentWith, name) ? extentWith[name] : undefined;
    // Without a key, a false flag lists too.
    if (changed !== undefined && (key === "" || query.has(name))) return changed;
  }
  return extent;
}

/** Returns none for a topic of other rows. */
function topicKeys(topic: string): readonly NamedKey[] {
  const [kind = ""] = topic.split(":", 1);
  const extent = topicExtents.get(kind);
  return extent === undefined ? [] : [{ key: utf8ByteString(topic.slice(kind.length + 1)), ...extent }];
}
