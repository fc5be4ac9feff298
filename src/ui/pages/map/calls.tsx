/** The map's facts as text: a table of all calls, and a panel for the service in focus. */
import type { JSX } from "preact";
import { nonPassingChecks } from "../../data/sources/health.ts";
import { groupFaults } from "../../model/health/faults.ts";
import { endpointsOf, intentionId } from "../../model/mesh/intentions.ts";
import { isDenied, healthOf, type Call, type Graph, type MapService } from "../../model/map/graph.ts";
import { compareNames } from "../../model/names.ts";
import { ActionBadge } from "../../parts/action-badge.tsx";
import { DataTable } from "../../parts/data-table.tsx";
import { FaultList } from "../../parts/faults.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useDescriber } from "./describe.ts";
import { text } from "./text.ts";
import { serviceHref } from "../../parts/service-href.ts";

/** Sorts denied calls first, then the busiest. */
function compareCalls(one: Call, other: Call): number {
  return (
    Number(isDenied(other)) - Number(isDenied(one)) ||
    other.rate - one.rate ||
    compareNames(one.from, other.from) ||
    compareNames(one.to, other.to)
  );
}

export function CallTable({ graph: { services, calls } }: { readonly graph: Graph }): JSX.Element {
  const words = useText(text);
  const { state, traffic, focusHref } = useDescriber();

  const named = (id: string): JSX.Element => {
    const service = services.get(id);
    const health = service === undefined ? "unknown" : healthOf(service);
    return (
      <>
        {id}{" "}
        {service === undefined || health === "passing" ? null : (
          <StatusBadge state={health} label={state(service)} />
        )}
      </>
    );
  };
  const origins = { upstream: words.upstream, intention: words.intention, traffic: words.measured };

  return (
    <DataTable
      label={words.map}
      rows={calls.toSorted(compareCalls)}
      idOf={({ from, to }) => `${from}\u0000${to}`}
      hrefOf={({ from }) => focusHref(from)}
      empty={words.noCalls}
      columns={[
        {
          name: "source",
          title: words.source,
          width: "3fr",
          cell: ({ from }) => named(from),
          compare: (one, other) => compareNames(one.from, other.from),
        },
        {
          name: "destination",
          title: words.destination,
          width: "3fr",
          cell: ({ to }) => named(to),
          compare: (one, other) => compareNames(one.to, other.to),
        },
        { name: "action", title: words.action, width: "2fr", cell: (call) => <Decision call={call} /> },
        {
          name: "traffic",
          title: words.traffic,
          width: "2fr",
          cell: traffic,
          compare: (one, other) => one.rate - other.rate,
        },
        {
          name: "origin",
          title: words.origin,
          width: "2fr",
          cell: ({ origin, via }) => (via === "" ? origins[origin] : words.via(via)),
        },
      ]}
    />
  );
}

/** Shows the ruling, linked to the intention that decides. */
function Decision({ call: { outcome, decidedBy } }: { readonly call: Call }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  if (outcome === "unknown") return <StatusBadge state="unknown" label={words.unknown} />;
  return typeof decidedBy === "object" ? (
    <a href={router.href({ page: "intention", id: intentionId(endpointsOf(decidedBy)) })}>
      <ActionBadge outcome={outcome} />
    </a>
  ) : (
    <span>
      <ActionBadge outcome={outcome} /> <span class="quiet">({words.byDefault})</span>
    </span>
  );
}

export function FocusPanel({
  graph: { calls },
  service,
}: {
  readonly graph: Graph;
  readonly service: MapService;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { state, traffic, focusHref } = useDescriber();
  const { id, name, peer, datacenter } = service;
  const checks = useLive(nonPassingChecks).value.value ?? [];

  const side = (title: string, own: "from" | "to"): JSX.Element => {
    const shown = calls.filter((call) => call[own] === id).toSorted(compareCalls);
    return (
      <>
        <h3>
          {title} <span class="quiet">{shown.length}</span>
        </h3>
        <ul class="map-calls">
          {shown.map((call) => {
            const other = own === "from" ? call.to : call.from;
            return (
              <li key={other}>
                <a href={focusHref(other)}>{other}</a>
                <Decision call={call} />
                <span class={call.forbiddenRate > 0 ? "error" : "quiet"}>
                  {[call.via === "" ? "" : words.via(call.via), traffic(call)]
                    .filter((part) => part !== "")
                    .join(" · ")}
                </span>
              </li>
            );
          })}
        </ul>
      </>
    );
  };

  return (
    <section class="map-panel" aria-label={id}>
      <a class="up" data-keys="escape" href={focusHref(undefined)}>
        {words.wholeMap}
      </a>
      <h2>{id}</h2>
      <p>
        <StatusBadge state={healthOf(service)} label={state(service)} />
      </p>
      <FaultList faults={groupFaults(checks.filter(({ ServiceName }) => ServiceName === id))} limit={2} />
      <p>
        <a href={serviceHref(router, name, { datacenter }) + (peer && `?peer=${encodeURIComponent(peer)}`)}>
          {words.open}
        </a>
      </p>
      {side(words.callers, "to")}
      {side(words.called, "from")}
    </section>
  );
}
