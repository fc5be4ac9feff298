/** Cache types for all reads of DNS. A read that is absent here would wait for the servers during an outage. */
import { namespaceList } from "../../wire/namespaces/methods.ts";
import { peeringRead } from "../../wire/peering/methods.ts";
import {
  catalogListCache,
  catalogServiceCache,
  datacentersCache,
  gatewayServicesCache,
  healthServicesCache,
  nodeServicesCache,
  preparedQueryCache,
  type CacheableRequest,
  type CacheType,
} from "../../wire/rpc/cache-types.ts";
import { internalServiceGateways } from "../../wire/rpc/mesh-methods.ts";
import { catalogNodes, catalogVirtualIp } from "../../wire/rpc/methods.ts";

export type LookupType = CacheType<CacheableRequest, unknown>;

function watched<Q extends CacheableRequest, R>(
  type: CacheType<Q, R>,
  isMissing: (reply: R) => boolean,
): LookupType {
  return { ...type, isMissing } as unknown as LookupType;
}

/** For reads that cannot block, or that unrelated changes would wake. */
function polled<Q extends CacheableRequest, R>(
  type: Pick<CacheType<Q, R>, "name" | "method" | "keyOf">,
  isMissing: (reply: R) => boolean,
): LookupType {
  return watched<Q, R>(
    { ...type, isRefreshed: false, indexOf: () => 0, toCached: (reply) => reply },
    isMissing,
  );
}

const isEmpty = (rows: readonly unknown[] | null): boolean => (rows?.length ?? 0) === 0;

/** By method name. */
export const lookupTypes: ReadonlyMap<string, LookupType> = new Map(
  [
    watched(healthServicesCache, ({ Nodes }) => isEmpty(Nodes)),
    watched(nodeServicesCache, ({ NodeServices }) => !NodeServices?.Node),
    polled(preparedQueryCache, ({ Nodes }) => isEmpty(Nodes)),
    polled(catalogServiceCache, ({ ServiceNodes }) => isEmpty(ServiceNodes)),
    polled(catalogListCache, ({ Services }) => isEmpty(Object.keys(Services ?? {}))),
    polled(gatewayServicesCache, ({ Services }) => isEmpty(Services)),
    polled(datacentersCache, isEmpty),
    polled({ name: "catalog-nodes", method: catalogNodes, keyOf: ({ Filter }) => [Filter] }, ({ Nodes }) =>
      isEmpty(Nodes),
    ),
    polled(
      { name: "virtual-ip", method: catalogVirtualIp, keyOf: ({ ServiceName }) => [ServiceName] },
      (address) => address === "",
    ),
    polled(
      {
        name: "service-gateways",
        method: internalServiceGateways,
        keyOf: ({ ServiceName, ServiceKind, ServiceTags }) => [ServiceName, ServiceKind, ServiceTags],
      },
      ({ Nodes }) => isEmpty(Nodes),
    ),
    polled({ name: "namespaces", method: namespaceList, keyOf: () => [] }, ({ Namespaces }) =>
      isEmpty(Namespaces),
    ),
    polled(
      { name: "peering", method: peeringRead, keyOf: ({ Name }) => [Name] },
      ({ Peering }) => Peering === null,
    ),
  ].map((type) => [type.method.name, type]),
);
