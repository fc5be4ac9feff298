/** User events received by the agent, newest first, and a form to fire one. */
import type { JSX } from "preact";
import type { ReceivedEvent } from "../../../client/agent/event.ts";
import { events } from "../../data/sources/events.ts";
import { renderBytes } from "../../model/bytes-text.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useIsOwnDatacenter } from "../../parts/hooks/use-target.ts";
import { lazy } from "../../parts/lazy.ts";
import { text } from "./events-text.ts";

const FireDialog = lazy(async () => (await import("./fire-event.tsx")).FireDialog);

const fields: SearchFields<ReceivedEvent> = {
  name: ({ Name }) => [Name],
  payload: ({ Payload }) => [renderBytes(Payload)],
};

export function Page(): JSX.Element {
  const words = useText(text);
  const live = useLive(events);
  const search = useSearch(fields);
  const columns = useColumns();
  const { config, dialogs } = useUi();
  const isOwnDatacenter = useIsOwnDatacenter();

  return (
    <>
      <PageTitle title={words.events}>
        <span class="gap" />
        <button type="button" data-keys="n" onClick={() => dialogs.open(<FireDialog />)}>
          {words.fire}
        </button>
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      {isOwnDatacenter ? null : <p class="filtered">{words.ownOnly(config.datacenter)}</p>}
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words.events}
            rows={rows.toReversed().filter(search.fits)}
            columns={columns}
            idOf={({ ID }) => ID}
            empty={
              search.typed === "" ? (
                <EmptyHint text={words.none} command="proconsul event -name deploy v2" />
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

function useColumns(): readonly Column<ReceivedEvent>[] {
  const words = useText(text);
  return [
    { name: "name", title: words.name, width: "minmax(120px, 2fr)", cell: ({ Name }) => <b>{Name}</b> },
    {
      name: "payload",
      title: words.payload,
      width: "minmax(160px, 4fr)",
      cell: ({ Payload }) => <code>{renderBytes(Payload)}</code>,
    },
    {
      name: "target",
      title: words.target,
      width: "minmax(120px, 2fr)",
      cell: ({ NodeFilter, ServiceFilter, TagFilter }) =>
        [NodeFilter, ServiceFilter, TagFilter].filter((one) => one !== "").join(" · ") || words.everybody,
    },
  ];
}
