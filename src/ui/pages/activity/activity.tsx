/** Activity page: one timeline of changes, with a search and a chart that narrows it. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ActivityCount } from "../../../client/watch/activity.ts";
import { activityKinds, type ActivityKind } from "../../../domain/activity-kinds.ts";
import { activityCounts, activityPage, selectorOf } from "../../data/sources/activity.ts";
import { barsOf, sumOf } from "../../model/activity/events.ts";
import { parseView, ranges, type ActivityView } from "../../model/activity/view.ts";
import type { TimeSpan } from "../../model/charts/axes.ts";
import { RangePicker } from "../../parts/charts/range-picker.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { lazy } from "../../parts/lazy.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/activity.css" with { type: "text" };
import { renderCount } from "../../text/language.ts";
import { Histogram } from "./histogram.tsx";
import { looks } from "./looks.ts";
import { text } from "./text.ts";

const ActivityCommands = lazy(async () => (await import("./commands.tsx")).ActivityCommands);
const EventList = lazy(async () => (await import("./event-list.tsx")).EventList);

const typingPauseMs = 200;

export function Page(): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { router } = useUi();
  const typed = parseView(router.query.value, Date.now());
  const view = { ...typed, search: useDebounced(typed.search) };
  const source = activityPage(view);
  const page = useLive(source);
  const total = page.value.value?.total;

  return (
    <>
      <PageTitle title={words.activity}>
        {total ? <span class="quiet">{words.events(total)}</span> : null}
        <span class="gap" />
        <ActivityCommands selector={selectorOf(view)} />
      </PageTitle>
      <div class="toolbar">
        <div class="search">
          <input
            type="search"
            name="q"
            aria-label={words.search}
            placeholder={words.hint}
            value={typed.search}
            autocomplete="off"
            spellcheck={false}
            data-keys="/"
            onInput={(event) => router.setQuery({ q: event.currentTarget.value, after: "" })}
          />
        </div>
        <RangePicker ranges={ranges.map(({ name }) => name)} chosen={view.range.name} />
      </div>
      <Chart view={view} />
      <Loaded live={page} missing={words.unsupported}>
        {(found) => <EventList key={source.key} page={found} view={view} />}
      </Loaded>
    </>
  );
}

function Chart({ view }: { readonly view: ActivityView }): JSX.Element {
  const { router } = useUi();
  const { range, kinds, selection } = view;
  const live = useLive(activityCounts(view));
  const counts = live.value.value;
  const { problem, asOfMs } = live.freshness.value;

  const shown = (counts ?? []).filter(
    ({ Kind }) => kinds.length === 0 || kinds.some((kind) => kind === Kind),
  );
  // Without a connection the bars stop, instead of claiming that nothing happens.
  const bars = barsOf(shown, range, (problem && asOfMs) ?? Date.now());

  const select = (span: TimeSpan | undefined): void =>
    router.setQuery({
      range: range.name,
      from: span?.fromMs.toString(),
      to: span?.toMs.toString(),
      after: "",
    });

  return (
    <section class="chart activity-chart" hidden={counts === undefined && problem !== undefined}>
      <Histogram bars={bars} selection={selection} onSelect={select} />
      <KindChips chosen={kinds} counts={counts} />
    </section>
  );
}

/** The chart's legend, which also filters. */
function KindChips({
  chosen,
  counts,
}: {
  readonly chosen: readonly ActivityKind[];
  readonly counts: readonly ActivityCount[] | undefined;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const toggle = (kind: ActivityKind): void =>
    router.setQuery({
      kind: activityKinds.filter((one) => chosen.includes(one) !== (one === kind)).join(),
      after: "",
    });

  // Most readers may not see these, and a cluster without ACLs has none.
  const hasAcl = chosen.includes("acl") || counts?.some(({ Kind }) => Kind === "acl") === true;

  return (
    <div class="activity-kinds" role="group" aria-label={words.kinds}>
      {activityKinds
        .filter((kind) => kind !== "acl" || hasAcl)
        .map((kind) => (
          <button
            key={kind}
            type="button"
            class="chip"
            aria-pressed={chosen.includes(kind)}
            onClick={() => toggle(kind)}
          >
            <i class={`swatch hue-${kind === "health" ? kind : looks[kind].hue}`} />
            {words[kind]}{" "}
            <span class="quiet">
              {counts?.some(({ Kind }) => Kind === kind)
                ? renderCount(sumOf(counts.filter(({ Kind }) => Kind === kind)), language.value)
                : ""}
            </span>
          </button>
        ))}
    </div>
  );
}

function useDebounced(value: string): string {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), typingPauseMs);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}
