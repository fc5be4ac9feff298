/** `ConfigEntry.ResolveServiceConfig`. Source: Consul's config_endpoint.go. */
import { joinName } from "../../domain/qualified-name.ts";
import { configEntriesIndex, entriesOf } from "../../state/mesh/config-entries.ts";
import { checkUpstreamSettings } from "../../mesh/service-config/merge.ts";
import { resolveServiceConfig } from "../../mesh/service-config/resolve.ts";
import * as methods from "../../wire/rpc/config-entry-methods.ts";
import type { ServiceConfigResponse } from "../../wire/structs/service-config.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { requireStoredRead } from "./config/entry-authorization.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { withStableIndex } from "../steady-read.ts";
import type { Scope } from "../../state/store/scope.ts";

const resolve = endpoint({
  method: methods.resolveServiceConfig,
  handle: async (server, request, caller) => {
    const read = (scope: Scope): ReadResult<ServiceConfigResponse> => {
      const query = { ...request, Namespace: scope.namespace };
      const find = entriesOf(scope);
      requireStoredRead(caller.authorizer, find, { service: joinName(query), kinds: ["service-defaults"] });
      const value = resolveServiceConfig(find, query);
      checkUpstreamSettings(value.UpstreamConfigs ?? []);
      return { value, index: configEntriesIndex(scope) };
    };
    const steady = withStableIndex(read, { statesOf: (config) => [config] });
    const { value, meta } = await blockingRead({ server, caller }, request, steady);
    return { ...value, ...meta };
  },
});

export const serviceConfigEndpoints: readonly AnyEndpoint[] = [resolve];
