/** `Internal.IntentionUpstreams*`: the upstreams that intentions allow. Source: Consul's internal_endpoint.go. */
import * as codes from "../../domain/errors/codes.ts";
import { allowsUnmatched } from "../../acl/access.ts";
import { qualify, splitQualified } from "../../domain/qualified-name.ts";
import { configEntriesIndex } from "../../state/mesh/config-entries.ts";
import { servicesIndexEverywhere } from "../../state/mesh/qualified-reads.ts";
import { virtualIps } from "../../state/mesh/virtual-ips.ts";
import {
  internalIntentionUpstreams,
  internalIntentionUpstreamsDestination,
} from "../../wire/rpc/mesh-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import type { IndexedServiceList } from "../../wire/structs/mesh.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { intendedServices } from "./config/intended-services.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { AclFilter } from "../acl-filter.ts";
import { withStableIndex } from "../steady-read.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadNamed } from "../../acl/declared-checks.ts";

interface UpstreamQuery {
  readonly server: ServerContext;
  readonly caller: Caller;
  readonly toDestinations: boolean;
}

async function upstreams(
  { server, caller, toDestinations }: UpstreamQuery,
  request: ServiceSpecificRequest,
): Promise<IndexedServiceList> {
  const { access, authority } = server;
  const name = qualify(caller.scope.namespace, request.ServiceName);
  if (authority === undefined) throw new RpcError(codes.connectOff.text);
  if (name === "") throw new RpcError("Must provide a service name");
  const isAllowedByDefault = allowsUnmatched(server.settings, access);
  const requested = { side: "source", name, toDestinations, isAllowedByDefault } as const;
  // Cached for all instances of a service. The index is that of the computation, so they block until the next change.
  const read = (scope: Scope): ReadResult<readonly string[]> =>
    scope.cached("upstreams", requested, (scope, requested) => {
      const unrecorded = scope.unwatched("only changed content wakes the reader");
      return {
        value: intendedServices(scope, requested).map((one) => one.name),
        index: Math.max(
          configEntriesIndex(unrecorded),
          servicesIndexEverywhere(unrecorded),
          virtualIps.lastIndex(unrecorded),
        ),
      };
    });
  const steady = withStableIndex(read, (names) =>
    names.filter((one) => mayReadNamed(caller.authorizer, one)).join("\n"),
  );
  const { value, meta } = await blockingRead({ server, caller }, request, steady);
  const aclFilter = new AclFilter(caller);
  const visible = aclFilter.rows(value, mayReadNamed);
  return { Services: visible.map(splitQualified), ...aclFilter.markFiltered(meta) };
}

const toServices = endpoint({
  method: internalIntentionUpstreams,
  handle: (server, request, caller) => upstreams({ server, caller, toDestinations: false }, request),
});

const toDestinations = endpoint({
  method: internalIntentionUpstreamsDestination,
  handle: (server, request, caller) => upstreams({ server, caller, toDestinations: true }, request),
});

export const intendedUpstreamsEndpoints: readonly AnyEndpoint[] = [toServices, toDestinations];
