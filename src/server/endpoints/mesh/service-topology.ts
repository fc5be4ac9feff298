/** `Internal.ServiceTopology`. Source: Consul's internal_endpoint.go. */
import { allowsUnmatched } from "../../../acl/access.ts";
import { requirePermission } from "../../../acl/authorizer.ts";
import { configEntriesIndex } from "../../../state/mesh/config-entries.ts";
import { internalServiceTopology } from "../../../wire/rpc/mesh-methods.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { blockingRead } from "../../blocking.ts";
import { endpoint, type AnyEndpoint } from "../../context.ts";
import { serviceTopology } from "../../mesh/service-topology.ts";
import { AclFilter } from "../../acl-filter.ts";
import { mayReadInstance } from "../visible-rows.ts";

const kinds: readonly string[] = ["", "ingress-gateway", "api-gateway"];

const topology = endpoint({
  method: internalServiceTopology,
  handle: async (server, request, caller) => {
    const { ServiceName: service, ServiceKind: kind } = request;
    const { access, settings } = server;
    if (service === "") throw new RpcError("Must provide a service name");
    requirePermission(caller.authorizer, "service:read", service);
    if (!kinds.includes(kind)) throw new RpcError(`unsupported kind "${kind}"`);
    const isAllowedByDefault = allowsUnmatched(settings, access);
    const query = { service, kind, datacenter: settings.datacenter, isAllowedByDefault };
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      value: serviceTopology(scope, query),
      index: Math.max(configEntriesIndex(scope), scope.maxIndex("nodes", "services", "checks")),
    }));
    const aclFilter = new AclFilter(caller);
    const Upstreams = aclFilter.rows(value.Upstreams ?? [], mayReadInstance);
    const Downstreams = aclFilter.rows(value.Downstreams ?? [], mayReadInstance);
    const isComplete =
      Upstreams.length === value.Upstreams?.length && Downstreams.length === value.Downstreams?.length;
    // Services without instances appear only in these maps, so filter them by name.
    const named = <T>(byName: Readonly<Record<string, T>> | null): Readonly<Record<string, T>> =>
      aclFilter.map(byName ?? {}, (authorizer, name) => authorizer.may("service:read", name));
    return {
      ServiceTopology: {
        ...value,
        Upstreams,
        Downstreams,
        UpstreamDecisions: named(value.UpstreamDecisions),
        DownstreamDecisions: named(value.DownstreamDecisions),
        UpstreamSources: named(value.UpstreamSources),
        DownstreamSources: named(value.DownstreamSources),
      },
      FilteredByACLs: !isComplete,
      ...aclFilter.markFiltered(meta),
    };
  },
});

export const serviceTopologyEndpoints: readonly AnyEndpoint[] = [topology];
