import { defaultCacheRate } from "../agent/cache/cache.ts";
import type { Config } from "../config/config.ts";
import type { BucketOptions } from "../lib/async/token-bucket.ts";

/** Returns the configured fetch rate limit per agent cache entry. A negative rate means no limit. */
export function cacheRate({ settings }: Pick<Config, "settings">): BucketOptions {
  const perSecond = settings.number("cache.entry_fetch_rate");
  return {
    burst: settings.number("cache.entry_fetch_max_burst") ?? defaultCacheRate.burst,
    rate: perSecond === undefined || perSecond < 0 ? undefined : perSecond,
  };
}
