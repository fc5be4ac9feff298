/** `Internal.ServiceTopology`. Source: Consul's internal_endpoint.go. */
import type { ServiceTopology } from "../../wire/structs/mesh.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { frozenMesh, isLargeMesh } from "./mesh-view.ts";
import { completeWork, forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { allowsUnmatched } from "../../acl/access.ts";
import { qualify, namespacePart } from "../../domain/qualified-name.ts";
import { configEntriesIndex } from "../../state/mesh/config-entries.ts";
import { indexOfNames } from "../../state/mesh/qualified-reads.ts";
import { internalServiceTopology } from "../../wire/rpc/mesh-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { mayReadAnyInstance } from "./instances.ts";
import { serviceTopology, type TopologyQuery } from "./service-topology.ts";
import { AclFilter } from "../acl-filter.ts";
import { mayReadNamed } from "../../acl/declared-checks.ts";
import { withStableIndex } from "../steady-read.ts";

const kinds: readonly string[] = ["", "ingress-gateway", "api-gateway"];

function* readTopology(
  scope: Scope,
  query: TopologyQuery,
  authorizer: Authorizer,
): SlicedWork<ReadResult<ServiceTopology>> {
  const value = yield* serviceTopology(scope, query);
  const byNamespace = new Map<string, string>();
  yield* forEachSliced(Object.keys({ ...value.UpstreamSources, ...value.DownstreamSources }), (name) => {
    if (mayReadNamed(authorizer, name)) byNamespace.set(namespacePart(name), name);
  });
  const index = indexOfNames(scope, [query.service, ...byNamespace.values()]);
  return { value, index: Math.max(configEntriesIndex(scope), index) };
}

/** Lists the instances one by one, so that their comparison can pause. */
function statesOf({ Upstreams, Downstreams, ...rest }: ServiceTopology): readonly unknown[] {
  return [...(Upstreams ?? []), rest, ...(Downstreams ?? [])];
}

const topology = endpoint({
  method: internalServiceTopology,
  validate: (_server, { ServiceName }) => {
    if (ServiceName === "") throw new RpcError("Must provide a service name");
  },
  handle: async (server, request, caller) => {
    const { ServiceName: service, ServiceKind: kind } = request;
    const { access, settings } = server;
    if (!kinds.includes(kind)) throw new RpcError(`unsupported kind "${kind}"`);

    const isAllowedByDefault = allowsUnmatched(settings, access);
    const query = {
      service: qualify(caller.scope.namespace, service),
      kind,
      datacenter: settings.datacenter,
      isAllowedByDefault,
    };
    const read = withStableIndex(
      (scope) =>
        isLargeMesh(scope)
          ? readTopology(frozenMesh(scope), query, caller.authorizer)
          : completeWork(readTopology(scope, query, caller.authorizer)),
      { statesOf, applies: (scope) => scope.hasNamespaces || isLargeMesh(scope) },
    );
    const { value, meta } = await blockingRead({ server, caller }, request, read);

    const aclFilter = new AclFilter(caller);
    aclFilter.pinPermissions();
    const Upstreams = await caller.job.run(
      aclFilter.rows(value.Upstreams ?? [], { may: mayReadAnyInstance }),
    );
    const Downstreams = await caller.job.run(
      aclFilter.rows(value.Downstreams ?? [], {
        may: mayReadAnyInstance,
      }),
    );
    const isComplete =
      Upstreams.length === value.Upstreams?.length && Downstreams.length === value.Downstreams?.length;

    // Services without instances appear only in these maps, so filter them by name.
    const named = async <T>(
      byName: Readonly<Record<string, T>> | null,
    ): Promise<Readonly<Record<string, T>>> =>
      Object.fromEntries(
        await caller.job.run(
          aclFilter.rows(Object.entries(byName ?? {}), {
            may: (authorizer, [name]) => mayReadNamed(authorizer, name),
          }),
        ),
      );

    return {
      ServiceTopology: {
        ...value,
        Upstreams,
        Downstreams,
        UpstreamDecisions: await named(value.UpstreamDecisions),
        DownstreamDecisions: await named(value.DownstreamDecisions),
        UpstreamSources: await named(value.UpstreamSources),
        DownstreamSources: await named(value.DownstreamSources),
      },
      FilteredByACLs: !isComplete,
      ...aclFilter.markFiltered(meta),
    };
  },
});

export const serviceTopologyEndpoints: readonly AnyEndpoint[] = [topology];
