import { expect, test } from "bun:test";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import type { AgentCache } from "./cache.ts";
import { CachedRpc } from "./cached-rpc.ts";

const stale = { ...healthServiceNodes.request.zero, AllowStale: true };

function world(useCache: boolean): { readonly requests: string[]; readonly rpc: CachedRpc } {
  const requests: string[] = [];
  const direct = {
    call: ({ name }: { name: string }) => Promise.resolve(void requests.push(`server ${name}`)),
    retain: ({ name }: { name: string }) => Promise.resolve(void requests.push(`retain ${name}`)),
  } as unknown as Rpc;
  const cache = {
    dependencyOf: ({ name }: { name: string }) => void requests.push(`dependency ${name}`),
    getRecent: ({ name }: { name: string }, { MaxAge }: { MaxAge: number }) => {
      requests.push(`cache ${name} ${MaxAge}`);
      return Promise.resolve(healthServiceNodes.reply.zero);
    },
    getFromLeader: ({ name }: { name: string }, { MaxAge }: { MaxAge: number }) => {
      requests.push(`leader ${name} ${MaxAge}`);
      return Promise.resolve(healthServiceNodes.reply.zero);
    },
  } as unknown as AgentCache;
  return { requests, rpc: new CachedRpc(direct, cache, () => ({ useCache, cacheMaxAgeMs: 5 })) };
}

test("serves cacheable RPCs from the cache", async () => {
  const { requests, rpc } = world(true);
  await rpc.retain(healthServiceNodes, stale);
  await rpc.call(healthServiceNodes, stale);
  await rpc.call(healthServiceNodes, { ...stale, AllowStale: false });
  expect(requests).toEqual([
    "cache health-services 5000000",
    "dependency health-services",
    "cache health-services 5000000",
    "leader health-services 5000000",
  ]);
});

test("sends everything to the servers when disabled", async () => {
  const { requests, rpc } = world(false);
  await rpc.retain(healthServiceNodes, stale);
  await rpc.call(healthServiceNodes, stale);
  expect(requests).toEqual(["retain Health.ServiceNodes", "server Health.ServiceNodes"]);
});
