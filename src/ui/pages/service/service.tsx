/** Page for one service: health, DNS name and instances. */
import type { JSX } from "preact";
import type { Instance } from "../../../client/catalog/rows.ts";
import { apiHref } from "../../../client/http/route.ts";
import { instancesOf } from "../../data/sources/health.ts";
import type { Route } from "../../model/address.ts";
import { cliCommand, curlCommand, digCommand, dnsNameOf } from "../../model/commands.ts";
import { groupFaults } from "../../model/health/faults.ts";
import { failingCheckOf } from "../../model/health/health.ts";
import {
  arrangeInstances,
  countInstances,
  groupInstances,
  type InstanceRow,
  sidecarFailureLookup,
} from "../../model/health/instances.ts";
import { Since } from "../../parts/age.tsx";
import { CommandLine } from "../../parts/command-line.tsx";
import { CopyButton, CopyCommands, type Commands } from "../../parts/copy.tsx";
import { DeletedBanner } from "../../parts/deleted-banner.tsx";
import { Fact, HeadFacts } from "../../parts/head-facts.tsx";
import { lazy } from "../../parts/lazy.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { Tabs } from "../../parts/tabs.tsx";
import { usePeer, useText, useUi } from "../../parts/ui.ts";
import { useLastKnown } from "../../parts/hooks/use-last-known.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useDns, useTarget } from "../../parts/hooks/use-target.ts";
import style from "../../style/service.css" with { type: "text" };
import { renderShare } from "../../text/counts.ts";
import { renderCount } from "../../text/language.ts";
import { InstanceList } from "./instance-list.tsx";
import { text } from "./text.ts";
import { hasPrometheus } from "../../model/metrics-provider.ts";
import { Absent } from "../../parts/absent.tsx";
import { useMeshEndpoints } from "../../parts/hooks/use-mesh-endpoints.ts";

const DashboardLink = lazy(async () => (await import("./dashboard-link.tsx")).DashboardLink);
const SourceFact = lazy(async () => (await import("../instance/source-fact.tsx")).SourceFact);
const SidecarBadge = lazy(async () => (await import("../../parts/health/sidecars.tsx")).SidecarBadge);
const SidecarAlert = lazy(async () => (await import("../../parts/health/sidecars.tsx")).SidecarAlert);
const FaultList = lazy(async () => (await import("../../parts/faults.tsx")).FaultList);
const TagList = lazy(async () => (await import("./group-list.tsx")).TagList);
const HealthHistory = lazy(async () => (await import("../../parts/health/health-history.tsx")).HealthHistory);
const ServiceOverrides = lazy(async () => (await import("../overrides/override-list.tsx")).ServiceOverrides);
const FloorBanner = lazy(async () => (await import("../../parts/health/floor-banner.tsx")).FloorBanner);
const Intentions = lazy(async () => (await import("../intentions/intentions.tsx")).ServiceIntentions);
const Topology = lazy(async () => (await import("./mesh/topology.tsx")).Topology);
const RedirectChain = lazy(async () => (await import("./mesh/routing.tsx")).RedirectChain);
const TrafficCharts = lazy(async () => (await import("./mesh/traffic-charts.tsx")).TrafficCharts);
const Routing = lazy(async () => (await import("./mesh/routing.tsx")).Routing);
const LinkedServices = lazy(async () => (await import("./mesh/linked-services.tsx")).LinkedServices);

/** Handles the service route and its tab routes. */
export function Page({ route }: { readonly route: Route }): JSX.Element {
  usePageStyle(style);
  const { router, config } = useUi();
  const words = useText(text);
  const service = "service" in route ? route.service : "";
  const tab = route.page === "serviceTab" ? route.tab : "instances";
  const peer = usePeer();

  const live = useLive(instancesOf(service, peer));
  const found = live.value.value;
  const { value, goneAtMs } = useLastKnown(`${peer} ${service}`, found?.length === 0 ? undefined : found);
  const failureOf = sidecarFailureLookup(useMeshEndpoints(service));
  const rows = value === undefined ? undefined : arrangeInstances(value, failureOf);
  const hasSidecars = peer === "" && value?.[0]?.Service.Kind === "";

  return (
    <>
      <a class="up" data-keys="escape" href={router.href({ page: "services" })}>
        {words.services}
      </a>
      <PageTitle title={service}>
        {peer === "" ? null : <a href={router.href({ page: "peer", peer })}>{words.from(peer)}</a>}
        {rows === undefined ? null : <State rows={rows} />}
        {hasSidecars ? <SidecarBadge service={service} /> : null}
        <span class="gap" />
        {peer === "" && "service" in config.dashboardUrlTemplates ? (
          <DashboardLink service={service} rows={rows ?? []} />
        ) : null}
        <div class="service-commands">
          <CopyCommands commands={useCommands(service)} />
        </div>
      </PageTitle>
      {peer === "" ? <ServiceOverrides service={service} instances={value} /> : null}
      <Loaded live={live}>
        {() =>
          rows === undefined ? (
            <>
              <Missing service={service} />
              <RedirectChain service={service} />
            </>
          ) : (
            <>
              <DeletedBanner atMs={goneAtMs} />
              <Head service={service} rows={rows} />
              {hasSidecars ? <SidecarAlert service={service} /> : null}
              <Views service={service} tab={tab} rows={rows} />
            </>
          )
        }
      </Loaded>
    </>
  );
}

/** Status line, such as "3/12 failing for 41 min". */
function State({ rows }: { readonly rows: readonly InstanceRow[] }): JSX.Element {
  const { language } = useUi();
  const { worst, worstCount, total, sinceMs } = countInstances(rows);
  const share = renderShare({ count: worstCount, total, health: worst }, language.value);
  return (
    <p class="title-state">
      <StatusBadge state={worst} label={share} />
      {sinceMs === undefined ? null : (
        <span class="quiet">
          <Since at={sinceMs} />
        </span>
      )}
    </p>
  );
}

