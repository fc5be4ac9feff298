/** One page of events, newest first. */
import { Fragment, type JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { ActivityEvent, ActivityPage } from "../../../client/watch/activity.ts";
import { idOf, runsOf, type Run } from "../../model/activity/events.ts";
import type { ActivityView } from "../../model/activity/view.ts";
import { lazy } from "../../parts/lazy.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { clockFormat } from "../../text/clock-time.ts";
import { EventRow } from "./event-row.tsx";
import { text } from "./text.ts";

const Empty = lazy(async () => (await import("./notes.tsx")).Empty);
const LoginsNote = lazy(async () => (await import("./notes.tsx")).LoginsNote);
const SequenceKeysNote = lazy(async () => (await import("./notes.tsx")).SequenceKeysNote);

export function EventList({
  page,
  view,
}: {
  readonly page: ActivityPage;
  readonly view: ActivityView;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const list = useRef<HTMLOListElement>(null);
  const { shown, release } = useHeldPage(page, list.current);
  const [clock, calendar] = useMemo(
    () => [clockFormat(language.value, "second"), clockFormat(language.value, "day")] as const,
    [],
  );

  const runs = runsOf(shown.events);
  const dayOf = (run: Run | undefined): string => calendar.format(run?.[0].Time);
  const pageHref = (after: string): string =>
    router.href({ page: "activity" }, { ...Object.fromEntries(router.query.value), after, open: "" });

  return (
    <>
      {page.isComplete ? null : <p class="page-alert">{words.incomplete}</p>}
      {page.hiddenCount > 0 || !view.hidesSequenceKeys ? (
        <SequenceKeysNote hiddenCount={page.hiddenCount} />
      ) : null}
      {page.hiddenLoginCount > 0 ? <LoginsNote hiddenCount={page.hiddenLoginCount} /> : null}
      <div class="activity-fresh">
        {shown === page ? null : (
          <button type="button" class="main" onClick={release}>
            {words.fresh}
          </button>
        )}
      </div>
      {runs.length === 0 && page.hiddenCount + page.hiddenLoginCount === 0 ? <Empty view={view} /> : null}
      {runs.length === 0 ? null : (
        <ol ref={list} class="card events" aria-label={words.activity}>
          {runs.map((run, at) => (
            <Fragment key={idOf(run.at(-1) as ActivityEvent)}>
              {dayOf(run) === dayOf(runs[at - 1]) ? null : <li class="event-day">{dayOf(run)}</li>}
              <Rows run={run} clock={clock} />
            </Fragment>
          ))}
        </ol>
      )}
      <p class="buttons">
        {view.after === undefined ? null : (
          <a class="button" href={pageHref("")}>
            {words.newest}
          </a>
        )}
        {shown.next === undefined ? null : (
          <a class="button" href={pageHref(shown.next)}>
            {words.older}
          </a>
        )}
      </p>
    </>
  );
}

function Rows({
  run: [first, ...rest],
  clock,
}: {
  readonly run: Run;
  readonly clock: Intl.DateTimeFormat;
}): JSX.Element {
  const words = useText(text);
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <EventRow event={first} clock={clock}>
        {rest.length === 0 ? null : (
          <button type="button" class="quiet-button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {words.similar(rest.length)}
          </button>
        )}
      </EventRow>
      {isOpen ? rest.map((event) => <EventRow key={idOf(event)} event={event} clock={clock} />) : null}
    </>
  );
}

/** Holds newer events back while the user has scrolled into the list, or has opened a row. */
function useHeldPage(
  page: ActivityPage,
  list: Element | null,
): { readonly shown: ActivityPage; readonly release: () => void } {
  const shown = useRef(page);
  const [released, setReleased] = useState(page);
  const isReading =
    list !== null &&
    (list.getBoundingClientRect().top < 0 || list.querySelector('[aria-expanded="true"]') !== null);
  const hasNewer = (page.events[0]?.Index ?? 0) > (shown.current.events[0]?.Index ?? 0);
  if (!isReading || !hasNewer || released === page) shown.current = page;
  const release = (): void => {
    scrollTo({ top: 0 });
    setReleased(page);
  };
  return { shown: shown.current, release };
}
