/** `/v1/internal/federation-state…`. Source: Consul's HTTP API. */
import { federationStatesApi } from "../../wire/api/federation-states.ts";
import { requiredPathName } from "../catalog/discovery.ts";
import { datacenterOf } from "../read-params.ts";
import { routesOf } from "../table-routes.ts";
import type { Route } from "../types.ts";

export const federationStateRoutes: readonly Route[] = routesOf(federationStatesApi, {
  "/v1/internal/federation-state/{datacenter}": {
    GET: {
      // In this request, `Datacenter` is the subject.
      parse: (request, context) => ({
        Datacenter: requiredPathName(request, "Missing datacenter name"),
        TargetDatacenter: datacenterOf(request, context),
      }),
    },
  },
});
