/** Page for one service instance: checks, metadata and actions. */
import type { JSX } from "preact";
import { instancesOf, segmentOf } from "../../data/sources/health.ts";
import type { Route } from "../../model/address.ts";
import { curlCommand, cliCommand } from "../../model/commands.ts";
import { toInstanceRow, type InstanceRow, sidecarFailureLookup } from "../../model/health/instances.ts";
import { exposedPathsOf, upstreamsOf } from "../../model/mesh/proxy.ts";
import { portsOf } from "../../model/service-traits.ts";
import { Since } from "../../parts/age.tsx";
import { CheckList } from "../../parts/check-list.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { DeletedBanner } from "../../parts/deleted-banner.tsx";
import { Facts } from "../../parts/facts.tsx";
import { Fact, HeadFacts } from "../../parts/head-facts.tsx";
import { lazy } from "../../parts/lazy.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { Tabs } from "../../parts/tabs.tsx";
import { usePeer, useText, useUi } from "../../parts/ui.ts";
import { useLastKnown } from "../../parts/hooks/use-last-known.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { renderCount } from "../../text/language.ts";
import { Metadata } from "./metadata.tsx";
import { text } from "./text.ts";
import { apiHref } from "../../../client/http/route.ts";
import { Absent } from "../../parts/absent.tsx";
import { useMeshEndpoints } from "../../parts/hooks/use-mesh-endpoints.ts";

const HealthHistory = lazy(async () => (await import("../../parts/health/health-history.tsx")).HealthHistory);
const InstanceButtons = lazy(async () => (await import("../overrides/buttons.tsx")).InstanceButtons);
const InstanceOverrides = lazy(
  async () => (await import("../overrides/override-list.tsx")).InstanceOverrides,
);
const SourceFact = lazy(async () => (await import("./source-fact.tsx")).SourceFact);
const SidecarAlert = lazy(async () => (await import("../../parts/health/sidecars.tsx")).SidecarAlert);
const Removal = lazy(async () => (await import("./removal.tsx")).Removal);
const FloorBanner = lazy(async () => (await import("../../parts/health/floor-banner.tsx")).FloorBanner);

export function Page({ route }: { readonly route: Route }): JSX.Element {
  if (route.page !== "instance" && route.page !== "instanceTab") return <></>;
  const tab = route.page === "instanceTab" ? route.tab : "health-checks";
  return <Instance service={route.service} node={route.node} id={route.id} tab={tab} />;
}

interface InstanceKey {
  readonly service: string;
  readonly node: string;
  readonly id: string;
  readonly tab: string;
}

function Instance({ service, node, id, tab }: InstanceKey): JSX.Element {
  const { router } = useUi();
  const words = useText(text);
  const peer = usePeer();
  const live = useLive(instancesOf(service, peer));

  const found = live.value.value?.find(({ Node, Service }) => Node.Node === node && Service.ID === id);
  const { value, goneAtMs } = useLastKnown(JSON.stringify([peer, service, node, id]), found);
  const failureOf = sidecarFailureLookup(useMeshEndpoints(service));
  const row = value === undefined ? undefined : toInstanceRow(value, failureOf);
  const needs = [
    { Resource: "service", Segment: segmentOf(service, peer) },
    { Resource: "node", Segment: segmentOf(node, peer) },
  ];
  const subject = { Node: node, ServiceID: id, ServiceName: service };

  return (
    <>
      <a class="up" data-keys="escape" href={router.href({ page: "service", service }, { peer })}>
        {service}
      </a>
      <PageTitle title={id}>
        {row === undefined ? null : (
          <p class="title-state">
            <StatusBadge state={row.health} />
            <span class="quiet">
              <Since at={row.sinceMs} />
            </span>
          </p>
        )}
        <span class="gap" />
        {row === undefined || goneAtMs !== undefined || peer !== "" ? null : (
          <>
            <InstanceButtons row={row} />
            <Remove row={row} service={service} />
          </>
        )}
        <Commands node={node} />
      </PageTitle>
      {peer === "" ? <InstanceOverrides subject={subject} instance={value} /> : null}
      <Loaded live={live}>
        {() =>
          row === undefined ? (
            <div class="panel">
              <Absent isObject needs={needs}>
                <p class="panel-title">{words.missing}</p>
                <p>{words.missingWhy}</p>
              </Absent>
              <p>
                <a href={router.href({ page: "service", service }, { peer })}>{words.all(service)}</a>
              </p>
            </div>
          ) : (
            <>
              <DeletedBanner atMs={goneAtMs} needs={needs} />
              <Head row={row} />
              {peer === "" && row.reason !== undefined ? (
                <FloorBanner service={service} failingCount={1} only={{ node, id }} />
              ) : null}
              {peer === "" && row.instance.Service.Kind === "" ? (
                <SidecarAlert service={service} only={row.instance} />
              ) : null}
              <Views row={row} service={service} tab={tab} />
            </>
          )
        }
      </Loaded>
    </>
  );
}

