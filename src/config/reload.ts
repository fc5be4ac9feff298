/** Detects configuration changes that a reload cannot apply. */
import type { Config } from "./config.ts";
import { allKeys } from "./keys/keys.ts";
import { isGrpcPortShared } from "./older-settings.ts";
import { settingAt } from "./settings.ts";

/** Returns the settings path of a key. For keys of list or map elements, that is the container's path. */
function treePath(path: string): string {
  return path.replace(/(?:\[\]|\.<name>).*$/u, "");
}

/** Serializes with sorted keys, because a tool may rewrite a file in another order. */
function comparable(value: unknown): string {
  return (
    JSON.stringify(value, (_, inner: unknown) => {
      if (typeof inner === "bigint") return `${inner}n`;
      return typeof inner === "object" && inner !== null && !Array.isArray(inner)
        ? Object.fromEntries(Object.entries(inner).toSorted(([a], [b]) => (a < b ? -1 : 1)))
        : inner;
    }) ?? ""
  );
}

/**
 * Returns the changed keys that need a restart, in table order. `overridden` lists the keys for which a restart would
 * keep the stored value.
 */
export function restartKeys(
  current: Config,
  next: Config,
  overridden: readonly string[] = [],
): readonly string[] {
  const paths = new Set(allKeys.filter((key) => key.reload === "restart").map((key) => treePath(key.path)));
  return [...paths].filter((path) => {
    const [before, after] = [current, next].map((config) => settingAt(config.settings.tree, path));
    return !overridden.includes(path) && comparable(before) !== comparable(after);
  });
}

/** Returns a warning for each of `restartKeys`. Values are omitted, since some are secret. */
export function restartWarnings(
  current: Config,
  next: Config,
  overridden: readonly string[] = [],
): readonly string[] {
  return restartKeys(current, next, overridden).map(
    (path) => `The value of '${path}' changed, but takes effect only when the agent is restarted`,
  );
}

/** Reports whether a shared gRPC port refuses plaintext, which would bypass required client certificates. */
export function refusesGrpcPlaintext(started: Config, current: Config): boolean {
  return isGrpcPortShared(started.settings) && current.tls.grpc.verifyIncoming;
}
