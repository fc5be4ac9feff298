/** `ConfigEntry.ResolveServiceConfig`. Source: Consul's config_endpoint.go. */
import { joinName } from "../../domain/qualified-name.ts";
import { configEntriesIndex, entriesOf } from "../../state/mesh/config-entries.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { sizeOf } from "../../wire/namespaces/row-size.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { FindEntry } from "../../mesh/chain/entries.ts";
import { resolveServiceConfig, type ServiceConfigQuery } from "../../mesh/service-config/resolve.ts";
import * as methods from "../../wire/rpc/config-entry-methods.ts";
import type { ServiceConfigResponse } from "../../wire/structs/service-config.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { requireStoredRead } from "./config/entry-authorization.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { withStableIndex } from "../steady-read.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Throws `RpcError` if the upstreams repeat too much. They share it in memory, but not in a reply. */
function resolveWithinLimit(find: FindEntry, query: ServiceConfigQuery): ServiceConfigResponse {
  const resolved = resolveServiceConfig(find, query);
  const size = (resolved.UpstreamConfigs ?? []).reduce((sum, { Config }) => sum + sizeOf(Config), 0);
  const problem = sizeProblem(sizeLimits.upstreamSettings, size);
  if (problem !== undefined) throw new RpcError(problem);
  return resolved;
}

const resolve = endpoint({
  method: methods.resolveServiceConfig,
  handle: async (server, request, caller) => {
    const read = (scope: Scope): ReadResult<ServiceConfigResponse> => {
      const query = { ...request, Namespace: scope.namespace };
      const find = entriesOf(scope);
      requireStoredRead(caller.authorizer, find, { service: joinName(query), kinds: ["service-defaults"] });
      return { value: resolveWithinLimit(find, query), index: configEntriesIndex(scope) };
    };
    const steady = withStableIndex(read, { statesOf: (config) => [config] });
    const { value, meta } = await blockingRead({ server, caller }, request, steady);
    return { ...value, ...meta };
  },
});

export const serviceConfigEndpoints: readonly AnyEndpoint[] = [resolve];
