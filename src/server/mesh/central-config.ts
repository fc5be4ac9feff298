/** Merges central configuration into proxy instances (`?merge-central-config`). */
import { configEntriesIndex, entriesOf } from "../../state/mesh/config-entries.ts";
import { mergeServiceConfig, queryFor } from "../../mesh/service-config/merge.ts";
import { resolveServiceConfig } from "../../mesh/service-config/resolve.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { ReadResult } from "../blocking.ts";
import { withStableIndex } from "../steady-read.ts";
import type { Scope } from "../../state/store/scope.ts";

/** The service kinds that central configuration applies to. */
const proxyKinds: ReadonlySet<string> = new Set([
  "connect-proxy",
  "mesh-gateway",
  "terminating-gateway",
  "ingress-gateway",
  "api-gateway",
]);

type MergeService = (service: NodeService) => NodeService;

/** Wraps a read so that `put` merges central configuration into its result, if requested. */
export function withCentralConfig<T>(
  isWanted: boolean,
  read: (scope: Scope) => ReadResult<T>,
  put: (found: T, merge: MergeService) => T,
): (scope: Scope) => ReadResult<T> {
  if (!isWanted) return read;
  const merged = (scope: Scope): ReadResult<T> => {
    const { index, value } = read(scope);
    const find = entriesOf(scope);
    const merge: MergeService = (service) =>
      proxyKinds.has(service.Kind)
        ? mergeServiceConfig(service, resolveServiceConfig(find, queryFor(service)))
        : service;
    return { index: Math.max(index, configEntriesIndex(scope)), value: put(value, merge) };
  };
  return withStableIndex(merged);
}
