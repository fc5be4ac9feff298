/** Node list, unhealthy nodes first and imported ones last. */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { NodeSummary } from "../../../client/catalog/rows.ts";
import { apiHref } from "../../../client/http/route.ts";
import type { Live } from "../../data/live.ts";
import { nodes, nonPassingChecks } from "../../data/sources/health.ts";
import { importedNodes } from "../../data/sources/peers.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { compareStatuses, statusTerms, type HealthStatus } from "../../model/health/health.ts";
import { drainedCountLookup, nodeHealthLookup } from "../../model/health/node-health.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { statusFiltersOf, type StatusFilter } from "../../model/health/status-filter.ts";
import { Age } from "../../parts/age.tsx";
import { Changing } from "../../parts/changing.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { FilterMenu, FilterTags, StatusChips, useStatusFilter } from "../../parts/list-filters.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { renderCount } from "../../text/language.ts";
import { text } from "./text.ts";
import { useStrips } from "../../parts/hooks/use-strips.ts";

/** Agents set these keys themselves, so the user's own keys come first. */
const isBuiltIn = (pair: string): boolean => pair.startsWith("consul-");

/** Returns the non-empty metadata as `name=value`. */
function metaOf({ Meta }: NodeSummary): readonly string[] {
  return Object.entries(Meta)
    .flatMap(([name, value]) => (value === "" ? [] : `${name}=${value}`))
    .toSorted((one, other) => Number(isBuiltIn(one)) - Number(isBuiltIn(other)));
}

/** A node with its status. */
interface NodeRow extends NodeSummary {
  readonly health: HealthStatus;
  readonly drainedCount: number;
}

const fields: SearchFields<NodeRow> = {
  name: ({ Node }) => [Node],
  address: ({ Address }) => [Address],
  peer: ({ PeerName }) => [PeerName],
  status: ({ health }) => statusTerms(health),
  meta: ({ Meta }) => Object.entries(Meta).map(([name, value]) => `${name}=${value}`),
};

const compareNames = (one: NodeSummary, other: NodeSummary): number => (one.Node < other.Node ? -1 : 1);
const failingCountOf = ({ ChecksCritical, ChecksWarning, drainedCount }: NodeRow): number =>
  Math.max(0, ChecksCritical - drainedCount) + ChecksWarning;
const compareStates = (one: NodeRow, other: NodeRow): number =>
  compareStatuses(one.health, other.health) || failingCountOf(other) - failingCountOf(one);
const filtersOf = ({ health, PeerName }: NodeRow): readonly StatusFilter[] =>
  statusFiltersOf({ health, peer: PeerName });

export function Page(): JSX.Element {
  const target = useTarget();
  const words = useText(text);
  const { router, language } = useUi();
  const live = useLive(nodes);
  const own = live.value.value;
  const imported = useLive(importedNodes).value.value;
  const search = useSearch(fields);
  const columns = useColumns();
  const checks = useLive(nonPassingChecks);
  const unhealthy = checks.value.value;

  const rows = useMemo(() => {
    const healthOf = nodeHealthLookup(unhealthy ?? []);
    const drainedOn = drainedCountLookup(unhealthy ?? []);
    return [own ?? [], imported ?? []].flatMap((some) =>
      some
        .map((node) => ({ ...node, health: healthOf(node), drainedCount: drainedOn(node) }))
        .filter(search.fits)
        .toSorted((one, other) => compareStates(one, other) || compareNames(one, other)),
    );
  }, [own, imported, unhealthy, search]);

  // Without the checks, every node would pass.
  const awaited: Live<readonly unknown[]> = own !== undefined && unhealthy === undefined ? checks : live;
  const byStatus = useStatusFilter(rows, filtersOf);
  const requested = `${search.typed} ${byStatus.chosen ?? ""}`.trim();

  return (
    <>
      <PageTitle title={words.nodes}>
        {own?.length ? <span class="quiet">{renderCount(own.length, language.value)}</span> : null}
        <span class="gap" />
        <CopyCommands
          commands={{
            curl: curlCommand(target, apiHref("GET /v1/catalog/nodes")),
            CLI: cliCommand(target, "catalog nodes"),
          }}
        />
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <Loaded live={awaited}>
        {() => (
          <div class="one-line">
            <StatusChips byStatus={byStatus}>
              <FilterMenu title={words.metadata} field="meta" rows={rows} valuesOf={metaOf} />
            </StatusChips>
            <DataTable
              label={words.nodes}
              rows={byStatus.rows}
              columns={columns}
              idOf={({ Node, PeerName }) => `${PeerName} ${Node}`}
              hrefOf={({ Node, PeerName }) => router.href({ page: "node", node: Node }, { peer: PeerName })}
              empty={
                requested === "" ? (
                  <p>{words.none}</p>
                ) : (
                  <NothingFound typed={requested} others={{ status: undefined }} />
                )
              }
            />
          </div>
        )}
      </Loaded>
    </>
  );
}

function useColumns(): readonly Column<NodeRow>[] {
  const words = useText(text);
  const strips = useStrips("nodes");
  return [
    {
      name: "name",
      title: words.name,
      width: "minmax(160px, 3fr)",
      cell: ({ Node, IsServer, PeerName }) => (
        <span title={Node}>
          {Node}
          {IsServer ? <span class="tag after">{words.server}</span> : null}
          {PeerName === "" ? null : <span class="tag after">{words.from(PeerName)}</span>}
        </span>
      ),
      compare: compareNames,
    },
    {
      name: "state",
      title: words.state,
      width: "minmax(120px, 4fr)",
      cell: (node) => (
        <>
          <StatusBadge state={node.health} />
          {node.drainedCount === 0 ? null : (
            <span class="quiet after">{words.drained(node.drainedCount)}</span>
          )}
          {failingCountOf(node) === 0 || node.health !== "passing" ? null : (
            <span class="quiet after">{words.failingChecks(failingCountOf(node))}</span>
          )}
        </>
      ),
      compare: compareStates,
    },
    {
      name: "hour",
      title: words.hour,
      width: "minmax(0, 90px)",
      cell: ({ Node, PeerName }) => PeerName === "" && strips?.strip(Node),
    },
    {
      name: "since",
      title: words.since,
      width: "64px",
      cell: (node) => (node.health === "passing" ? null : <Age at={node.LastTransition} isSpan />),
    },
    { name: "address", title: words.address, width: "minmax(116px, 1.5fr)", cell: ({ Address }) => Address },
    {
      name: "services",
      title: words.services,
      width: "80px",
      isNumber: true,
      cell: ({ InstanceCount }) => <Changing value={InstanceCount} />,
      compare: (one, other) => one.InstanceCount - other.InstanceCount,
    },
    {
      name: "tags",
      title: words.metadata,
      width: "minmax(120px, 4fr)",
      cell: (node) => (
        <div class="tag-line">
          <FilterTags field="meta" values={metaOf(node)} room={36} />
        </div>
      ),
    },
  ];
}
