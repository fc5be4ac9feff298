/** Route metrics: latency for all routes, and request and error counters for the catalog. */
import type { Clock } from "../../lib/clock.ts";
import type { MetricLabel, Metrics } from "../../lib/metrics.ts";
import type { catalogApi } from "../../wire/api/catalog.ts";
import { patternOf } from "../table-routes.ts";
import type { HttpContext, HttpResponse, RoutedRequest, Route } from "../types.ts";

export interface MeasuredBy {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly nodeName: string;
}

/** Metric names of the catalog paths. Source: Consul's catalog_endpoint.go. */
const catalogNames: Readonly<Record<keyof typeof catalogApi.paths, string>> = {
  "/v1/catalog/register": "catalog_register",
  "/v1/catalog/deregister": "catalog_deregister",
  "/v1/catalog/datacenters": "catalog_datacenters",
  "/v1/catalog/nodes": "catalog_nodes",
  "/v1/catalog/services": "catalog_services",
  "/v1/catalog/service/{service}": "catalog_service_nodes",
  "/v1/catalog/connect/{service}": "catalog_connect_service_nodes",
  "/v1/catalog/node/{node}": "catalog_node_services",
  "/v1/catalog/node-services/{node}": "catalog_node_service_list",
  "/v1/catalog/gateway-services/{gateway}": "catalog_gateway_services",
};
const counted = new Map(Object.entries(catalogNames).map(([path, name]) => [patternOf(path), name]));

/** Wraps routes with the `api.http` timer. A streaming response is timed until it starts. */
export function measuredRoutes(routes: readonly Route[], by: MeasuredBy): readonly Route[] {
  return routes.map((route) => {
    const name = counted.get(route.pattern);
    return timed(name === undefined ? route : countedRoute(route, name, by), by);
  });
}

type Handle = Route["handle"];

function timed(route: Route, { clock }: MeasuredBy): Route {
  const path = route.pattern.slice(1).replaceAll("/", "_");
  const labels = new Map<string, readonly MetricLabel[]>();
  const done = (method: string, startMs: number, { metrics }: HttpContext): void => {
    let known = labels.get(method);
    if (known === undefined) {
      known = [
        { name: "method", value: method },
        { name: "path", value: path },
      ];
      labels.set(method, known);
    }
    metrics.timer("api.http", clock.monotonicMs() - startMs, known);
  };

  return withHandle(route, (request, context) => {
    const startMs = clock.monotonicMs();
    const succeeded = (response: HttpResponse): HttpResponse => {
      done(request.method, startMs, context);
      return response;
    };
    const failed = (error: unknown): never => {
      done(request.method, startMs, context);
      throw error;
    };

    let response: ReturnType<Handle>;
    try {
      response = route.handle(request, context);
    } catch (error) {
      return failed(error);
    }

    // `finally` would add three promises to the response's path instead of one.
    return response instanceof Promise ? response.then(succeeded, failed) : succeeded(response);
  });
}

function countedRoute(route: Route, name: string, { metrics, nodeName }: MeasuredBy): Route {
  const labels = [{ name: "node", value: nodeName }];
  for (const prefix of ["client.api", "client.api.success", "client.rpc.error"]) {
    metrics.declareCounter?.(`${prefix}.${name}`, labels);
  }
  const failed = (error: unknown): never => {
    metrics.count(`client.rpc.error.${name}`, 1, labels);
    throw error;
  };
  return withHandle(route, (request, context) => {
    const settled = (response: HttpResponse): HttpResponse => {
      if (response.status < 400) context.metrics.count(`client.api.success.${name}`, 1, labels);
      return response;
    };
    context.metrics.count(`client.api.${name}`, 1, labels);
    return respond(route, { request, context }).then(settled, failed);
  });
}

async function respond(
  route: Route,
  { request, context }: { readonly request: RoutedRequest; readonly context: HttpContext },
): Promise<HttpResponse> {
  return route.handle(request, context);
}

function withHandle(route: Route, handle: Handle): Route {
  return { ...route, handle };
}
