/** Merges central configuration into proxy instances (`?merge-central-config`). */
import { configEntries, configEntriesIndex, entriesOf } from "../../state/mesh/config-entries.ts";
import { mergeServiceConfig, queryFor } from "../../mesh/service-config/merge.ts";
import { resolveServiceConfig } from "../../mesh/service-config/resolve.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { asSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { freezingRead } from "../../state/store/freezing-read.ts";
import type { SlicedRead } from "../blocking.ts";
import { withStableIndex, type Stability } from "../steady-read.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { sizeOf } from "../../wire/namespaces/row-size.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { proxyKinds } from "../../domain/well-known-names.ts";

export type MergeService = (service: NodeService) => NodeService;

interface Merging<T> extends Pick<Stability<T>, "statesOf"> {
  /** Returns the result with each of its services merged. */
  readonly put: (found: T, merge: MergeService) => SlicedWork<T>;
}

/**
 * Wraps a read so that central configuration is merged into its result. A long one depends on all config entries. The
 * read throws `RpcError` if the proxies would repeat too much: without their settings, they would be wrong.
 */
export function withCentralConfig<T>(read: SlicedRead<T>, { put, statesOf }: Merging<T>): SlicedRead<T> {
  const merged: SlicedRead<T> = (scope) =>
    freezingRead(scope, [configEntries.topic], function* (view) {
      const entriesIndex = configEntriesIndex(scope);
      const { index, value } = yield* asSliced(read(scope));
      let addedSize = 0;
      const merge: MergeService = (service) => {
        if (!proxyKinds.has(service.Kind)) return service;
        const result = mergeServiceConfig(
          service,
          resolveServiceConfig(entriesOf(view()), queryFor(service)),
        );
        addedSize += sizeOf(result.Proxy) - sizeOf(service.Proxy);
        const problem = sizeProblem(sizeLimits.mergedSettings, addedSize);
        if (problem !== undefined) throw new RpcError(problem);
        return result;
      };
      return { index: Math.max(index, entriesIndex), value: yield* put(value, merge) };
    });
  return withStableIndex(merged, { statesOf });
}