function useCommands(service: string): Commands {
  const target = useTarget();
  const dns = useDns();
  const peer = usePeer();
  const name = dnsNameOf(service, { ...dns, ...target, peer });
  const path = apiHref("GET /v1/health/service/{service}", { service });
  return {
    curl: curlCommand(target, peer === "" ? path : `${path}?peer=${encodeURIComponent(peer)}`),
    // The CLI command does not support peers.
    ...(peer === "" ? { CLI: cliCommand(target, "catalog nodes", [`-service=${service}`]) } : {}),
    ...(name === undefined ? {} : { dig: digCommand(dns, name) }),
  };
}

/** Shows the DNS name, the proxied service and the failure reasons. */
function Head({
  service,
  rows,
}: {
  readonly service: string;
  readonly rows: readonly InstanceRow[];
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const peer = usePeer();
  const name = dnsNameOf(service, { ...useDns(), ...useTarget(), peer });
  const destination = rows.map(({ instance }) => destinationOf(instance)).find((one) => one !== "");
  const faults = groupFaults([
    ...rows.flatMap(({ reason }) => reason ?? []),
    ...rows.flatMap(
      ({ health, instance }) => (health === "drained" && failingCheckOf(instance.Checks)) || [],
    ),
  ]);

  return (
    <>
      <HeadFacts>
        <Fact title={words.dns}>
          {name === undefined ? (
            <span class="quiet">{words.noDns}</span>
          ) : (
            <>
              <code>{name}</code>
              <CopyButton value={name} />
            </>
          )}
        </Fact>
        {destination === undefined ? null : (
          <Fact title={words.destination}>
            <a href={router.href({ page: "service", service: destination }, { peer })}>{destination}</a>
          </Fact>
        )}
        <SourceFact rows={rows} />
      </HeadFacts>
      {peer === "" && faults.length > 0 ? (
        <FloorBanner
          service={service}
          failingCount={rows.filter(({ health }) => health !== "passing").length}
        />
      ) : null}
      {faults.length === 0 ? null : (
        <div class="reasons">
          <FaultList faults={faults} limit={3} />
        </div>
      )}
    </>
  );
}

/** Returns a proxy's destination service; "" for other kinds. */
function destinationOf({ Service }: Instance): string {
  const name = Service.Proxy["DestinationServiceName"];
  return Service.Kind === "connect-proxy" && typeof name === "string" ? name : "";
}

function Views({
  service,
  tab,
  rows,
}: {
  readonly service: string;
  readonly tab: string;
  readonly rows: readonly InstanceRow[];
}): JSX.Element {
  const words = useText(text);
  const { router, language, config } = useUi();
  const kind = rows[0]?.instance.Service.Kind ?? "";
  const tags = groupInstances(rows, "tag");
  const counts: Readonly<Partial<Record<View, number>>> = { instances: rows.length, tags: tags.length };
  const peer = usePeer();
  const views = viewsOf(kind, peer).filter((name) => name !== "metrics" || hasPrometheus(config));
  // Consul's UI names this tab `services` for some gateways.
  const view = views.find((name) => name === (tab === "services" ? "upstreams" : tab));

  return (
    <>
      <Tabs
        label={words.views}
        tabs={views.map((name) => {
          const count = counts[name];
          return {
            title: words[name],
            href: router.href({ page: "serviceTab", service, tab: name }, { peer }),
            isOpen: view === name,
            ...(count === undefined ? {} : { count: renderCount(count, language.value) }),
          };
        })}
      />
      {view === "instances" ? <InstanceList service={service} rows={rows} /> : null}
      {view === "tags" ? <TagList service={service} tags={tags} /> : null}
      {view === "history" ? (
        <HealthHistory scope={{ service }} checks={rows.flatMap(({ instance }) => instance.Checks)} />
      ) : null}
      {view === "topology" ? <Topology service={service} kind={kind} rows={rows} /> : null}
      {view === "intentions" ? <Intentions service={service} /> : null}
      {view === "metrics" ? <TrafficCharts service={service} /> : null}
      {view === "routing" ? <Routing service={service} /> : null}
      {view === "upstreams" ? <LinkedServices gateway={service} /> : null}
      {view === undefined ? <div class="panel">{words.absent(tab)}</div> : null}
    </>
  );
}

function Missing({ service }: { readonly service: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const target = useTarget();
  return (
    <div class="panel">
      <Absent isObject>
        <p class="panel-title">{words.missing}</p>
        <p>{words.missingWhy}</p>
        <CommandLine command={cliCommand(target, "services register", [`-name=${service}`, "-port=8080"])} />
      </Absent>
      <p>
        <a href={router.href({ page: "services" })}>{words.all}</a>
      </p>
    </div>
  );
}

/** Tabs of a service, by service kind. */
type View =
  | "instances"
  | "topology"
  | "intentions"
  | "routing"
  | "upstreams"
  | "tags"
  | "history"
  | "metrics";

const viewsByKind: Readonly<Partial<Record<string, readonly View[]>>> = {
  "": ["instances", "topology", "metrics", "intentions", "routing", "tags"],
  "ingress-gateway": ["instances", "upstreams", "topology", "tags"],
  "api-gateway": ["instances", "topology", "tags"],
  "terminating-gateway": ["instances", "upstreams", "tags"],
};

/** Imported services have no mesh tabs, because the peer manages their intentions and routing. */
function viewsOf(kind: string, peer: string): readonly View[] {
  const plain = ["instances", "tags"] as const;
  return peer === "" ? [...(viewsByKind[kind] ?? plain), "history"] : plain;
}
