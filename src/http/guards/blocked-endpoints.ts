/** Matches paths against `http_config.block_endpoints`, and extends a block of keys to Proconsul's own routes. */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Log } from "../../lib/log.ts";
import { keyEntries, type Entry } from "../../wire/api/table.ts";
import { namedKeys } from "../kv/named-keys.ts";
import { blockedText, decodePath, HttpError, type HttpContext, type Route } from "../types.ts";

const kvPrefix = "/v1/kv/";

const fixedPart = (route: string): string => route.replace(/\{.*/u, "");

/** A prefix may be written decoded or percent-encoded. */
function asBytes(prefixes: readonly string[]): string[] {
  return prefixes.flatMap((one) => [utf8ByteString(one), decodePath(one)]);
}

/** Lists the blocked key prefixes, as byte strings. "" stands for all keys. */
export function blockedKeysOf(prefixes: readonly string[]): readonly string[] {
  const paths = asBytes(prefixes).filter((one) => one.startsWith(kvPrefix) || kvPrefix.startsWith(one));
  return [...new Set(paths.map((one) => one.slice(kvPrefix.length)))];
}

/** A route with its key in the path is blocked for these keys. Others are blocked as a whole only with all keys. */
function pathsToKeys(blocked: readonly string[]): readonly string[] {
  return keyEntries().flatMap(({ path, keys }) => {
    // A stream may have topics of other rows.
    if (keys.unblocked !== undefined || keys.in === "topics") return [];
    if (keys.in === "path") return blocked.map((key) => fixedPart(path) + key);
    return blocked.includes("") ? fixedPart(path) : [];
  });
}

/** Tests a path both as it was sent and decoded, since handlers decode it. */
export function prefixMatcher(prefixes: readonly string[]): (path: string) => boolean {
  if (prefixes.length === 0) return () => false;
  const bytePrefixes = [...new Set([...asBytes(prefixes), ...pathsToKeys(blockedKeysOf(prefixes))])];
  return (path) => {
    const decoded = decodePath(path);
    return (
      prefixes.some((one) => path.startsWith(one)) || bytePrefixes.some((one) => decoded.startsWith(one))
    );
  };
}

/** Throws `HttpError` 403 if the key is blocked, or for a prefix, any key that begins with it. */
export function refuseBlockedKey(
  { blockedKeys = [] }: Pick<HttpContext, "blockedKeys">,
  key: string,
  isPrefix = false,
): void {
  if (blockedKeys.some((blocked) => key.startsWith(blocked) || (isPrefix && blocked.startsWith(key)))) {
    throw new HttpError(403, blockedText);
  }
}

/** Rejects a request whose query names a blocked key. A read of a shorter prefix passes, as under `/v1/kv/`. */
export function withKeyBlocks(
  { method, operation: { keys = "none" } }: Entry,
  handle: Route["handle"],
): Route["handle"] {
  if (keys === "none" || keys.in === "path" || keys.unblocked !== undefined) return handle;
  return (request, context) => {
    if ((context.blockedKeys?.length ?? 0) > 0) {
      for (const { key, extent } of namedKeys(keys, decodePath(request.rest), request.search)) {
        refuseBlockedKey(context, key, extent !== "key" && method !== "GET");
      }
    }
    return handle(request, context);
  };
}

export function warnOfOpenKeyRoutes(prefixes: readonly string[], log: Log): void {
  if (blockedKeysOf(prefixes).length === 0) return;
  const isBlocked = prefixMatcher(prefixes);
  const open = keyEntries().filter(({ path, keys }) => keys.unblocked === "as in Consul" && !isBlocked(path));
  if (open.length === 0) return;
  log.warn("other routes still reach the keys in http_config.block_endpoints: block them too, or use ACLs", {
    routes: [...new Set(open.map(({ path }) => path))].join(" "),
  });
}
