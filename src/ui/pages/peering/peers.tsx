/** Cluster peering pages: the list with its forms, and the detail page. */
import type { JSX } from "preact";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { apiHref } from "../../../client/http/route.ts";
import { peerings } from "../../data/sources/peers.ts";
import type { Route } from "../../model/address.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { compareStatuses } from "../../model/health/health.ts";
import { compareNames } from "../../model/names.ts";
import { comparePeerings, lastContactOf, peeringFields, healthOfPeering } from "../../model/mesh/peers.ts";
import { Age } from "../../parts/age.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { lazy } from "../../parts/lazy.ts";
import { useIsOwnDatacenter, useTarget } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { PeeringBadge } from "./peering-badge.tsx";
import { PeeringPage } from "./peering-page.tsx";
import { listText, text } from "./text.ts";

const AddPeering = lazy(async () => (await import("./add-peering.tsx")).AddPeering);

export function Page({ route }: { readonly route: Route }): JSX.Element {
  if (!useIsOwnDatacenter()) return <OtherDatacenter />;
  if (!("peer" in route)) return <PeeringTable />;
  const tab = route.page === "peerTab" ? route.tab : "imported-services";
  return <PeeringPage key={route.peer} name={route.peer} tab={tab} />;
}

/** The peering routes ignore `?dc`, so they would show and change the peerings of the serving agent's datacenter. */
function OtherDatacenter(): JSX.Element {
  const words = { ...useText(text), ...useText(listText) };
  const { config, router } = useUi();
  return (
    <>
      <PageTitle title={words.peerings} />
      <p>{words.remoteDatacenter(router.address.value.datacenter)}</p>
      <a href={router.hrefIn(config.datacenter, { page: "peers" })}>{words.showOwn(config.datacenter)}</a>
    </>
  );
}

/** `?add=token` and `?add=link` open the forms to generate a token and to establish a peering. */
function PeeringTable(): JSX.Element {
  const words = { ...useText(text), ...useText(listText) };
  const { router } = useUi();
  const live = useLive(peerings);
  const target = useTarget();
  const search = useSearch(peeringFields);
  const columns = useColumns();
  const way = router.query.value.get("add");

  return (
    <>
      <PageTitle title={words.peerings}>
        <span class="gap" />
        <a class="button" data-keys="n" href={router.href({ page: "peers" }, { add: "token" })}>
          {words.make}
        </a>
        <a class="button" href={router.href({ page: "peers" }, { add: "link" })}>
          {words.take}
        </a>
        <CopyCommands
          commands={{
            curl: curlCommand(target, apiHref("GET /v1/peerings")),
            CLI: cliCommand(target, "peering list"),
          }}
        />
      </PageTitle>
      {way === "token" || way === "link" ? <AddPeering key={way} way={way} /> : null}
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words.peerings}
            rows={rows.filter(search.fits).toSorted(comparePeerings)}
            columns={columns}
            idOf={({ ID }) => ID}
            hrefOf={({ Name }) => router.href({ page: "peer", peer: Name })}
            empty={
              search.typed === "" ? (
                <>
                  <p class="panel-title">{words.none}</p>
                  <p>{words.noneWhy}</p>
                </>
              ) : (
                <NothingFound typed={search.typed} />
              )
            }
          />
        )}
      </Loaded>
    </>
  );
}

function useColumns(): readonly Column<PeeringRow>[] {
  const words = useText(text);
  const { language } = useUi();
  return [
    {
      name: "name",
      title: words.name,
      width: "minmax(140px, 2fr)",
      cell: ({ Name }) => Name,
      compare: (one, other) => compareNames(one.Name, other.Name),
    },
    {
      name: "datacenter",
      title: words.datacenter,
      width: "minmax(100px, 1fr)",
      cell: ({ Remote }) => Remote.Datacenter,
      compare: (one, other) => compareNames(one.Remote.Datacenter, other.Remote.Datacenter),
    },
    {
      name: "state",
      title: words.state,
      width: "minmax(180px, 2fr)",
      cell: (row) => <PeeringBadge peering={row} />,
      compare: (one, other) => compareStatuses(healthOfPeering(one), healthOfPeering(other)),
    },
    {
      name: "heard",
      title: words.lastSeen,
      width: "minmax(100px, 1fr)",
      cell: (row) => <Age at={lastContactOf(row)} />,
      compare: (one, other) => (lastContactOf(other) ?? 0) - (lastContactOf(one) ?? 0),
    },
    {
      name: "services",
      title: words.services,
      width: "minmax(180px, 2fr)",
      cell: ({ StreamStatus: { ImportedServices, ExportedServices } }) =>
        words.serviceCounts(
          renderCount(ImportedServices.length, language.value),
          renderCount(ExportedServices.length, language.value),
        ),
    },
  ];
}
