/** Queries the healthy instances of a service. */
import type { RoutePath } from "../client/http/route.ts";
import type { RouteCall } from "./route-call.ts";
import type { CheckServiceNode } from "./routes.schema.ts";
import type { Instance, InstanceOptions } from "./service-types.ts";
import type { Exchange } from "./exchange.ts";

export function instancesCall(service: string, { tag, filter, peer }: InstanceOptions): RouteCall {
  const parameters = { service, passing: true, tag, filter, peer };
  return { method: "GET", path: "/v1/health/service/{service}" satisfies RoutePath, parameters };
}

/** Converts the response to `instancesCall`. */
export function toInstances(rows: unknown, options: InstanceOptions, exchange: Exchange): Instance[] {
  const datacenter = exchange.datacenter(options);
  const { port: portName, scheme = "http", peer = "" } = options;

  const instances = ((rows ?? []) as readonly CheckServiceNode[]).flatMap(({ Node, Service }) => {
    if (Node === null || Service === null) return [];
    const named = Service.Ports ?? [];
    const port =
      portName === undefined ? (Service.Port ?? 0) : named.find(({ Name }) => Name === portName)?.Port;
    if (port === undefined) return [];

    const address = Service.Address === "" ? Node.Address : Service.Address;
    const host = address.includes(":") && !address.startsWith("[") ? `[${address}]` : address;
    return {
      id: Service.ID,
      node: Node.Node,
      namespace: Service.Namespace ?? "default",
      datacenter: peer === "" && datacenter !== "" ? datacenter : Node.Datacenter,
      ...(peer === "" ? {} : { peer }),
      address,
      port,
      ports: Object.fromEntries(named.map(({ Name, Port }) => [Name, Port])),
      url: port === 0 ? `${scheme}://${host}` : `${scheme}://${host}:${port}`,
      tags: Service.Tags ?? [],
      meta: Service.Meta ?? {},
      weight: Service.Weights?.Passing ?? 1,
    };
  });

  if (datacenter === "") for (const one of instances) exchange.localInstances.add(one);
  return instances;
}
