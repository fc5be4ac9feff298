/** Service name lists for gateways, proxies and the web UI. Source: Consul's internal_endpoint.go. */
import { asSliced, flatMapSliced, mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { sortKeys } from "../../wire/schema/json-sliced.ts";
import { splitQualified } from "../../domain/qualified-name.ts";
import { collectServices } from "../../state/catalog/reads.ts";
import { getPeering, listPeerings } from "../../state/peering/peerings.ts";
import { servicesIndexEverywhere, collectNamesIn } from "../../state/mesh/qualified-reads.ts";
import { importedWithVirtualIp } from "../../state/mesh/virtual-ips.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  catalogServiceList,
  internalExportedServices,
  internalExportedToPeer,
  internalPeeredUpstreams,
} from "../../wire/rpc/mesh-methods.ts";
import { blockingRead, type ReadResult, withIndex, type SlicedRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../context.ts";
import { exportedServices } from "../peering/exports/exported-services.ts";
import { AclFilter } from "../acl-filter.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadNamed } from "../../acl/declared-checks.ts";
import { withStableIndex } from "../steady-read.ts";
import { probing } from "../../acl/authorizer.ts";

/** Lists the services of all namespaces, for mesh gateways. */
const allServices = endpoint({
  method: catalogServiceList,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      withIndex(servicesIndexEverywhere(scope), collectNamesIn(namespaceScopes(scope), sortedNames)),
    );
    const aclFilter = new AclFilter(caller, request.PeerName);
    return {
      Services: await caller.job.run(visibleNames(value, aclFilter)),
      ...aclFilter.markFiltered(meta),
    };
  },
});

function sortedNames(scope: Scope): SlicedWork<readonly string[]> {
  const listing = collectServices(scope, null);
  return (function* sort() {
    return yield* sortKeys(Object.keys(yield* listing));
  })();
}

const exportedToAll = endpoint({
  method: internalExportedServices,
  handle: async (server, request, caller) => {
    function* read(scope: Scope): SlicedWork<ReadResult<readonly ExportsToPeer[]>> {
      const peerings = listPeerings(scope);
      const listings = peerings.value.map(({ Name }) => [Name, exportedNames(server, Name, scope)] as const);
      let { index } = peerings;
      const value: ExportsToPeer[] = [];
      for (const [peer, listing] of listings) {
        const found = yield* listing;
        index = Math.max(index, found.index);
        value.push({ peer, names: found.value });
      }
      return { index, value };
    }

    const stable = withStableIndex(read, {
      statesOf: (lists) => flatMapSliced(lists, ({ peer, names }) => [{ peer }, ...names]),
    });
    const { value, meta } = await blockingRead({ server, caller }, request, stable);

    const aclFilter = new AclFilter(caller);
    aclFilter.pinPermissions();
    const shown: (readonly [string, Names])[] = [];
    for (const { peer, names } of value) {
      shown.push([peer, await caller.job.run(visibleNames(names, aclFilter))]);
    }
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
    const read: SlicedRead<readonly string[] | null> = (scope) => {
      const { index, value: peering } = getPeering(scope, peer);
      return peering === undefined ? { index, value: null } : exportedNames(server, peer, scope);
    };
    const stable = withStableIndex(read, { statesOf: (names) => names ?? [null] });
    const { value, meta } = await blockingRead({ server, caller }, request, stable);
    const aclFilter = new AclFilter(caller);
    // Mesh operators must see all exports.
    const applied = probing(caller.authorizer).may("mesh:write") ? undefined : aclFilter;
    return {
      Services: value && (await caller.job.run(visibleNames(value, applied))),
      ...aclFilter.markFiltered(meta),
    };
  },
});

/** Has recorded its dependencies when it returns. */
function exportedNames(
  { settings: { datacenter } }: ServerContext,
  peer: string,
  scope: Scope,
): SlicedWork<ReadResult<readonly string[]>> {
  const listing = exportedServices(scope, { peer, datacenter });
  return (function* names() {
    const { index, value } = yield* asSliced(listing);
    return { index, value: yield* mapSliced(value, ({ name }) => name) };
  })();
}

type Names = readonly ReturnType<typeof splitQualified>[];

/** Splits the qualified names that the filter keeps; all without one. */
export function visibleNames(names: readonly string[], aclFilter: AclFilter | undefined): SlicedWork<Names> {
  return mapSliced(aclFilter?.rows(names, { may: mayReadNamed }) ?? names, splitQualified);
}

/** Intentions do not cross clusters, so any mesh service may have these as upstreams. */
const peeredUpstreams = endpoint({
  method: internalPeeredUpstreams,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const { index, services } = importedWithVirtualIp(scope);
      const rows = mapSliced(services, ({ peer: Peer, name }) => ({
        ServiceName: splitQualified(name),
        Peer,
      }));
      return withIndex(index, rows);
    });
    return { Services: value, ...meta };
  },
});

export const meshListEndpoints: readonly AnyEndpoint[] = [
  allServices,
  exportedToAll,
  exportedToOne,
  peeredUpstreams,
];