function Commands({ node }: { readonly node: string }): JSX.Element {
  const target = useTarget();
  const peer = usePeer();
  return (
    <CopyCommands
      commands={{
        curl: curlCommand(
          target,
          `${apiHref("GET /v1/health/node/{node}", { node })}?${peer === "" ? "timestamps" : `peer=${peer}`}`,
        ),
        ...(peer === "" ? { CLI: cliCommand(target, "catalog services", [`-node=${node}`]) } : {}),
      }}
    />
  );
}

function Head({ row }: { readonly row: InstanceRow }): JSX.Element {
  const words = useText(text);
  const peer = usePeer();
  const { router } = useUi();
  const ports = portsOf(row.instance.Service);
  const role = row.instance.Service.AI?.Role;

  return (
    <HeadFacts>
      <Fact title={words.node}>
        {peer === "" ? <a href={router.href({ page: "node", node: row.node })}>{row.node}</a> : row.node}
      </Fact>
      <Fact title={words.address}>
        <code>{row.address}</code>
      </Fact>
      {ports.length === 0 ? null : (
        <Fact title={words.ports}>
          <span>
            {ports.map(({ Name, Port, Default }) => (
              <span key={Name} class="tag">
                {Default ? `${Name} ${Port} (${words.defaultPort})` : `${Name} ${Port}`}
              </span>
            ))}
          </span>
        </Fact>
      )}
      {role === undefined ? null : (
        <Fact title={words.aiRole}>
          <span class="tag tag-kind">{role}</span>
        </Fact>
      )}
      {row.version === "" ? null : <Fact title={words.version}>{row.version}</Fact>}
      {row.tags.length === 0 ? null : (
        <Fact title={words.tags}>
          <span>
            {row.tags.map((tag) => (
              <span key={tag} class="tag">
                {tag}
              </span>
            ))}
          </span>
        </Fact>
      )}
      <SourceFact rows={[row]} />
    </HeadFacts>
  );
}

function Views({
  row,
  service,
  tab,
}: {
  readonly row: InstanceRow;
  readonly service: string;
  readonly tab: string;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const { node, id, instance } = row;
  const peer = usePeer();

  const upstreams = upstreamsOf(instance.Service);
  const paths = exposedPathsOf(instance.Service);
  const hasHistory = tab === "history" && peer === "";
  const sizeOf = (pairs: object): number => Object.keys(pairs).length;
  const views = [
    { name: "health-checks", title: words.checks, count: instance.Checks.length },
    ...(sizeOf(upstreams) === 0
      ? []
      : [{ name: "upstreams", title: words.upstreams, count: sizeOf(upstreams) }]),
    ...(sizeOf(paths) === 0 ? [] : [{ name: "exposed-paths", title: words.paths, count: sizeOf(paths) }]),
    { name: "metadata", title: words.metadata, count: sizeOf(instance.Service.Meta) },
    ...(peer === "" ? [{ name: "history", title: words.history, count: undefined }] : []),
  ];

  return (
    <>
      <Tabs
        label={words.views}
        tabs={views.map(({ name, title, count }) => ({
          title,
          href: router.href({ page: "instanceTab", service, node, id, tab: name }, { peer }),
          isOpen: tab === name,
          ...(count === undefined ? {} : { count: renderCount(count, language.value) }),
        }))}
      />
      {tab === "health-checks" ? (
        <CheckList
          checks={instance.Checks}
          aside={({ ServiceID }) => (ServiceID === "" ? <span class="tag">{words.byNode}</span> : null)}
        />
      ) : null}
      {tab === "upstreams" ? <Facts facts={upstreams} empty={words.absent(words.upstreams)} /> : null}
      {tab === "exposed-paths" ? <Facts facts={paths} empty={words.absent(words.paths)} /> : null}
      {tab === "metadata" ? <Metadata instance={instance} /> : null}
      {hasHistory ? (
        <HealthHistory scope={{ service, node, serviceId: id }} checks={instance.Checks} />
      ) : null}
      {hasHistory || ["health-checks", "upstreams", "exposed-paths", "metadata"].includes(tab) ? null : (
        <div class="panel">{words.absent(tab)}</div>
      )}
    </>
  );
}

interface RemoveProps {
  readonly row: InstanceRow;
  readonly service: string;
}

/** Deregister button. */
function Remove({ row, service }: RemoveProps): JSX.Element {
  const words = useText(text);
  const { dialogs } = useUi();
  return (
    <button
      type="button"
      class="danger"
      data-keys="r"
      onClick={() => dialogs.open(<Removal rows={[row]} service={service} />)}
    >
      {words.remove}
    </button>
  );
}
