/** `Internal.ServiceTopology`. Source: Consul's internal_endpoint.go. */
import { allowsUnmatched } from "../../acl/access.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { configEntriesIndex } from "../../state/mesh/config-entries.ts";
import { indexOfNames } from "../../state/mesh/qualified-reads.ts";
import { internalServiceTopology } from "../../wire/rpc/mesh-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { mayReadAnyInstance } from "./instances.ts";
import { serviceTopology } from "./service-topology.ts";
import { AclFilter } from "../acl-filter.ts";
import { stableAcrossNamespaces } from "../steady-read.ts";
import { mayReadNamed } from "../../acl/declared-checks.ts";

const kinds: readonly string[] = ["", "ingress-gateway", "api-gateway"];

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
    const read = stableAcrossNamespaces((scope) => {
      const found = serviceTopology(scope, query);
      const names = Object.keys({ ...found.UpstreamSources, ...found.DownstreamSources }).filter((name) =>
        mayReadNamed(caller.authorizer, name),
      );
      return {
        value: found,
        index: Math.max(configEntriesIndex(scope), indexOfNames(scope, [query.service, ...names])),
      };
    });
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    const aclFilter = new AclFilter(caller);
    const Upstreams = aclFilter.rows(value.Upstreams ?? [], mayReadAnyInstance);
    const Downstreams = aclFilter.rows(value.Downstreams ?? [], mayReadAnyInstance);
    const isComplete =
      Upstreams.length === value.Upstreams?.length && Downstreams.length === value.Downstreams?.length;
    // Services without instances appear only in these maps, so filter them by name.
    const named = <T>(byName: Readonly<Record<string, T>> | null): Readonly<Record<string, T>> =>
      aclFilter.map(byName ?? {}, mayReadNamed);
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
