/** Service list: one line per service, full outages first. */
import type { ComponentChildren, JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { Live } from "../../data/live.ts";
import { services, nonPassingChecks } from "../../data/sources/health.ts";
import { importedServices } from "../../data/sources/peers.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { compareNames } from "../../model/names.ts";
import type { ServiceStatus } from "../../model/health/service-health.ts";
import {
  compareSeverity,
  instanceBlocks,
  kindsOf,
  serviceFields,
  serviceRows,
  type ServiceRow,
} from "../../model/health/service-rows.ts";
import { statusFiltersOf, type StatusFilter } from "../../model/health/status-filter.ts";
import { Absent } from "../../parts/absent.tsx";
import { Age } from "../../parts/age.tsx";
import { Changing } from "../../parts/changing.tsx";
import { CommandLine } from "../../parts/command-line.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { FilterMenu, FilterTags, StatusChips, useStatusFilter } from "../../parts/list-filters.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderShare } from "../../text/counts.ts";
import { renderCount, type Language } from "../../text/language.ts";
import { text } from "./text.ts";
import { useStrips } from "../../parts/hooks/use-strips.ts";
import type { Strips } from "../../parts/charts/strips.tsx";
import { apiHref } from "../../../client/http/route.ts";

export function Page(): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const live = useLive(services);
  const checks = useLive(nonPassingChecks);
  const imported = useLive(importedServices("")).value.value;
  const target = useTarget();
  const search = useSearch(serviceFields);

  const all = live.value.value;
  const unhealthy = checks.value.value;
  // The list is still shown if the checks fail to load.
  const isKnown = unhealthy !== undefined || checks.freshness.value.problem !== undefined;
  const rows = useMemo(
    () => (all === undefined || !isKnown ? undefined : serviceRows([...all, ...(imported ?? [])], unhealthy)),
    [all, imported, unhealthy, isKnown],
  );
  const awaited: Live<readonly unknown[]> = all !== undefined && !isKnown ? checks : live;
  const shown = useMemo(() => rows?.filter(search.fits), [rows, search]);
  const count = (of: readonly unknown[] = []): string => renderCount(of.length, language.value);

  return (
    <>
      <PageTitle title={words.services}>
        {rows === undefined || rows.length === 0 ? null : (
          <span class="quiet">
            {search.typed === "" ? count(rows) : words.ofAll(count(shown), count(rows))}
          </span>
        )}
        <span class="gap" />
        <CopyCommands
          commands={{
            curl: curlCommand(target, apiHref("GET /v1/catalog/services")),
            CLI: cliCommand(target, "catalog services"),
          }}
        />
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <Loaded live={awaited}>
        {() => (shown === undefined ? null : <List rows={shown} typed={search.typed} />)}
      </Loaded>
    </>
  );
}

const filtersOf = ({ worst, isDown, summary }: ServiceRow): readonly StatusFilter[] =>
  statusFiltersOf({ health: worst, isDown, peer: summary.PeerName });

