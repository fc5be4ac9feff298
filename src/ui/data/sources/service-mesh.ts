/** Sources for one service's discovery chain, topology and linked services. */
import * as wireDiscoveryChain from "../../../wire/structs/discovery-chain.ts";
import {
  toChain,
  toLinkedService,
  toTopology,
  type Chain,
  type LinkedService,
  type Topology,
} from "../../../client/mesh/rows.ts";
import { listOf } from "../../../client/json/reader.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { pickOf } from "../../../client/json/derive.ts";
import type { Source } from "../live.ts";
import { sourceOf, entryTopics } from "./mesh.ts";

/** The topology also depends on the catalog. */
const meshTopics = ["config", "services"] as const;

/** Reads the discovery chain of a service. */
export function chainOf(service: string): Source<Chain> {
  const toAnswer = pickOf(wireDiscoveryChain.DiscoveryChainHttpResponse, { Chain: toChain });
  return sourceOf(`chain:${service}`, {
    topics: entryTopics,
    ...apiRoute("GET /v1/discovery-chain/{service}", { service }),
    to: (value) => toAnswer(value).Chain,
  });
}

/** Reads the upstreams and downstreams of a service. `kind` is the service kind of its instances. */
export function topologyOf({
  service,
  kind,
}: {
  readonly service: string;
  readonly kind: string;
}): Source<Topology> {
  return sourceOf(`topology:${kind}:${service}`, {
    needs: [{ Resource: "service" }, { Resource: "node" }],
    topics: meshTopics,
    ...apiRoute("GET /v1/internal/ui/service-topology/{service}", { service }),
    query: { kind },
    implied: "default",
    to: toTopology,
  });
}

/** Lists the services linked to a gateway. */
export function linkedServicesOf(gateway: string): Source<readonly LinkedService[]> {
  return sourceOf(`gateway:${gateway}`, {
    needs: [{ Resource: "service" }],
    topics: meshTopics,
    ...apiRoute("GET /v1/catalog/gateway-services/{gateway}", { gateway }),
    implied: "default",
    to: listOf(toLinkedService),
  });
}
