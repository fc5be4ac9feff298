/** Joins the map's sources into the live call graph. */
import { useMemo } from "preact/hooks";
import type { Live } from "../../data/live.ts";
import { nonPassingChecks, services } from "../../data/sources/health.ts";
import { decisionOn, healthIn, ratesOf, routingEntries } from "../../data/sources/map.ts";
import { intentions } from "../../data/sources/mesh.ts";
import {
  defaultProbe,
  meshGraph,
  otherNamespaces,
  withDefaultPolicy,
  withHealth,
  type Graph,
} from "../../model/map/graph.ts";
import { hasPrometheus } from "../../model/metrics-provider.ts";
import { healthOfServices } from "../../model/health/service-health.ts";
import { useExplained } from "../../parts/loaded.tsx";
import { useUi } from "../../parts/ui.ts";
import { useLive } from "../../parts/hooks/use-live.ts";

export interface LiveGraph {
  /** Undefined until all sources of its shape have answered, so that the layout does not jump. */
  readonly graph: Graph | undefined;
  /** The source whose state the page shows. */
  readonly awaited: Live<unknown>;
  readonly hasRates: boolean;
  /** Optional sources that failed. */
  readonly lacks: readonly ("noRates" | "noIntentions")[];
}

const hasFailed = (live: Live<unknown>): boolean => live.freshness.value.problem !== undefined;

export function useGraph(): LiveGraph {
  const { router, config } = useUi();
  const { datacenter } = router.address.value;
  const liveServices = useLive(services);
  const liveIntentions = useLive(intentions);
  const liveEntries = useLive(routingEntries);
  const liveRates = useLive(ratesOf(datacenter, hasPrometheus(config)));
  // The map names the lack of rates itself.
  useExplained(liveRates.freshness.value.problem);
  const checks = useLive(nonPassingChecks).value.value;

  const [summaries, known, entries] = [
    liveServices.value.value,
    liveIntentions.value.value,
    liveEntries.value.value,
  ];
  // Old rates would pass for live ones.
  const rates = hasFailed(liveRates) ? undefined : liveRates.value.value;
  const pending = [liveIntentions, liveEntries].find(
    (live) => live.value.value === undefined && !hasFailed(live),
  );
  const isPartial = [liveServices, liveIntentions].some(({ freshness }) => freshness.value.isFiltered);

  const undecided = useMemo(
    () =>
      summaries === undefined || pending !== undefined
        ? undefined
        : meshGraph({
            datacenter,
            namespace: router.namespace,
            rows: healthOfServices(summaries, checks),
            intentions: known,
            entries: entries ?? [],
            rates,
            isPartial,
          }),
    [summaries, checks, known, entries, rates, isPartial, pending],
  );

  const isAllowed = useLive(decisionOn(undecided && defaultProbe(undecided))).value.value?.Allowed;
  const liveOthers = useLive(healthIn(undecided === undefined ? [] : otherNamespaces(undecided)));
  const others = hasFailed(liveOthers) ? undefined : liveOthers.value.value;

  return {
    graph: useMemo(
      () => undecided && withHealth(withDefaultPolicy(undecided, isAllowed), others),
      [undecided, isAllowed, others],
    ),
    awaited: summaries === undefined ? liveServices : (pending ?? liveServices),
    hasRates: rates !== undefined,
    lacks: hasFailed(liveServices)
      ? []
      : [
          ...(hasFailed(liveRates) ? ["noRates" as const] : []),
          ...(known === undefined && hasFailed(liveIntentions) ? ["noIntentions" as const] : []),
        ],
  };
}
