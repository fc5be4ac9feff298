/** Status of a neighbouring service, of which the agent reports only counts of checks. */
import { useMemo } from "preact/hooks";
import type { ServiceSummary } from "../../../../client/catalog/rows.ts";
import { nonPassingChecks } from "../../../data/sources/health.ts";
import { healthOfCheck, worstOf, type HealthStatus } from "../../../model/health/health.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useUi } from "../../../parts/ui.ts";

type Counted = Pick<ServiceSummary, "Name" | "ChecksCritical" | "ChecksWarning" | "ChecksPassing"> & {
  readonly Datacenter?: string;
};

/** The counts take a drain for a failure. A service is drained if drains explain all its critical checks. */
export function useStatus(): (service: Counted) => HealthStatus {
  const checks = useLive(nonPassingChecks).value.value;
  const { datacenter } = useUi().router.address.value;
  const drains = useMemo(
    () =>
      Map.groupBy(
        (checks ?? []).filter((check) => healthOfCheck(check) === "drained"),
        ({ ServiceName }) => ServiceName.replace(/-sidecar-proxy$/u, ""),
      ),
    [checks],
  );
  return ({ Name, Datacenter, ChecksCritical: critical, ChecksWarning: warning, ChecksPassing: passing }) => {
    const drainCount = (Datacenter || datacenter) === datacenter ? (drains.get(Name)?.length ?? 0) : 0;
    if (critical === 0 || critical > drainCount) return worstOf({ critical, warning, passing });
    return warning > 0 ? "warning" : "drained";
  };
}
