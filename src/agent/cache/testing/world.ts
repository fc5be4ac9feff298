import type { BucketOptions } from "../../../lib/async/token-bucket.ts";
import type { Access } from "../../../acl/access.ts";
import { noMetrics } from "../../../lib/metrics.ts";
import { catalogDatacenters } from "../../../wire/rpc/methods.ts";
import { RpcError, type Rpc } from "../../../wire/rpc/method.ts";
import { ServiceSpecificRequest } from "../../../wire/structs/catalog.ts";
import type { IndexedCheckServiceNodes } from "../../../wire/structs/catalog.ts";
import { AgentCache, defaultCacheRate, type CachedReply } from "../cache.ts";
import { datacentersCache, healthServicesCache } from "../../../wire/rpc/cache-types.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";

interface Call {
  readonly request: { readonly MinQueryIndex: number; readonly AllowStale: boolean };
  resolve(reply: unknown): void;
  reject(error: Error): void;
}

/** A cache with fake servers whose responses the test controls. */
export class World {
  readonly clock = new ManualClock();
  readonly calls: Call[] = [];
  readonly rpc: Rpc;
  readonly cache: AgentCache;

  constructor(rate: BucketOptions = defaultCacheRate, access?: Access) {
    this.rpc = {
      call: (_: unknown, request: Call["request"], signal?: AbortSignal) =>
        new Promise((resolve, reject) => {
          signal?.addEventListener("abort", () => reject(new Error("aborted")));
          this.calls.push({ request, resolve, reject });
        }),
    } as unknown as Rpc;
    this.cache = new AgentCache({
      rpc: this.rpc,
      clock: this.clock,
      metrics: noMetrics,
      random: () => 0,
      rate,
      queryTimes: { defaultMs: 300_000, maxMs: 400_000 },
      access,
    });
  }

  health(
    options: Partial<ServiceSpecificRequest> = {},
    signal?: AbortSignal,
  ): Promise<CachedReply<IndexedCheckServiceNodes>> {
    const request = ServiceSpecificRequest.make({ ServiceName: "web", Datacenter: "dc1", ...options });
    return this.cache.get(healthServicesCache, request, signal);
  }

  datacenters(
    options: {
      readonly MaxAge?: number;
      readonly MustRevalidate?: boolean;
      readonly StaleIfError?: number;
    } = {},
  ): Promise<CachedReply<readonly string[] | null>> {
    return this.cache.get(datacentersCache, { ...catalogDatacenters.request.zero, ...options });
  }

  async answer(reply: unknown): Promise<void> {
    this.calls.at(-1)?.resolve(reply);
    await settled();
  }

  async fail(text: string): Promise<void> {
    this.calls.at(-1)?.reject(new RpcError(text));
    await settled();
  }
}

/** Drains pending microtasks. */
export async function settled(): Promise<void> {
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
}
