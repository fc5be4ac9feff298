/** Finds the keys that a request reaches beyond its path, so that a sink for a key prefix gets it. */
import { displayText } from "../../lib/bytes/byte-string.ts";
import type { AuditedCall, KeyRange } from "../../ports/audit.ts";
import { parseFurtherClaim } from "../../wire/queues/acknowledgement.ts";
import { keyedRoutes } from "../guards/blocked-endpoints.ts";
import { rawParam } from "../paging.ts";
import { HttpError, QueryParams } from "../types.ts";

const kvPrefix = "/v1/kv/";
const keyedPrefixes = keyedRoutes.map((route) => route.replace("{key}", ""));
/** Parameters that make the key of `/v1/kv/` a prefix. */
const listParameters = ["recurse", "keys", "match", "locked", "summary", "deleted"];
/** By kind of stream topic: true if its argument is a prefix. */
const keyTopics: ReadonlyMap<string, boolean> = new Map([
  ["key", false],
  ["kv", true],
  ["folder", true],
  ["locks", true],
]);

/** `path` is decoded. */
export function reachedKeys(path: string, search: string): AuditedCall["keys"] {
  try {
    return keysOf(path, search);
  } catch (error) {
    // The handler refuses this query too.
    if (error instanceof HttpError) return undefined;
    throw error;
  }
}

function keysOf(path: string, search: string): AuditedCall["keys"] {
  if (path.startsWith(kvPrefix)) return listedKeys(path.slice(kvPrefix.length), search);

  switch (path) {
    case "/v1/txn":
    case "/v1/kv-batch":
    case "/v1/kv-history/rule":
      return "in body";
    case "/v1/snapshot":
      return [{ key: "", isPrefix: true }];
    case "/v1/stream":
      return new QueryParams(search).all("topic").flatMap(topicKeys);
    case "/v1/kv-history/revert":
    case "/v1/kv-history/purge": {
      const key = rawParam(search, "key");
      const isPrefix = new QueryParams(search).has("recurse");
      return key === undefined ? undefined : [{ key: displayText(key), isPrefix }];
    }
    default: {
      const route = keyedPrefixes.find((one) => path.startsWith(one));
      if (route === undefined) return undefined;
      const [key, query] = [path.slice(route.length), new QueryParams(search)];
      const further = query.all("also").flatMap((text) => parseFurtherClaim(key, text) ?? []);
      return [
        { key, isPrefix: query.has("recurse") },
        ...further.map(({ Key }) => ({ key: Key, isPrefix: false })),
      ];
    }
  }
}

function listedKeys(key: string, search: string): readonly KeyRange[] | undefined {
  if (search === "") return undefined;
  const query = new QueryParams(search);
  // Without a key, a false flag lists too.
  const isList = listParameters.some((name) => query.has(name) || (key === "" && query.isFalse(name)));
  return isList ? [{ key, isPrefix: true }] : undefined;
}

function topicKeys(topic: string): readonly KeyRange[] {
  const [kind = ""] = topic.split(":", 1);
  const isPrefix = keyTopics.get(kind);
  return isPrefix === undefined ? [] : [{ key: topic.slice(kind.length + 1), isPrefix }];
}
