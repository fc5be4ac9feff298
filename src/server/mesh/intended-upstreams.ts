/** `Internal.IntentionUpstreams*`: the upstreams that intentions allow. Source: Consul's internal_endpoint.go. */
import { visibleNames } from "./mesh-lists.ts";
import { filterSliced, mapSliced } from "../../lib/async/sliced-work.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import * as codes from "../../domain/errors/codes.ts";
import { allowsUnmatched } from "../../acl/access.ts";
import { qualify } from "../../domain/qualified-name.ts";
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
import { blockingRead, type SlicedRead } from "../blocking.ts";
import { intendedServices } from "./config/intended-services.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { AclFilter } from "../acl-filter.ts";
import { mayReadNamed } from "../../acl/declared-checks.ts";
import { withStableIndex } from "../steady-read.ts";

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
  const read: SlicedRead<readonly string[]> = (scope) =>
    cachedWork(scope, ["upstreams", requested], function* (recording) {
      const unrecorded = recording.unwatched("only changed content wakes the reader");
      const index = Math.max(
        configEntriesIndex(unrecorded),
        servicesIndexEverywhere(unrecorded),
        virtualIps.lastIndex(unrecorded),
      );
      return { index, value: yield* mapSliced(intendedServices(recording, requested), (one) => one.name) };
    });

  const stable = withStableIndex(read, {
    statesOf: (names) => filterSliced(names, (one) => mayReadNamed(caller.authorizer, one)),
  });
  const { value, meta } = await blockingRead({ server, caller }, request, stable);
  const aclFilter = new AclFilter(caller);
  return { Services: await caller.job.run(visibleNames(value, aclFilter)), ...aclFilter.markFiltered(meta) };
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
