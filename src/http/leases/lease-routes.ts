/** `/v1/lease/…`: registration without an agent. */
import { leaseApi } from "../../wire/api/external.ts";
import type { LeaseRegisterRequest, LeaseRequest, LeaseUpdateRequest } from "../../wire/leases/structs.ts";
import { leaseBody, serviceUpdateBody, updateBody } from "../agent/agent-body.ts";
import { pathSuffix } from "../request-fields.ts";
import { routesOf } from "../table-routes.ts";
import type { Route, RoutedRequest } from "../types.ts";
import type { Addressed } from "../namespaces/tenancy.ts";

const bodyBytesMax = 64 * 1024;

async function parseRegistration(
  request: RoutedRequest,
): Promise<Addressed<Partial<typeof LeaseRegisterRequest.zero>>> {
  return leaseBody(request, await request.body(bodyBytesMax)).map((given) => ({
    Registration: { ...given, Address: given.Address || given.Service.Address || request.remoteAddress },
  }));
}

async function parseRenewal(request: RoutedRequest): Promise<Partial<LeaseRequest>> {
  const bytes = await request.body(bodyBytesMax);
  const given = bytes.length === 0 ? undefined : updateBody(bytes);
  return { ID: pathSuffix(request), Status: given?.status ?? "", Output: given?.output ?? "" };
}

async function parseUpdate(request: RoutedRequest): Promise<Partial<typeof LeaseUpdateRequest.zero>> {
  return { ID: pathSuffix(request), Update: await serviceUpdateBody(request) };
}

export const leaseRoutes: readonly Route[] = routesOf(leaseApi, {
  "/v1/lease/register": { PUT: { parse: parseRegistration } },
  "/v1/lease/renew/{id}": { PUT: { parse: parseRenewal } },
  "/v1/lease/update/{id}": { PUT: { parse: parseUpdate } },
});
