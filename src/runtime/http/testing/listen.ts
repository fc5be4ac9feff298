/** Lets one test file run against the main thread and against an HTTP thread. */
import type { App } from "../../../http/app.ts";
import type { ListenTarget } from "../../net/listen-target.ts";
import { listenHttp, type Listener, type ListenOptions } from "../listener.ts";
import { HttpThreads, type PoolOptions } from "../threads/pool.ts";

/** Like `listenHttp`, with a pool of its own. By default, one thread serves every connection. */
export async function listenThreaded(
  app: App,
  target: ListenTarget,
  options: ListenOptions & { readonly pool?: Partial<PoolOptions> } = {},
): Promise<Listener & { readonly pool: HttpThreads }> {
  const { offersHttp2, headerBytesMax, unreadMs, readTimeouts, sweepMs, permits } = options;
  const pool = new HttpThreads({
    app,
    threadsMax: 1,
    isOnDemand: false,
    limits: { offersHttp2, headerBytesMax, unreadMs, readTimeouts, sweepMs },
    permits,
    refused: (reason) => options.refused?.(reason),
    refusedTls: (from, reason) => options.tls?.refused(from, reason),
    crashed: (reason) => {
      throw new Error(reason);
    },
    ...options.pool,
  });

  const listener = await listenHttp(app, target, { ...options, threads: pool });
  return {
    pool,
    port: listener.port,
    configure: (settings) => listener.configure(settings),
    close: async () => void (await Promise.all([listener.close(), pool.close()])),
  };
}

/** Returns `listenThreaded` for a test file that was imported with `?threads`. */
export function listenerFor(moduleUrl: string): typeof listenHttp {
  return moduleUrl.endsWith("?threads") ? listenThreaded : listenHttp;
}
