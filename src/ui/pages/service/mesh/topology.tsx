/** Upstreams and downstreams of a service, with their health and intentions. */
import type { JSX } from "preact";
import type { Neighbour, Topology as Neighbours } from "../../../../client/mesh/rows.ts";
import { intentions } from "../../../data/sources/mesh.ts";
import { topologyOf } from "../../../data/sources/service-mesh.ts";
import { compareStatuses, type HealthStatus } from "../../../model/health/health.ts";
import {
  countInstances,
  groupInstances,
  type InstanceCounts,
  type InstanceRow,
} from "../../../model/health/instances.ts";
import { compareNames } from "../../../model/names.ts";
import { hasPrometheus } from "../../../model/metrics-provider.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { useMeshStyle } from "../../../parts/mesh-style.ts";
import { useDisabledReasons } from "../../../parts/rows/use-disabled-reason.ts";
import { StatusBadge } from "../../../parts/status-badge.tsx";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { lazy } from "../../../parts/lazy.ts";
import { renderShare } from "../../../text/counts.ts";
import { renderCount } from "../../../text/language.ts";
import { isWildcard, matchingIntention, type Endpoints } from "../../../model/mesh/intentions.ts";
import { unambiguousName } from "../../../model/mesh/relative-names.ts";
import { usePeeredNeighbours } from "./peered-neighbours.tsx";
import { IntentionToggle } from "./intention-toggle.tsx";
import { useStatus } from "./use-status.ts";
import { text } from "./topology-text.ts";
import { serviceHref } from "../../../parts/service-href.ts";
import { Absent } from "../../../parts/absent.tsx";

const Traffic = lazy(async () => (await import("./traffic.tsx")).Traffic);

export function Topology({
  service,
  kind,
  rows,
}: {
  readonly service: string;
  readonly kind: string;
  readonly rows: readonly InstanceRow[];
}): JSX.Element {
  useMeshStyle();
  const live = useLive(topologyOf({ service, kind }));
  const beyond = usePeeredNeighbours(service);
  return (
    <Loaded live={live}>
      {(neighbours) => (
        <div class="topology">
          <Side side="callers" service={service} all={neighbours.Downstreams} beyond={beyond.callers} />
          <Centre service={service} kind={kind} rows={rows} topology={neighbours} />
          <Side side="called" service={service} all={neighbours.Upstreams} beyond={beyond.called} />
        </div>
      )}
    </Loaded>
  );
}

const versionsMax = 4;

/** Shows the service itself: health, instances by version, protocol and traffic. */
function Centre({
  service,
  kind,
  rows,
  topology,
}: {
  readonly service: string;
  readonly kind: string;
  readonly rows: readonly InstanceRow[];
  readonly topology: Neighbours;
}): JSX.Element {
  const words = useText(text);
  const { config, router, language } = useUi();
  // Gateways report their metrics per listener, under different names.
  const hasMetrics = kind === "" && hasPrometheus(config);
  const versions = groupInstances(
    rows.filter(({ version }) => version !== ""),
    "version",
  );

  const badge = (name: string, { worst: health, worstCount: count, total }: InstanceCounts): JSX.Element => (
    <div key={name}>
      <dt>{name}</dt>
      <dd>
        <StatusBadge state={health} label={renderShare({ count, total, health }, language.value)} />
      </dd>
    </div>
  );

  return (
    <section class="topology-self">
      <h2>{service}</h2>
      <dl class="traffic">
        {badge(words.instances, countInstances(rows))}
        {versions.length < 2
          ? null
          : versions.slice(0, versionsMax).map((group) => badge(words.version(group.name), group))}
        <div>
          <dt>{words.protocol}</dt>
          <dd>{topology.Protocol}</dd>
        </div>
      </dl>
      {hasMetrics ? <Traffic service={service} protocol={topology.Protocol} /> : null}
      {topology.TransparentProxy ? <p class="quiet">{words.transparent}</p> : null}
      <a href={router.href({ page: "map" }, { focus: service })}>{words.onMap}</a>
    </section>
  );
}

/** Sources that only mean "not denied". In a large cluster, they cover every service. */
const foldedSources = { "wildcard-intention": "othersByWildcard", "default-allow": "others" } as const;

