/** Lists the services imported from a peer. */
import type { JSX } from "preact";
import { importedServices } from "../../data/sources/peers.ts";
import type { ServiceSummary } from "../../../client/catalog/rows.ts";
import { compareStatuses, worstOf, type HealthStatus } from "../../model/health/health.ts";
import { compareNames } from "../../model/names.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { peeringText } from "./peering-text.ts";
import { text } from "./text.ts";

export function ImportedServices({ peer }: { readonly peer: string }): JSX.Element {
  const words = { ...useText(text), ...useText(peeringText) };
  const { router, language } = useUi();
  const live = useLive(importedServices(peer));

  const columns: readonly Column<ServiceSummary>[] = [
    {
      name: "name",
      title: words.service,
      width: "minmax(140px, 2fr)",
      cell: ({ Name }) => Name,
      compare: (one, other) => compareNames(one.Name, other.Name),
    },
    {
      name: "state",
      title: words.serviceState,
      width: "minmax(140px, 2fr)",
      cell: (row) => <StatusBadge state={healthOf(row)} />,
      compare: (one, other) => compareStatuses(healthOf(one), healthOf(other)),
    },
    {
      name: "instances",
      title: words.instances,
      width: "90px",
      isNumber: true,
      cell: ({ InstanceCount }) => renderCount(InstanceCount, language.value),
      compare: (one, other) => one.InstanceCount - other.InstanceCount,
    },
    {
      name: "tags",
      title: words.tags,
      width: "minmax(100px, 2fr)",
      cell: ({ Tags }) =>
        Tags.map((tag) => (
          <span key={tag} class="tag">
            {tag}
          </span>
        )),
    },
  ];

  return (
    <Loaded live={live}>
      {(services) => (
        <DataTable
          label={words.imported}
          rows={services.filter(isNoSidecar).toSorted(compareServices)}
          columns={columns}
          idOf={({ Name }) => Name}
          hrefOf={({ Name }) => router.href({ page: "service", service: Name }, { peer })}
          empty={words.noImports}
        />
      )}
    </Loaded>
  );
}

function healthOf({ ChecksCritical, ChecksWarning, ChecksPassing }: ServiceSummary): HealthStatus {
  return worstOf({ critical: ChecksCritical, warning: ChecksWarning, passing: ChecksPassing });
}

/** Sidecars are represented by their service. */
const isNoSidecar = ({ Kind }: ServiceSummary): boolean => Kind !== "connect-proxy";

/** Sorts by severity, then by name. */
function compareServices(one: ServiceSummary, other: ServiceSummary): number {
  return compareStatuses(healthOf(one), healthOf(other)) || compareNames(one.Name, other.Name);
}
