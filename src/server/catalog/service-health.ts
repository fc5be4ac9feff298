/** Joins the instances of one service with their checks, once for all readers. A large service is joined in slices. */
import { asSliced, filterSliced, forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { changedNodesSince, rejoinHealth, type HealthJoin } from "../../state/catalog/health.ts";
import { floorPercent, proxiesMaintenance } from "../../state/catalog/health-floors.ts";
import { metaMatcher, type MetaFilters } from "../../state/catalog/reads.ts";
import {
  lookUpService,
  type InstanceQuery,
  type ServiceLookup,
  readService,
} from "../../state/catalog/service-rows.ts";
import { catalogTopics, type ServiceRow } from "../../state/catalog/tables.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Earlier } from "../../state/store/read-cache.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { instanceId, type FloorRule } from "../../wire/summaries/healthy.ts";
import { shareWork, joinWork, SharedWork, type MaybeShared } from "../../lib/async/shared-work.ts";

/** `service` is in lower case, so that all spellings share one result. */
export interface HealthQuery extends InstanceQuery {
  readonly meta: MetaFilters;
}

/** The instances that a query selects, and the minimum healthy share of their service. */
export interface Selection {
  readonly nodes: readonly CheckServiceNode[];
  readonly rule?: FloorRule | undefined;
}

/** `all` has the instances before the node metadata filter. */
export type Joined = Selection & HealthJoin;

export interface ServiceHealth {
  /** Holds the state at the time of the read, whenever it completes. */
  readonly result: MaybeShared<Joined>;
  /** See `ServiceLookup`. */
  readonly samples: readonly ServiceRow[];
  /** The join that `result` takes its unchanged instances from. Cleared once `result` is complete. */
  base: Earlier<MaybeShared<Joined>> | undefined;
}

/** Records all dependencies at once. Returns `undefined` for a service without instances, except in a Connect query. */
export function serviceHealth(scope: Scope, query: HealthQuery): ServiceHealth | undefined {
  return scope.incremental<HealthQuery, ServiceHealth | undefined>(
    "health",
    query,
    (recording, _, earlier) => {
      const lookup = lookUpService(recording, { ...query, health: true });
      if (lookup.count === 0 && !query.connect) return undefined;

      const percent = recording.peerName === "" ? floorPercent(recording, query.service) : 0;
      // A proxy depends on the maintenance of the instance behind it.
      if (percent > 0) recording.dependOn(catalogTopics.healthOf(query.service));

      // Building on a pending rejoin would chain one join for each commit, so this one shares its base.
      const base = earlier?.value && (earlier.value.base ?? { ...earlier, value: earlier.value.result });
      const changed = base && changedNodesSince(base, lookup.count);
      const reused = base && changed && { instances: asSliced(joinWork<Joined>(base.value)), changed };
      const result = shareWork<Joined>(
        readService(lookup, (rows) => select(rejoinHealth(rows, reused), rows, { ...query, percent })),
      );
      if (!(result instanceof SharedWork)) return { result, samples: lookup.samples, base: undefined };

      const health: ServiceHealth = { result, samples: lookup.samples, base: reused && base };
      result.whenComplete(() => {
        health.base = undefined;
      });
      return health;
    },
  );
}

function* select(
  joining: SlicedWork<HealthJoin>,
  { view }: ServiceLookup,
  { service, meta, percent }: HealthQuery & { readonly percent: number },
): SlicedWork<Joined> {
  const { all, isInNodeOrder } = yield* joining;
  const matches = metaMatcher(meta);
  const nodes = meta === null ? all : yield* filterSliced(all, ({ Node: node }) => matches(node?.Meta));
  if (percent === 0) return { all, isInNodeOrder, nodes, rule: undefined };
  const drained = new Set<string>();
  yield* forEachSliced(nodes, (one) => proxiesMaintenance(view(), one) && drained.add(instanceId(one)));
  return {
    all,
    isInNodeOrder,
    nodes,
    rule: { Service: foldName(service), MinHealthyPercent: percent, drained },
  };
}
