/** Page for one node: checks, services, sessions, metadata and latency. */
import type { JSX } from "preact";
import type { Check, NodeInfo, Service } from "../../../client/catalog/rows.ts";
import { apiHref } from "../../../client/http/route.ts";
import { coordinates } from "../../data/sources/coordinates.ts";
import { checksOf, nodeOf } from "../../data/sources/health.ts";
import { roundTripsFrom, type RoundTrip } from "../../model/round-trips.ts";
import type { Route } from "../../model/address.ts";
import { curlCommand, digCommand, lookupNameOf } from "../../model/commands.ts";
import { isGossipCheck } from "../../model/health/health.ts";
import { CheckList } from "../../parts/check-list.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { DataTable } from "../../parts/data-table.tsx";
import { Facts } from "../../parts/facts.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { Tabs, type Tab } from "../../parts/tabs.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { usePeer, useText, useUi } from "../../parts/ui.ts";
import { lazy, useLazyModule } from "../../parts/lazy.ts";
import { useDns, useIsOwnDatacenter, useTarget } from "../../parts/hooks/use-target.ts";
import { text } from "./text.ts";
import { usePageStyle } from "../../parts/page-style.ts";
import { Absent } from "../../parts/absent.tsx";
import barsStyle from "../../style/bars.css" with { type: "text" };

const HealthHistory = lazy(async () => (await import("../../parts/health/health-history.tsx")).HealthHistory);
const RemovalDialog = lazy(async () => (await import("./removal.tsx")).RemovalDialog);
const NodeButton = lazy(async () => (await import("../overrides/buttons.tsx")).NodeButton);
const NodeOverrides = lazy(async () => (await import("../overrides/override-list.tsx")).NodeOverrides);

const tabNames = [
  "health-checks",
  "service-instances",
  "lock-sessions",
  "metadata",
  "rtt",
  "history",
] as const;
type TabName = (typeof tabNames)[number];

/** Peers share no sessions, network coordinates or history. */
function tabsOf(peer: string): readonly TabName[] {
  return tabNames.filter((tab) => peer === "" || !["lock-sessions", "rtt", "history"].includes(tab));
}

export function Page({ route }: { readonly route: Route }): JSX.Element {
  usePageStyle(barsStyle);
  const target = useTarget();
  const dns = useDns();
  const name = "node" in route ? route.node : "";
  const wanted = "tab" in route ? route.tab : "";
  const peer = usePeer();
  const tab = tabsOf(peer).find((known) => known === wanted) ?? "health-checks";

  const words = useText(text);
  const { router } = useUi();
  const details = useLive(nodeOf(name, peer));
  const checks = useLive(checksOf(name, peer));
  const known = details.freshness.value.problem?.kind === "missing" ? undefined : details.value.value;
  const knownChecks = checks.value.value;
  const path = apiHref("GET /v1/health/node/{node}", { node: name });

  return (
    <>
      <PageTitle title={name}>
        {peer === "" ? null : <a href={router.href({ page: "peer", peer })}>{words.from(peer)}</a>}
        <span class="quiet">{known?.Address}</span>
        <span class="gap" />
        {peer === "" && known !== undefined ? <NodeButton node={known} /> : null}
        {peer === "" && known !== undefined && knownChecks !== undefined ? (
          <Removal found={known} checks={knownChecks} />
        ) : null}
        <CopyCommands
          commands={{
            curl: curlCommand(target, peer === "" ? path : `${path}?peer=${encodeURIComponent(peer)}`),
            DNS: digCommand(dns, lookupNameOf(name, "node", { ...dns, ...target, peer }), "A"),
          }}
        />
      </PageTitle>
      {peer === "" ? <NodeOverrides node={name} /> : null}
      <Loaded
        live={details}
        missing={
          <>
            <p>{words.missing(name)}</p>
            <p>
              <a href={router.href({ page: "nodes" })}>{words.all}</a>
            </p>
          </>
        }
      >
        {(found) => (
          <>
            <NodeTabs open={tab} found={found} checks={checks.value.value} />
            {tab === "health-checks" ? (
              <Loaded live={checks}>{(rows) => <NodeChecks checks={rows} />}</Loaded>
            ) : tab === "history" ? (
              <HealthHistory scope={{ node: found.Node }} checks={knownChecks ?? []} />
            ) : (
              <Content tab={tab} found={found} />
            )}
          </>
        )}
      </Loaded>
    </>
  );
}

