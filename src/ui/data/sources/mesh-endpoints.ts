import { toInstance, type Instance } from "../../../client/catalog/rows.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { listOf } from "../../../client/json/reader.ts";
import type { Source } from "../live.ts";

/** Lists the sidecars and native instances through which the mesh reaches a service. */
export function endpointsOf(service: string): Source<readonly Instance[]> {
  const request = apiRoute("GET /v1/health/connect/{service}", { service });
  return {
    key: `mesh endpoints:${service}`,
    // The topic covers the conventional name, and the refetch any other.
    topics: [`health:${service}-sidecar-proxy`],
    refetchMs: 10_000,
    read: (agent, options) => read(agent, request, { ...options, to: listOf(toInstance) }),
  };
}
