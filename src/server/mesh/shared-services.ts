/** Lists the services that the cluster exports to peers and imports from them. */
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import {
  asSliced,
  type SlicedWork,
  concatSliced,
  forEachSliced,
  mapSliced,
} from "../../lib/async/sliced-work.ts";
import { isPeeringLive } from "../../domain/peering-state.ts";
import { collectMeshServices, collectNamesOfKinds } from "../../state/catalog/reads.ts";
import { listPeerings } from "../../state/peering/peerings.ts";
import { servicesIndexEverywhere } from "../../state/mesh/qualified-reads.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { resolvedExports, resolvedImports } from "../../wire/rpc/shared-service-methods.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { byBytes } from "../../wire/schema/json-text.ts";
import type { DCSpecificRequest } from "../../wire/structs/common.ts";
import { ImportedService, ResolvedExportedService } from "../../wire/structs/shared-services.ts";
import { blockingRead, type ReadMeta, type ReadResult, type SlicedRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { exportsByService } from "../peering/exports/exported-services.ts";
import { repeatedRowFilter } from "../endpoints/filter.ts";
import type { Scope } from "../../state/store/scope.ts";
import { withStableIndex } from "../steady-read.ts";
import { filterRows } from "../../acl/visible.ts";

function listEndpoint<Row>(
  method: RpcMethod<DCSpecificRequest, ReadMeta & { readonly Services: readonly Row[] | null }>,
  row: Codec<Row>,
  list: SlicedRead<readonly Row[]>,
): AnyEndpoint {
  return endpoint({
    method,
    handle: async (server, request, caller) => {
      const filter = repeatedRowFilter({ server, caller }, request, row);
      function* read(scope: Scope): SlicedWork<ReadResult<readonly Row[]>> {
        const { index, value } = yield* asSliced(list(scope));
        return { index, value: yield* filterRows(value, filter) };
      }
      const stable = withStableIndex(read, { statesOf: (rows) => rows });
      const { value, meta } = await blockingRead({ server, caller }, request, stable);
      return { Services: value, ...meta };
    },
  });
}

/** A service that the peer defines only by routing entries arrives as a proxy without instances of its own. */
function* importedServices(scope: Scope): SlicedWork<ReadResult<readonly ImportedService[]>> {
  const peerings = listPeerings(scope);
  let { index } = peerings;
  const parts = peerings.value.filter(isPeeringLive).flatMap(({ Name: SourcePeer }) => {
    const rows = scope.peer(SourcePeer);
    index = Math.max(index, servicesIndexEverywhere(rows));
    return namespaceScopes(rows).map((one) =>
      mapSliced(
        distinct(concatSliced([collectNamesOfKinds(one, [""]), collectMeshServices(one)])),
        (Service) => one.own<ImportedService>({ Service, SourcePeer }),
      ),
    );
  });
  const value = yield* sortSliced(
    yield* concatSliced(parts),
    (a, b) => byBytes(a.Service, b.Service) || byBytes(a.SourcePeer, b.SourcePeer),
  );
  return { index, value };
}

function* distinct(listing: SlicedWork<readonly string[]>): SlicedWork<readonly string[]> {
  const names = new Set<string>();
  yield* forEachSliced(yield* listing, (name) => names.add(name));
  return [...names];
}

export const sharedServiceEndpoints: readonly AnyEndpoint[] = [
  listEndpoint(resolvedExports, ResolvedExportedService, exportsByService),
  listEndpoint(resolvedImports, ImportedService, importedServices),
];
