/** Prepared query list. */
import type { JSX } from "preact";
import type { PreparedQuery } from "../../../client/queries/queries.ts";
import { queries } from "../../data/sources/queries.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { newQueryId } from "./new-query.ts";
import { text } from "./text.ts";

const fields: SearchFields<PreparedQuery> = {
  name: ({ Name, ID }) => [Name, ID],
  service: ({ Service }) => [Service.Service],
};

export function Page(): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(queries);
  const search = useSearch(fields);
  const columns = useColumns();
  const create = router.href({ page: "query", id: newQueryId });

  return (
    <>
      <PageTitle title={words.queries}>
        <span class="gap" />
        <a class="button" data-keys="n" href={create}>
          {words.create}
        </a>
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words.queries}
            rows={rows.filter(search.fits)}
            columns={columns}
            idOf={({ ID }) => ID}
            hrefOf={({ ID }) => router.href({ page: "query", id: ID })}
            empty={search.typed === "" ? <p>{words.none}</p> : <NothingFound typed={search.typed} />}
          />
        )}
      </Loaded>
    </>
  );
}

function useColumns(): readonly Column<PreparedQuery>[] {
  const words = useText(text);
  return [
    {
      name: "name",
      title: words.name,
      width: "minmax(160px, 3fr)",
      cell: ({ Name, Template }) => (
        <>
          {Name === "" ? words.noName : Name}
          {Template.Type === "" ? null : <span class="tag after">{words.template}</span>}
        </>
      ),
      compare: (one, other) => (one.Name < other.Name ? -1 : 1),
    },
    {
      name: "service",
      title: words.service,
      width: "minmax(120px, 3fr)",
      cell: ({ Service }) => Service.Service,
    },
  ];
}
