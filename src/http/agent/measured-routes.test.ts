import { expect, test } from "bun:test";
import { systemClock } from "../../runtime/clock.ts";
import { noMetrics, type MetricLabel, type Metrics } from "../../lib/metrics.ts";
import { measuredRoutes } from "./measured-routes.ts";
import type { HttpContext, HttpResponse, RoutedRequest } from "../types.ts";

test("routes report their latency, and catalog routes also count outcomes", async () => {
  const seen: string[] = [];
  const record = (name: string, labels: readonly MetricLabel[] = []): void => {
    seen.push(`${name} ${labels.map(({ value }) => value).join(" ")}`);
  };
  const metrics: Metrics = {
    count: (name, _by, labels) => record(name, labels),
    gauge: (name, _value, labels) => record(name, labels),
    timer: (name, _ms, labels) => record(name, labels),
  };
  const response: HttpResponse = { status: 200, headers: {}, body: "" };
  const routes = measuredRoutes(
    [
      { pattern: "/v1/kv/", methods: ["GET"], handle: () => response },
      { pattern: "/v1/catalog/nodes", methods: ["GET"], handle: () => Promise.resolve(response) },
      {
        pattern: "/v1/catalog/register",
        methods: ["PUT"],
        handle: () => Promise.reject(new Error("no leader")),
      },
    ],
    { clock: systemClock, metrics, nodeName: "n1" },
  );
  const request = { method: "GET" } as RoutedRequest;
  const context = { metrics } as HttpContext;
  const [kv, nodes, register] = routes;
  expect(kv?.handle(request, context)).toBe(response);
  expect(await nodes?.handle(request, context)).toBe(response);
  const failed = Promise.resolve(register?.handle({ ...request, method: "PUT" }, context));
  expect(await failed.catch((error: unknown) => String(error))).toBe("Error: no leader");
  expect(seen).toEqual([
    "api.http GET v1_kv_",
    "client.api.catalog_nodes n1",
    "client.api.success.catalog_nodes n1",
    "api.http GET v1_catalog_nodes",
    "client.api.catalog_register n1",
    "client.rpc.error.catalog_register n1",
    "api.http PUT v1_catalog_register",
  ]);
});

test("a handler that throws at once is timed too", () => {
  const timers: string[] = [];
  const metrics: Metrics = { ...noMetrics, timer: (name: string) => void timers.push(name) };
  const handle = (): never => {
    throw new Error("denied");
  };
  const [route] = measuredRoutes([{ pattern: "/v1/kv/", methods: ["GET"], handle }], {
    clock: systemClock,
    metrics,
    nodeName: "n1",
  });
  const context = { metrics } as HttpContext;
  expect(() => route?.handle({ method: "GET" } as RoutedRequest, context)).toThrow("denied");
  expect(timers).toEqual(["api.http"]);
});
