/** Failures of a service's sidecars, which the service's own checks do not show. */
import type { JSX } from "preact";
import type { Instance } from "../../../client/catalog/rows.ts";
import { checkOutput } from "../../model/health/faults.ts";
import { summarizeOutput } from "../../model/health/reason.ts";
import { sidecarsOf } from "../../model/health/removal.ts";
import { useLive } from "../hooks/use-live.ts";
import { StatusBadge } from "../status-badge.tsx";
import { useText, useUi } from "../ui.ts";
import { renderShare } from "../../text/counts.ts";
import { messages } from "../../text/language.ts";
import { useMayBeFiltered } from "../hooks/use-may-be-filtered.ts";
import { endpointsOf } from "../../data/sources/mesh-endpoints.ts";
import { isSidecar, sidecarFailureOf } from "../../model/health/instances.ts";

const text = messages({
  en: {
    sidecar: "sidecar",
    all: "Every sidecar is failing, so the mesh cannot reach this service.",
    some: "The mesh sends no traffic to an instance whose sidecar is failing.",
  },
  zh: {
    sidecar: "sidecar",
    all: "所有 sidecar 均异常，网格无法访问此服务。",
    some: "网格不会向 sidecar 异常的实例发送流量。",
  },
});

export function SidecarBadge({ service }: { readonly service: string }): JSX.Element | null {
  const words = useText(text);
  const { language } = useUi();
  const sidecars = (useLive(endpointsOf(service)).value.value ?? []).filter(isSidecar);
  const count = sidecars.filter(sidecarFailureOf).length;
  if (count === 0) return null;

  const share = renderShare({ count, total: sidecars.length, health: "critical" }, language.value);
  return (
    <p class="title-state">
      <StatusBadge state="critical" label={`${words.sidecar} ${share}`} />
    </p>
  );
}

/** Names the first failing sidecar of a service, or of `only` one instance, with its reason. */
export function SidecarAlert({
  service,
  only,
}: {
  readonly service: string;
  readonly only?: Instance;
}): JSX.Element | null {
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(endpointsOf(service));
  const isPartial = useMayBeFiltered(live.freshness.value.isFiltered);
  const endpoints = live.value.value ?? [];
  const failing = (only ? sidecarsOf(only, endpoints) : endpoints.filter(isSidecar)).filter(sidecarFailureOf);
  const [first] = failing;
  const reason = first && sidecarFailureOf(first);
  if (first === undefined || reason === undefined) return null;

  const isOutage = failing.length === endpoints.length && !isPartial;
  const { ID: id, Service: name } = first.Service;
  return (
    <p class="page-alert is-critical">
      {isOutage ? words.all : words.some}{" "}
      <a href={router.href({ page: "instance", service: name, node: first.Node.Node, id })}>{id}</a>:{" "}
      {summarizeOutput(checkOutput(reason)) || reason.Name}
    </p>
  );
}
