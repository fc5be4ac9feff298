/** Namespaces with their usage and quotas, the fullest first. */
import type { JSX } from "preact";
import { namespaces, type NamespaceRow } from "../../data/sources/namespaces.ts";
import { curlCommand } from "../../model/commands.ts";
import { compareNames } from "../../model/names.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/namespaces.css" with { type: "text" };
import { renderCount } from "../../text/language.ts";
import { renderSize } from "../../text/size.ts";
import { apiHref } from "../../../client/http/route.ts";
import { lazy } from "../../parts/lazy.ts";
import { resources, text } from "./text.ts";

const CreateButton = lazy(async () => (await import("./actions.tsx")).CreateButton);
const RowActions = lazy(async () => (await import("./actions.tsx")).RowActions);

type Resource = (typeof resources)[number];

const fields: SearchFields<NamespaceRow> = {
  name: ({ Name }) => [Name],
  description: ({ Description }) => [Description],
};
const nearShare = 0.8;

const shareOf = ({ Usage, Quota }: NamespaceRow, resource: Resource): number =>
  (Usage[resource] ?? 0) / (Quota[resource] || Infinity);
const fullestOf = (row: NamespaceRow): number =>
  Math.max(...resources.map((resource) => shareOf(row, resource)));
const levelOf = (share: number): "critical" | "warning" | "passing" =>
  share >= 1 ? "critical" : share >= nearShare ? "warning" : "passing";

export function Page(): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(namespaces({ withUsage: true }));
  const search = useSearch(fields);
  const columns = useColumns();
  // Only the rows that need attention leave the order of names.
  const urgencyOf = (row: NamespaceRow): number => (fullestOf(row) < nearShare ? 0 : fullestOf(row));

  return (
    <div class="quotas">
      <PageTitle title={words.namespaces}>
        <span class="quiet">{live.value.value?.length || ""}</span>
        <span class="gap" />
        {live.value.value === undefined ? null : <CreateButton />}
        <CopyCommands
          commands={{
            curl: curlCommand({ ...useTarget(), namespace: "" }, `${apiHref("GET /v1/namespaces")}?usage`),
          }}
        />
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <Loaded live={live} missing={words.unsupported}>
        {(rows) => (
          <>
            {rows.some(({ Usage }) => !("Keys" in Usage)) ? <p class="filtered">{words.hidden}</p> : null}
            <DataTable
              label={words.namespaces}
              rows={rows.filter(search.fits).sort((one, other) => urgencyOf(other) - urgencyOf(one))}
              columns={columns}
              idOf={({ Name }) => Name}
              hrefOf={({ Name }) =>
                router.hrefIn(router.address.value.datacenter, { page: "overview" }, Name)
              }
              empty={search.typed === "" ? words.none : <NothingFound typed={search.typed} />}
            />
          </>
        )}
      </Loaded>
    </div>
  );
}

function useColumns(): readonly Column<NamespaceRow>[] {
  const words = useText(text);
  const language = useUi().language.value;
  return [
    {
      name: "name",
      title: words.name,
      width: "minmax(110px, 2fr)",
      cell: (row) => <Name row={row} />,
      compare: (one, other) => compareNames(one.Name, other.Name),
    },
    ...resources.map((resource): Column<NamespaceRow> => ({
      name: resource,
      title: words[resource],
      width: `minmax(0, ${resource === "Bytes" ? 1.6 : 1}fr)`,
      cell: (row) => <Meter row={row} resource={resource} />,
      compare: (one, other) => (one.Usage[resource] ?? 0) - (other.Usage[resource] ?? 0),
    })),
    {
      name: "rate",
      title: words.rate,
      width: "72px",
      cell: ({ Quota: { RequestsPerSecond: rate } }) => (
        <div class="usage" data-label={words.rate}>
          {rate ? `${renderCount(rate, language)}/s` : "–"}
        </div>
      ),
    },
    {
      name: "acts",
      title: "",
      width: "148px",
      cell: (row) => (row.DeletedAt === undefined ? <RowActions row={row} /> : null),
    },
  ];
}

function Name({ row }: { readonly row: NamespaceRow }): JSX.Element {
  const words = useText(text);
  const level = levelOf(fullestOf(row));
  return (
    <>
      {row.Name} {row.DeletedAt === undefined ? null : <StatusBadge state="unknown" label={words.deleting} />}
      {level === "passing" ? null : (
        <StatusBadge state={level} label={level === "critical" ? words.full : words.near} />
      )}
      <span class="namespace-description" title={row.Description}>
        {row.Description}
      </span>
    </>
  );
}

function Meter({ row, resource }: { readonly row: NamespaceRow; readonly resource: Resource }): JSX.Element {
  const words = useText(text);
  const language = useUi().language.value;
  const [used, limit, share] = [row.Usage[resource], row.Quota[resource], shareOf(row, resource)];
  const render = resource === "Bytes" ? renderSize : renderCount;
  return (
    <div class="usage" data-label={words[resource]}>
      {used === undefined ? "–" : render(used, language)}
      {limit ? <span class="quiet"> / {render(limit, language)}</span> : null}
      {limit && used !== undefined ? (
        <div class={`usage-bar is-${levelOf(share)}`} style={{ "--share": `${100 * share}%` }} />
      ) : null}
    </div>
  );
}
