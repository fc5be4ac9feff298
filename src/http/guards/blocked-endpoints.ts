/** Matches paths against `http_config.block_endpoints`, and finds the routes that bypass a block of keys. */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Log } from "../../lib/log.ts";
import type { TablePath } from "../../wire/api/table.ts";
import { decodePath } from "../types.ts";

const kvPrefix = "/v1/kv/";

/** Routes outside `/v1/kv/` that read or write keys. */
const keyRoutes: readonly TablePath[] = [
  "/v1/txn",
  "/v1/snapshot",
  "/v1/stream",
  "/v1/kv-batch",
  "/v1/kv-history/revert",
  "/v1/kv-history/purge",
  "/v1/mirror/{name}",
  "/v1/locks/{key}",
  "/v1/barrier/{key}",
  "/v1/queue/claim/{key}",
  "/v1/queue/ack/{key}",
  "/v1/queue/release/{key}",
  "/v1/queue/status/{key}",
  "/v1/queue/settings/{key}",
  "/v1/queue/dead/{key}",
  "/v1/queue/retry/{key}",
  "/v1/activity",
];

/** Tests a path both as it was sent and decoded: handlers decode it, and a prefix may be written in either form. */
export function prefixMatcher(prefixes: readonly string[]): (path: string) => boolean {
  if (prefixes.length === 0) return () => false;
  const bytePrefixes = prefixes.flatMap((one) => [utf8ByteString(one), decodePath(one)]);
  return (path) => {
    const decoded = decodePath(path);
    return (
      prefixes.some((one) => path.startsWith(one)) || bytePrefixes.some((one) => decoded.startsWith(one))
    );
  };
}

export function warnOfOpenKeyRoutes(prefixes: readonly string[], log: Log): void {
  const isBlocked = prefixMatcher(prefixes);
  const blocksAllKeys = isBlocked(kvPrefix);
  const keys = blocksAllKeys
    ? [""]
    : prefixes.filter((one) => one.startsWith(kvPrefix)).map((one) => one.slice(kvPrefix.length));
  const open = keyRoutes
    // A stream reaches blocked keys only through a shorter prefix.
    .filter((route) => route !== "/v1/stream" || !blocksAllKeys)
    .filter((route) => keys.some((key) => !isBlocked(route.replace("{key}", () => key))))
    .map((route) => route.replace(/\{.*/u, ""));
  if (open.length === 0) return;
  log.warn("other routes still reach the keys in http_config.block_endpoints: block them too, or use ACLs", {
    routes: open.join(" "),
  });
}
