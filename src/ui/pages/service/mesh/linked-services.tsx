/** Services linked to a gateway, with their listener or TLS settings. */
import type { JSX } from "preact";
import type { LinkedService } from "../../../../client/mesh/rows.ts";
import { services } from "../../../data/sources/health.ts";
import { linkedServicesOf } from "../../../data/sources/service-mesh.ts";
import { compareStatuses, type HealthStatus } from "../../../model/health/health.ts";
import { compareNames } from "../../../model/names.ts";
import { DataTable, type Column } from "../../../parts/data-table.tsx";
import { Loaded } from "../../../parts/loaded.tsx";
import { useMeshStyle } from "../../../parts/mesh-style.ts";
import { StatusBadge } from "../../../parts/status-badge.tsx";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { messages } from "../../../text/language.ts";
import { serviceHref } from "../../../parts/service-href.ts";
import { useStatus } from "./use-status.ts";

const text = messages({
  en: {
    linked: "Linked services",
    service: "Service",
    state: "Status",
    listener: "Listener",
    hosts: "Hosts",
    anyHost: "default DNS name",
    security: "Upstream TLS",
    plain: "none",
    wildcard: "via *",
    none: "No services are linked to this gateway. Add them in its config entry.",
  },
  zh: {
    linked: "关联服务",
    service: "服务",
    state: "状态",
    listener: "监听器",
    hosts: "主机名",
    anyHost: "默认 DNS 名称",
    security: "上游 TLS",
    plain: "无",
    wildcard: "由 * 关联",
    none: "此网关没有关联服务。请在其配置条目中添加。",
  },
});

export function LinkedServices({ gateway }: { readonly gateway: string }): JSX.Element {
  useMeshStyle();
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(linkedServicesOf(gateway));
  const { inside, outside } = useKindColumns();
  const summaries = useLive(services).value.value ?? [];
  const statusOf = useStatus();

  const stateOf = ({ Service }: LinkedService): HealthStatus => {
    const found = summaries.find(({ Name }) => Name === Service.Name);
    return found === undefined ? "unknown" : statusOf(found);
  };
  const state: Column<LinkedService> = {
    name: "state",
    title: words.state,
    width: "minmax(112px, 1fr)",
    cell: (row) => <StatusBadge state={stateOf(row)} />,
    compare: (one, other) => compareStatuses(stateOf(one), stateOf(other)),
  };

  const service: Column<LinkedService> = {
    name: "service",
    title: words.service,
    width: "minmax(140px, 2fr)",
    cell: ({ Service, FromWildcard }) => (
      <>
        {Service.Name}
        {FromWildcard ? <span class="tag after">{words.wildcard}</span> : null}
      </>
    ),
    compare: (one, other) => compareNames(one.Service.Name, other.Service.Name),
  };

  return (
    <Loaded live={live}>
      {(rows) => (
        <DataTable
          label={words.linked}
          rows={rows.toSorted((one, other) => one.Port - other.Port || (service.compare?.(one, other) ?? 0))}
          columns={[service, state, ...(rows[0]?.GatewayKind === "terminating-gateway" ? outside : inside)]}
          idOf={({ Service, Port }) => `${Port} ${Service.Name}`}
          hrefOf={({ Service }) => serviceHref(router, Service.Name)}
          empty={words.none}
        />
      )}
    </Loaded>
  );
}

/** Returns the extra columns for ingress (`inside`) and terminating (`outside`) gateways. */
function useKindColumns(): Readonly<Record<"inside" | "outside", readonly Column<LinkedService>[]>> {
  const words = useText(text);
  const inside: readonly Column<LinkedService>[] = [
    {
      name: "listener",
      title: words.listener,
      width: "minmax(100px, 1fr)",
      cell: ({ Port, Protocol }) => `${Port} ${Protocol}`,
      compare: (one, other) => one.Port - other.Port,
    },
    {
      name: "hosts",
      title: words.hosts,
      width: "minmax(140px, 3fr)",
      cell: ({ Hosts }) =>
        Hosts.length === 0 ? <span class="quiet">{words.anyHost}</span> : Hosts.join(", "),
    },
  ];

  const outside: readonly Column<LinkedService>[] = [
    {
      name: "security",
      title: words.security,
      width: "minmax(140px, 3fr)",
      cell: ({ CAFile, SNI }) =>
        CAFile === "" && SNI === "" ? (
          <span class="quiet">{words.plain}</span>
        ) : (
          <span class="mono">{[SNI, CAFile].filter((part) => part !== "").join(" · ")}</span>
        ),
    },
  ];

  return { inside, outside };
}
