/** Counts the Envoy routes of an `http-route`: one for each hostname, match and service of each rule. */
import { sizeOf } from "../../wire/namespaces/row-size.ts";
import type { HTTPRoute } from "../../wire/structs/config/gateway-routes.ts";

/** The figures of a route, by the names of their limits. */
export type RouteSize = Readonly<Record<"httpRouteCopies" | "httpRouteText", number>>;

export function routeSize({ Hostnames, Rules }: HTTPRoute): RouteSize {
  let copies = 0;
  let length = 0;
  for (const { Matches, Services, ...filters } of Rules ?? []) {
    const matches = Matches?.length || 1;
    const services = Services?.length || 1;
    copies += matches * services;
    length += matches * services * sizeOf(filters) + services * sizeOf(Matches) + matches * sizeOf(Services);
  }

  const hosts = Hostnames?.length || 1;
  return { httpRouteCopies: hosts * copies, httpRouteText: hosts * length };
}