function NodeTabs({
  open,
  found: { Node: node, Services: services },
  checks,
}: {
  readonly open: TabName;
  readonly found: NodeInfo;
  readonly checks: readonly Check[] | undefined;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const peer = usePeer();

  const titles: Readonly<Record<TabName, string>> = {
    "health-checks": words.healthChecks,
    "service-instances": words.instances,
    "lock-sessions": words.sessions,
    metadata: words.metadata,
    rtt: words.rtt,
    history: words.history,
  };
  const counts: Readonly<Partial<Record<TabName, number | undefined>>> = {
    "health-checks": checks?.length,
    "service-instances": services.length,
  };

  const tabs: readonly Tab[] = tabsOf(peer).map((tab) => ({
    title: titles[tab],
    href: router.href({ page: "nodeTab", node, tab }, { peer }),
    isOpen: tab === open,
    ...(counts[tab] === undefined ? {} : { count: String(counts[tab]) }),
  }));
  return <Tabs label={node} tabs={tabs} />;
}

function NodeChecks({ checks }: { readonly checks: readonly Check[] }): JSX.Element {
  const { router } = useUi();
  const peer = usePeer();
  const list = (
    <CheckList
      checks={checks}
      ownerOf={({ ServiceName, ServiceID, Node }) =>
        ServiceName === ""
          ? undefined
          : {
              name: ServiceID,
              href: router.href(
                { page: "instance", service: ServiceName, node: Node, id: ServiceID },
                { peer },
              ),
            }
      }
    />
  );
  return checks.length === 0 ? <Absent>{list}</Absent> : list;
}

function Content({ tab, found }: { readonly tab: TabName; readonly found: NodeInfo }): JSX.Element {
  const words = useText(text);
  if (tab === "service-instances") return <Services node={found.Node} services={found.Services} />;
  if (tab === "lock-sessions") return <Sessions node={found.Node} />;
  if (tab === "metadata") return <Facts facts={found.Meta} empty={words.noMeta} />;
  return <RoundTrips node={found.Node} />;
}

function Services({
  node,
  services,
}: {
  readonly node: string;
  readonly services: readonly Service[];
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const peer = usePeer();

  return (
    <DataTable
      label={words.instances}
      rows={services}
      idOf={({ ID }) => ID}
      hrefOf={({ ID, Service }) =>
        router.href({ page: "instance", service: Service, node, id: ID }, { peer })
      }
      empty={<p>{words.noServices}</p>}
      columns={[
        { name: "name", title: words.name, width: "minmax(140px, 2fr)", cell: ({ Service }) => Service },
        { name: "id", title: words.id, width: "minmax(140px, 2fr)", cell: ({ ID }) => ID },
        {
          name: "port",
          title: words.port,
          width: "minmax(70px, 1fr)",
          cell: ({ Port, Ports }) => Ports?.map((one) => `${one.Name} ${one.Port}`).join(", ") ?? Port,
        },
        {
          name: "tags",
          title: words.tags,
          width: "minmax(100px, 3fr)",
          cell: ({ Tags }) =>
            Tags.map((tag) => (
              <span key={tag} class="tag">
                {tag}
              </span>
            )),
        },
      ]}
    />
  );
}

/** Shows RTTs as bars, so that outliers stand out. */
function RoundTrips({ node }: { readonly node: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(coordinates);
  const bar = (trips: readonly RoundTrip[], seconds: number): string =>
    `${(100 * seconds) / Math.max(...trips.map((trip) => trip.seconds), 0.000_001)}%`;

  return (
    <Loaded live={live}>
      {(places) => {
        const trips = roundTripsFrom(node, places);
        return trips.length === 0 ? (
          <div class="panel">
            <Absent>{words.noTrips}</Absent>
          </div>
        ) : (
          <ul class="bars">
            {trips.map((trip) => (
              <li key={trip.node}>
                <a href={router.href({ page: "node", node: trip.node })}>{trip.node}</a>
                <span class="bar-track" aria-hidden="true">
                  <span style={{ width: bar(trips, trip.seconds) }} />
                </span>
                <span class="is-number">{words.ms((trip.seconds * 1_000).toFixed(2))}</span>
              </li>
            ))}
          </ul>
        );
      }}
    </Loaded>
  );
}

/** Offers the removal that lasts: force leave for an unreachable agent, deregistration for a node without one. */
function Removal({
  found,
  checks,
}: {
  readonly found: NodeInfo;
  readonly checks: readonly Check[];
}): JSX.Element | null {
  const words = useText(text);
  const { dialogs } = useUi();
  const isOwnDatacenter = useIsOwnDatacenter();

  const gossip = checks.find(isGossipCheck);
  if (gossip !== undefined && gossip.Status !== "critical") return null;
  if (gossip !== undefined && !isOwnDatacenter) return <span class="quiet">{words.forceLeaveElsewhere}</span>;

  const action = gossip === undefined ? "deregister" : "forceLeave";
  return (
    <button
      type="button"
      class="danger"
      onClick={() => dialogs.open(<RemovalDialog node={{ ...found, Checks: checks }} action={action} />)}
    >
      {words[action]}
    </button>
  );
}

const loadSessionTable = async (): Promise<typeof import("../sessions/session-table.tsx")> =>
  import("../sessions/session-table.tsx");

function Sessions({ node }: { readonly node: string }): JSX.Element | null {
  const part = useLazyModule(loadSessionTable);
  return part === undefined ? null : <part.SessionTable node={node} />;
}
