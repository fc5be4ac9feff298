/** `/v1/internal/service-virtual-ip`. Source: Consul's catalog_endpoint.go. */
import { virtualIpApi } from "../../wire/api/virtual-ips.ts";
import { ManualVirtualIpsRequest } from "../../wire/structs/virtual-ip.ts";
import { type Addressed, takeNamespace } from "../namespaces/tenancy.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { decodeStrictly } from "../request-fields.ts";
import { parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import type { HttpContext, Route, RoutedRequest } from "../types.ts";

async function parse(
  request: RoutedRequest,
  context: HttpContext,
): Promise<Addressed<ManualVirtualIpsRequest>> {
  return takeNamespace(request, parseJson(await request.body())).map((json) => {
    const given = decodeStrictly(ManualVirtualIpsRequest, json);
    const Datacenter = given.Datacenter || datacenterOf(request, context);
    return { ...given, Datacenter, Token: tokenOf(request) || given.Token };
  });
}

export const virtualIpRoutes: readonly Route[] = routesOf(virtualIpApi, {
  "/v1/internal/service-virtual-ip": { PUT: { parse } },
});
