import { expect, test } from "bun:test";
import { messageOf } from "../../lib/errors.ts";
import { noMetrics, type MetricLabel, type Metrics } from "../../lib/metrics.ts";
import { testMethod, testService } from "../../rpc/testing/kit.ts";
import { internalEventFire } from "../../wire/rpc/gossip-methods.ts";
import type { RpcService } from "../../rpc/service.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { catalogRegister, healthServiceNodes, kvsGet } from "../../wire/rpc/methods.ts";
import {
  IndexedCheckServiceNodes,
  RegisterRequest,
  ServiceSpecificRequest,
} from "../../wire/structs/catalog.ts";
import { IndexedDirEntries, KeyRequest } from "../../wire/kv/structs.ts";
import { MeteredService } from "./metered-service.ts";
import { RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import { discoveryChainGet } from "../../wire/rpc/discovery-chain-methods.ts";
import { DiscoveryChainRequest } from "../../wire/structs/discovery-chain.ts";

test("reads, blocking queries and writes are counted", async () => {
  const seen: string[] = [];
  const record =
    (kind: string) =>
    (name: string, value?: number, labels: readonly MetricLabel[] = []): void => {
      const shown = kind === "gauge" ? [String(value)] : [];
      seen.push([name, ...shown, ...labels.map((one) => one.value)].join(" "));
    };
  const metrics: Metrics = { count: record("count"), gauge: record("gauge"), timer: record("timer") };
  const replies: Readonly<Record<string, unknown>> = {
    "KVS.Get": IndexedDirEntries.zero,
    "Health.ServiceNodes": IndexedCheckServiceNodes.zero,
    "Catalog.Register": {},
  };
  const inner: RpcService = {
    methodNamed: () => undefined,
    methodAt: () => undefined,
    hasService: () => true,
    call: <_Q, R>(method: { readonly name: string }) => Promise.resolve(replies[method.name] as R),
    retain: <_Q, R>(method: { readonly name: string }) =>
      Promise.resolve({
        reply: replies[method.name] as R,
        dependency: { confirm: () => 0, [Symbol.dispose]: () => undefined },
      }),
  };
  const service = new MeteredService(inner, {
    clock: new ManualClock(),
    metrics,
    datacenter: "dc1",
    isLeader: () => true,
  });
  const taken = (): readonly string[] => seen.splice(0);

  await service.call(kvsGet, KeyRequest.zero);
  expect(taken()).toEqual(["rpc.query"]);
  const { dependency } = await service.retain(kvsGet, KeyRequest.zero);
  expect(taken()).toEqual(["rpc.query"]);
  await dependency?.confirm();
  expect(taken()).toEqual(["rpc.query"]);
  await service.call(kvsGet, { ...KeyRequest.zero, MinQueryIndex: 4, RequireConsistent: true });
  expect(taken()).toEqual([
    "rpc.query",
    "rpc.queries_blocking 1",
    "rpc.consistentRead",
    "rpc.queries_blocking 0",
  ]);
  await service.call(catalogRegister, RegisterRequest.zero);
  expect(taken()).toEqual(["catalog.register"]);
  await service.call(discoveryChainGet, DiscoveryChainRequest.zero);
  expect(taken()).toEqual(["rpc.query", "discovery_chain.get"]);
  const web = ServiceSpecificRequest.make({ ServiceName: "web", ServiceTags: ["b", "a"] });
  await service.call(healthServiceNodes, web);
  expect(taken()).toEqual([
    "rpc.query",
    "health.service.query web",
    "health.service.query-tags web a b",
    "health.service.not-found web",
  ]);
  await service.call(healthServiceNodes, { ...web, ServiceTags: null, Connect: true });
  expect(taken()).toContain("health.connect.query web");

  metrics.wantsTimer = () => true;
  await dependency?.confirm();
  expect(taken()).toContain("rpc.server.call KVS.Get false read net/rpc true false false dc1 local");
  const remote = { ...RegisterRequest.zero, Datacenter: "dc2" };
  await service.call(catalogRegister, remote);
  expect(taken().slice(1)).toEqual([
    "rpc.cross-dc dc2",
    "rpc.server.call Catalog.Register false write net/rpc true dc2 forwarded",
  ]);
  inner.call = () => Promise.reject(new RpcError("No path to datacenter"));
  await service.call(catalogRegister, remote).catch(String);
  expect(taken().slice(1)).toEqual(["rpc.server.call Catalog.Register true write net/rpc true  forwarded"]);
});

test("after `refuseWrites`, only reads reach the server", async () => {
  const methods = [catalogRegister, internalEventFire, kvsGet] as readonly RpcMethod<unknown, unknown>[];
  const service = new MeteredService(
    testService(methods.map((method) => testMethod(method, () => Promise.resolve("served")))),
    { clock: new ManualClock(), metrics: noMetrics, isLeader: () => true, datacenter: "dc1" },
  );

  service.refuseWrites();
  const outcomes = methods.map((method) => service.call(method, method.request.zero).catch(messageOf));

  expect(await Promise.all(outcomes)).toEqual(["No cluster leader", "No cluster leader", "served"]);
  expect(service.writeCount).toBe(0);
});