function Side({
  side,
  service,
  all,
  beyond,
}: {
  readonly side: "callers" | "called";
  readonly service: string;
  readonly all: readonly Neighbour[];
  /** Cards of services in peer clusters. */
  readonly beyond: readonly JSX.Element[];
}): JSX.Element {
  const words = useText(text);
  const { language, router } = useUi();
  const worst = useStatus();

  const own = unambiguousName(router.namespace, "", service);
  const endsOf = ({ Name }: Neighbour): Endpoints =>
    side === "callers" ? { source: Name, destination: own } : { source: own, destination: Name };

  const rows = useWildcardSources(all, endsOf).toSorted(
    (one, other) => compareStatuses(worst(one), worst(other)) || compareNames(one.Name, other.Name),
  );
  const known = rows.filter(({ Source }) => !(Source in foldedSources));

  // Intentions are authorized against the destination service.
  const called = side === "callers" ? [service] : rows.map(({ Name }) => Name);
  const disabledReasons = useDisabledReasons(
    called.map((Segment) => ({ Resource: "intention", Access: "write", Segment })),
  );
  const disabledReasonOf = (row: Neighbour): string | undefined =>
    disabledReasons[side === "callers" ? 0 : rows.indexOf(row)];

  const list = (shown: readonly Neighbour[], more: readonly JSX.Element[] = []): JSX.Element => (
    <ul class="neighbours">
      {shown.map((row) => (
        <li key={`${row.Datacenter} ${row.Name}`}>
          <Card row={row} health={worst(row)} ends={endsOf(row)} disabledReason={disabledReasonOf(row)} />
        </li>
      ))}
      {more}
    </ul>
  );

  return (
    <section class={`topology-${side}`}>
      <h2>{words[side]}</h2>
      {known.length + beyond.length === 0 ? (
        <Absent>
          <p class="quiet">{side === "callers" ? words.noCallers : words.noCalled}</p>
        </Absent>
      ) : (
        list(known, beyond)
      )}
      {Object.entries(foldedSources).map(([source, summary]) => {
        const others = rows.filter(({ Source }) => Source === source);
        return others.length === 0 ? null : (
          <details key={source}>
            <summary>{words[summary](renderCount(others.length, language.value))}</summary>
            {list(others)}
          </details>
        );
      })}
    </section>
  );
}

/** Corrects `Source`: if the default policy allows, the servers credit it also where a wildcard intention decides. */
function useWildcardSources(
  rows: readonly Neighbour[],
  endsOf: (row: Neighbour) => Endpoints,
): readonly Neighbour[] {
  const wildcards = (useLive(intentions).value.value ?? []).filter(
    ({ SourceName, DestinationName }) => isWildcard(SourceName) || isWildcard(DestinationName),
  );
  return rows.map((row) =>
    row.Source === "default-allow" && matchingIntention(wildcards, endsOf(row)) !== undefined
      ? { ...row, Source: "wildcard-intention" }
      : row,
  );
}

const reasons = {
  "proxy-registration": "declared",
  "routing-config": "routed",
  "specific-intention": "intended",
  "wildcard-intention": "wildcard",
  "default-allow": "byDefault",
} as const;

function Card({
  row,
  ends,
  disabledReason,
  health,
}: {
  readonly health: HealthStatus;
  readonly row: Neighbour;
  readonly ends: Endpoints;
  /** Reason why the token cannot write the intention. */
  readonly disabledReason: string | undefined;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { Name, Datacenter, Source, Intention } = row;
  const isHere = Datacenter === "" || Datacenter === router.address.value.datacenter;
  const reason = reasons[Source as keyof typeof reasons];

  return (
    <article class={`neighbour${Intention.Allowed || Intention.HasPermissions ? "" : " is-denied"}`}>
      <div class="neighbour-name">
        <a href={serviceHref(router, Name, { datacenter: Datacenter, tab: "topology" })}>{Name}</a>
        {isHere ? null : <span class="tag after">{Datacenter}</span>}
        <StatusBadge state={health} />
      </div>
      <IntentionToggle ends={ends} intention={Intention} disabledReason={disabledReason} />
      {reason === undefined ? null : <span class="quiet">{words[reason]}</span>}
    </article>
  );
}
