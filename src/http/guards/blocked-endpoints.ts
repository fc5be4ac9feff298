/** Matches paths against `http_config.block_endpoints`, and extends a block of keys to Proconsul's own routes. */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Log } from "../../lib/log.ts";
import type { TablePath } from "../../wire/api/table.ts";
import { blockedText, decodePath, HttpError, type HttpContext } from "../types.ts";

const kvPrefix = "/v1/kv/";

/** Consul's other routes to keys. As in Consul, only their own entries block them. */
const consulRoutes: readonly TablePath[] = ["/v1/txn", "/v1/snapshot"];

/** Routes whose path ends with a key. They are blocked for the blocked keys. */
export const keyedRoutes: readonly TablePath[] = [
  "/v1/locks/{key}",
  "/v1/barrier/{key}",
  "/v1/queue/claim/{key}",
  "/v1/queue/ack/{key}",
  "/v1/queue/release/{key}",
  "/v1/queue/status/{key}",
  "/v1/queue/settings/{key}",
  "/v1/queue/dead/{key}",
  "/v1/queue/retry/{key}",
];

/** Routes that are blocked with all keys. Under a narrower block, their writes call `refuseBlockedKey`. */
const unkeyedRoutes: readonly TablePath[] = [
  "/v1/kv-batch",
  "/v1/kv-history/revert",
  "/v1/kv-history/purge",
  "/v1/mirror/{name}",
  "/v1/activity",
];

const fixedPart = (route: TablePath): string => route.replace(/\{.*/u, "");

/** A prefix may be written decoded or percent-encoded. */
function asBytes(prefixes: readonly string[]): string[] {
  return prefixes.flatMap((one) => [utf8ByteString(one), decodePath(one)]);
}

/** Lists the blocked key prefixes, as byte strings. "" stands for all keys. */
export function blockedKeysOf(prefixes: readonly string[]): readonly string[] {
  const paths = asBytes(prefixes).filter((one) => one.startsWith(kvPrefix) || kvPrefix.startsWith(one));
  return [...new Set(paths.map((one) => one.slice(kvPrefix.length)))];
}

/** Tests a path both as it was sent and decoded, since handlers decode it. */
export function prefixMatcher(prefixes: readonly string[]): (path: string) => boolean {
  if (prefixes.length === 0) return () => false;
  const keys = blockedKeysOf(prefixes);
  const bytePrefixes = [
    ...asBytes(prefixes),
    ...keyedRoutes.flatMap((route) => keys.map((key) => fixedPart(route) + key)),
    ...(keys.includes("") ? unkeyedRoutes.map(fixedPart) : []),
  ];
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

export function warnOfOpenKeyRoutes(prefixes: readonly string[], log: Log): void {
  const isBlocked = prefixMatcher(prefixes);
  const open = consulRoutes.filter((route) => !isBlocked(route));
  if (open.length === 0 || blockedKeysOf(prefixes).length === 0) return;
  log.warn("other routes still reach the keys in http_config.block_endpoints: block them too, or use ACLs", {
    routes: open.join(" "),
  });
}
