/** Link to a service's external dashboard, if one is configured. */
import type { JSX } from "preact";
import { dashboardLink } from "../../model/dashboard-link.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({ en: { dashboard: "Dashboard" }, zh: { dashboard: "监控面板" } });

export function DashboardLink({
  service,
  rows,
}: {
  readonly service: string;
  readonly rows: readonly InstanceRow[];
}): JSX.Element | null {
  const words = useText(text);
  const { config, router } = useUi();
  const template = config.dashboardUrlTemplates["service"] ?? "";
  const metas = rows.map(({ instance }) => instance.Service.Meta);
  const url = dashboardLink(template, {
    service,
    metas,
    namespace: router.namespace,
    datacenter: router.address.value.datacenter,
  });
  return url === undefined ? null : (
    <a href={url} title={url} target="_blank" rel="noreferrer">
      {words.dashboard}
    </a>
  );
}
