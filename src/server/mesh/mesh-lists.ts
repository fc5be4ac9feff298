/** Service name lists for gateways, proxies and the web UI. Source: Consul's internal_endpoint.go. */
import { splitQualified } from "../../domain/qualified-name.ts";
import { listServices } from "../../state/catalog/reads.ts";
import { getPeering, listPeerings } from "../../state/peering/peerings.ts";
import { namesEverywhere, servicesIndexEverywhere } from "../../state/mesh/qualified-reads.ts";
import { importedWithVirtualIp } from "../../state/mesh/virtual-ips.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { sortedKeys } from "../../wire/schema/json-text.ts";
import {
  catalogServiceList,
  internalExportedServices,
  internalExportedToPeer,
  internalPeeredUpstreams,
} from "../../wire/rpc/mesh-methods.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../context.ts";
import { exportedServices } from "../peering/exports/exported-services.ts";
import { AclFilter } from "../acl-filter.ts";
import { withStableIndex } from "../steady-read.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadNamed } from "../../acl/declared-checks.ts";

/** Lists the services of all namespaces, for mesh gateways. */
const allServices = endpoint({
  method: catalogServiceList,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      index: servicesIndexEverywhere(scope),
      value: namesEverywhere(scope, (one) => sortedKeys(listServices(one, null))),
    }));
    const aclFilter = new AclFilter(caller, request.PeerName);
    return { Services: named(visible(aclFilter, value)), ...aclFilter.markFiltered(meta) };
  },
});

const exportedToAll = endpoint({
  method: internalExportedServices,
  handle: async (server, request, caller) => {
    const read = (scope: Scope): ReadResult<readonly ExportsToPeer[]> => {
      const peerings = listPeerings(scope);
      const lists = peerings.value.map(({ Name: peer }) => ({ peer, ...exportedNames(server, peer, scope) }));
      const index = Math.max(peerings.index, ...lists.map((list) => list.index));
      return { index, value: lists.map(({ peer, value: names }) => ({ peer, names })) };
    };
    const { value, meta } = await blockingRead(
      { server, caller },
      request,
      withStableIndex(read, JSON.stringify),
    );
    const aclFilter = new AclFilter(caller);
    const shown = value.map(({ peer, names }) => [peer, named(visible(aclFilter, names))] as const);
    return {
      Services: Object.fromEntries(shown.filter(([, names]) => names.length > 0)),
      ...aclFilter.markFiltered(meta),
    };
  },
});

interface ExportsToPeer {
  readonly peer: string;
  readonly names: readonly string[];
}

const exportedToOne = endpoint({
  method: internalExportedToPeer,
  handle: async (server, request, caller) => {
    const { PeerName: peer } = request;
    if (peer === "") throw new RpcError("must provide PeerName");
    const read = (scope: Scope): ReadResult<readonly string[] | null> => {
      const { index, value: peering } = getPeering(scope, peer);
      return peering === undefined ? { index, value: null } : exportedNames(server, peer, scope);
    };
    const { value, meta } = await blockingRead(
      { server, caller },
      request,
      withStableIndex(read, JSON.stringify),
    );
    const aclFilter = new AclFilter(caller);
    // Mesh operators must see all exports.
    const names = caller.authorizer.may("mesh:write") ? value : value && visible(aclFilter, value);
    return { Services: names && named(names), ...aclFilter.markFiltered(meta) };
  },
});

function exportedNames(
  { settings: { datacenter } }: ServerContext,
  peer: string,
  scope: Scope,
): ReadResult<readonly string[]> {
  const { index, value } = exportedServices(scope, { peer, datacenter });
  return { index, value: value.map(({ name }) => name) };
}

const visible = (aclFilter: AclFilter, names: readonly string[]): readonly string[] =>
  aclFilter.rows(names, mayReadNamed);

const named = (names: readonly string[]): readonly ReturnType<typeof splitQualified>[] =>
  names.map(splitQualified);

/** Intentions do not cross clusters, so any mesh service may have these as upstreams. */
const peeredUpstreams = endpoint({
  method: internalPeeredUpstreams,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const { index, services } = importedWithVirtualIp(scope);
      return { index, value: services };
    });
    return {
      Services: value.map(({ peer: Peer, name }) => ({ ServiceName: splitQualified(name), Peer })),
      ...meta,
    };
  },
});

export const meshListEndpoints: readonly AnyEndpoint[] = [
  allServices,
  exportedToAll,
  exportedToOne,
  peeredUpstreams,
];
