/** Live map of the service mesh. */
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import {
  around,
  healthOf,
  largeMapServices,
  problemsOf,
  type Graph,
  type MapService,
} from "../../model/map/graph.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { lazy } from "../../parts/lazy.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import type { Query } from "../../parts/router.ts";
import { NothingFound, SearchField, useSearch, type Search } from "../../parts/search-field.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { usePageStyle } from "../../parts/page-style.ts";
import style from "../../style/map.css" with { type: "text" };
import { text } from "./page-text.ts";
import { useGraph } from "./use-graph.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { cliCommand } from "../../model/commands.ts";
import { Absent } from "../../parts/absent.tsx";

const Canvas = lazy(async () => (await import("./canvas.tsx")).Canvas);
const CallTable = lazy(async () => (await import("./calls.tsx")).CallTable);
const FocusPanel = lazy(async () => (await import("./calls.tsx")).FocusPanel);

const fields: SearchFields<MapService> = {
  name: ({ id }) => [id],
  tag: ({ row }) => row?.summary.Tags ?? [],
  status: (service) => [healthOf(service)],
};

const example = `echo 'service { name = "web" port = 8080 connect { sidecar_service {} } }' > web.hcl`;

export function Page(): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const target = useTarget();
  const { graph, awaited, hasRates, lacks } = useGraph();
  const search = useSearch(fields);

  return (
    <>
      <PageTitle title={words.map}>
        {graph === undefined || graph.services.size === 0 ? null : (
          <span class="quiet">{words.size(graph.services.size, graph.calls.length)}</span>
        )}
      </PageTitle>
      {lacks.map((what) => (
        <p key={what} class="banner">
          {words[what]}
        </p>
      ))}
      <Loaded live={awaited}>
        {() =>
          graph === undefined ? null : graph.services.size > 0 ? (
            <Views graph={graph} search={search} hasRates={hasRates} />
          ) : (
            <div class="panel">
              <Absent>
                <EmptyHint
                  text={words.none}
                  command={`${example} && ${cliCommand({ ...target, datacenter: "" }, "services register")} web.hcl`}
                />
              </Absent>
            </div>
          )
        }
      </Loaded>
    </>
  );
}

function Views({
  graph,
  search,
  hasRates,
}: {
  readonly graph: Graph;
  readonly search: Search<MapService>;
  readonly hasRates: boolean;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const query = router.query.value;
  const focus = graph.services.get(query.get("focus") ?? "");

  const problems = useMemo(() => problemsOf(graph), [graph]);
  const isLarge = graph.services.size > largeMapServices;
  // Decided once, so that a failure does not replace the map under the pointer.
  const [startsOnProblems] = useState(isLarge && problems.services.size > 0);
  const show = query.get("show") ?? (startsOnProblems && search.typed === "" ? "problems" : "all");
  const [wantsProblems, isTable] = [show === "problems", query.get("view") === "table"];

  const shown = useMemo(() => {
    if (focus !== undefined) return around(graph, (service) => service === focus);
    const base = wantsProblems ? problems : graph;
    return search.typed === "" ? base : around(base, search.fits);
  }, [graph, focus, wantsProblems, search]);
  const isMarked = (service: MapService): boolean =>
    focus === undefined ? search.typed !== "" && search.fits(service) : service === focus;

  return (
    <>
      <div class="toolbar">
        <div class="map-search" onInput={() => router.setQuery({ focus: undefined })}>
          <SearchField search={search} hint={words.hint} />
        </div>
        <Chips shown={focus === undefined ? show : ""} isLarge={isLarge} isTable={isTable} />
      </div>
      <p class="sr-only" role="status">
        {words.size(shown.services.size, shown.calls.length)}
      </p>
      {shown.services.size === 0 ? (
        <div class="panel">
          {search.typed === "" ? (
            words.noProblems
          ) : (
            <NothingFound typed={search.typed} others={{ show: isLarge ? "all" : undefined }} />
          )}
        </div>
      ) : (
        <div class={focus === undefined ? "map" : "map has-focus"}>
          {isTable ? (
            <CallTable graph={shown} />
          ) : (
            <Canvas
              graph={shown}
              isMarked={isMarked}
              hasRates={hasRates}
              isGrouped={shown.services.size > largeMapServices && focus === undefined && search.typed === ""}
            />
          )}
          {focus === undefined ? null : <FocusPanel graph={shown} service={focus} />}
        </div>
      )}
    </>
  );
}

function Chips({
  shown,
  isLarge,
  isTable,
}: {
  readonly shown: string;
  readonly isLarge: boolean;
  readonly isTable: boolean;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const chip = (title: string, isOn: boolean, changes: Query): JSX.Element => (
    <button type="button" class="chip" aria-pressed={isOn} onClick={() => router.setQuery(changes)}>
      {title}
    </button>
  );

  return (
    <div class="filters" role="group" aria-label={words.views}>
      {chip(words.all, shown === "all", { show: isLarge ? "all" : undefined, focus: undefined })}
      {chip(words.problems, shown === "problems", { show: "problems", focus: undefined })}
      {router.query.value.has("open") ? chip(words.closeGroups, false, { open: undefined }) : null}
      {chip(words.table, isTable, { view: isTable ? undefined : "table" })}
    </div>
  );
}