function List({
  rows,
  typed,
}: {
  /** Rows that match the search. */
  readonly rows: readonly ServiceRow[];
  readonly typed: string;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const strips = useStrips("services");
  const byStatus = useStatusFilter(rows, filtersOf);
  const requested = `${typed} ${byStatus.chosen ?? ""}`.trim();

  return (
    <div class="one-line">
      <StatusChips byStatus={byStatus}>
        <FilterMenu title={words.tag} field="tag" rows={rows} valuesOf={({ summary }) => summary.Tags} />
        <FilterMenu title={words.kind} field="kind" rows={rows} valuesOf={kindsOf} />
      </StatusChips>
      {rows.length === 0 && requested === "" ? (
        <None />
      ) : (
        <DataTable
          label={words.services}
          rows={byStatus.rows}
          columns={columnsOf(words, language.value, strips)}
          idOf={({ name, summary }) => `${summary.PeerName} ${name}`}
          hrefOf={({ name, summary }) =>
            router.href({ page: "service", service: name }, { peer: summary.PeerName })
          }
          empty={<NothingFound typed={requested} others={{ status: undefined }} />}
        />
      )}
    </div>
  );
}

/** The hint claims no absence, so it is omitted only if ACLs are known to hide services. */
function None(): JSX.Element {
  const words = useText(text);
  const target = useTarget();
  const { isFiltered } = useLive(services).freshness.value;

  return (
    <div class="panel">
      <Absent>
        <p class="panel-title">{words.none}</p>
      </Absent>
      {isFiltered ? null : (
        <>
          <p>{words.register}</p>
          <CommandLine command={cliCommand(target, "services register", ["-name=web", "-port=8080"])} />
        </>
      )}
    </div>
  );
}

function columnsOf(
  words: (typeof text)[Language],
  language: Language,
  strips: Strips | undefined,
): readonly Column<ServiceRow>[] {
  // The exporting cluster keeps the history of an imported service.
  const stripsOf = ({ summary }: ServiceRow): Strips | undefined =>
    summary.PeerName === "" ? strips : undefined;

  return [
    {
      name: "name",
      title: words.name,
      width: "minmax(140px, 3fr)",
      cell: (row) => <Name row={row} />,
      compare: (one, other) => compareNames(one.name, other.name),
    },
    {
      name: "instances",
      title: words.instances,
      width: "116px",
      cell: (row) => (
        <>
          <span class="blocks-count">
            <Changing value={row.total}>{renderCount(row.total, language)}</Changing>
          </span>
          <Blocks row={row} />
        </>
      ),
      compare: (one, other) => one.total - other.total,
    },
    {
      name: "state",
      title: words.state,
      width: "minmax(150px, 7fr)",
      cell: (row) => <State row={row} tag={stripsOf(row)?.flapping(row.name)} />,
      compare: compareSeverity,
    },
    {
      name: "since",
      title: words.since,
      width: "76px",
      cell: ({ sinceMs }) => <Age at={sinceMs} isSpan />,
      compare: (one, other) => (other.sinceMs ?? 0) - (one.sinceMs ?? 0),
    },
    {
      name: "hour",
      title: words.hour,
      width: "minmax(0, 90px)",
      cell: (row) => stripsOf(row)?.strip(row.name),
    },
    {
      name: "ports",
      title: words.ports,
      width: "minmax(56px, 1fr)",
      cell: ({ summary }) => <span title={summary.Ports.join(", ")}>{summary.Ports.join(", ")}</span>,
    },
    {
      name: "tags",
      title: words.tags,
      width: "minmax(100px, 4fr)",
      cell: (row) => <Tags row={row} />,
    },
  ];
}

function Name({ row: { name, summary } }: { readonly row: ServiceRow }): JSX.Element {
  const words = useText(text);
  return (
    <span title={name}>
      {name}
      {summary.PeerName === "" ? null : <span class="tag after">{words.from(summary.PeerName)}</span>}
      {summary.ExternalSources.map((source) => (
        <span key={source} class="tag tag-kind after" title={`${words.source} ${source}`}>
          {source}
        </span>
      ))}
    </span>
  );
}

const blocksPx = 84;
const blockPx = { least: 3, most: 7 } as const;

/** Draws one block per instance, or a bar where blocks would be too thin. The status says the same in words. */
function Blocks({ row }: { readonly row: ServiceRow }): JSX.Element {
  const fittingPx = Math.min(blockPx.most, blocksPx / row.total);
  const isBar = fittingPx < blockPx.least;
  const eachPx = isBar ? fittingPx : Math.floor(fittingPx);
  return (
    <span class="blocks" aria-hidden="true" style={{ "--block": `${isBar ? 2 * blocksPx : eachPx}px` }}>
      {instanceBlocks(row).map(([health, size]) => (
        <i key={health} class={`state-${health}`} style={{ width: `${Math.max(2, size * eachPx)}px` }} />
      ))}
    </span>
  );
}

/** Shows the status, with the affected count and the reason if unhealthy. */
function State({ row, tag }: { readonly row: ServiceRow; readonly tag: ComponentChildren }): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const { health, count, gist, isDown, sidecar, summary } = row;
  const label = isDown ? words.down : renderShare(row, language.value);

  return (
    <>
      <Changing value={`${health} ${count}`}>
        <StatusBadge state={isDown ? "critical" : health} {...(isHealthy(row) && !isDown ? {} : { label })} />
      </Changing>
      {tag}
      {sidecar === undefined ||
      isHealthy(sidecar) ||
      (isDown && count >= row.total && !isHealthy(row)) ? null : (
        <a
          class="sidecar"
          tabIndex={-1}
          href={router.href({ page: "service", service: sidecar.name }, { peer: summary.PeerName })}
        >
          <StatusBadge
            state={sidecar.health}
            label={`${words.sidecar} ${renderShare(sidecar, language.value)}`}
          />
        </a>
      )}
      {gist === "" ? null : (
        <span class="state-gist" title={gist}>
          {gist}
        </span>
      )}
    </>
  );
}

const isHealthy = ({ health }: ServiceStatus): boolean => health === "passing" || health === "unknown";

/** Width of the tag column in characters, on a laptop. */
const tagRoom = 23;

/** Shows the service kind, the sidecar and the tags. */
function Tags({ row: { summary, sidecar } }: { readonly row: ServiceRow }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();

  return (
    <div class="tag-line">
      {summary.AIRoles.map((role) => (
        <span key={role} class="tag tag-ai">
          {role}
        </span>
      ))}
      {summary.Kind === "" ? null : <span class="tag tag-kind">{summary.Kind}</span>}
      {sidecar === undefined ? null : (
        <a
          class="tag tag-kind"
          tabIndex={-1}
          href={router.href({ page: "service", service: sidecar.name }, { peer: summary.PeerName })}
        >
          {words.sidecar}
        </a>
      )}
      <FilterTags
        field="tag"
        values={summary.Tags}
        room={
          tagRoom -
          summary.AIRoles.join().length -
          summary.Kind.length -
          (sidecar === undefined ? 0 : words.sidecar.length + 2)
        }
      />
    </div>
  );
}
