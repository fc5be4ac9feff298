/** The last status changes of checks: a timeline per check, and a list. */
import type { JSX } from "preact";
import type { HealthHistory as History, Transition } from "../../../client/catalog/health-history.ts";
import type { Check } from "../../../client/catalog/rows.ts";
import { splitHoldNotice } from "../../../domain/hold-notice.ts";
import type { Need } from "../../data/live.ts";
import { historyOf, type HistoryScope } from "../../data/sources/health-history.ts";
import type { HealthStatus } from "../../model/health/health.ts";
import { timelinesOf, type Period } from "../../model/health/timeline.ts";
import css from "../../style/history.css" with { type: "text" };
import { renderSpan } from "../../text/age.ts";
import { languageTags, messages } from "../../text/language.ts";
import { HoldTag } from "../check-list.tsx";
import { Loaded } from "../loaded.tsx";
import { usePageStyle } from "../page-style.ts";
import { StatusBadge } from "../status-badge.tsx";
import { useText, useUi } from "../ui.ts";
import { useLive } from "../hooks/use-live.ts";
import { useState } from "preact/hooks";
import { clockFormat } from "../../text/clock-time.ts";
import { TimeAxis } from "../charts/time-axis.tsx";
import "../charts/common-modules.ts";
import { Absent } from "../absent.tsx";

const text = messages({
  en: {
    none: "No status changes are recorded.",
    off: "No history is recorded until all servers run a current Proconsul.",
    unsupported: "This agent does not support the health history.",
    timeline: "Timeline",
    list: "Status changes",
    changes: (count: number) => (count === 1 ? "1 change" : `${count} changes`),
    before: "Show the changes before this one",
    to: "changed to",
    undated: "time unknown",
    newest: (shown: number, total: number) => `Showing the newest ${shown} of ${total}.`,
  },
  zh: {
    none: "没有状态变化记录。",
    off: "所有服务器都运行当前版本的 Proconsul 后才会记录历史。",
    unsupported: "此 Agent 不支持健康历史。",
    timeline: "时间线",
    list: "状态变化",
    changes: (count: number) => `${count} 次变化`,
    before: "查看此前的变更",
    to: "变为",
    undated: "时间未知",
    newest: (shown: number, total: number) => `显示 ${total} 条中最新的 ${shown} 条。`,
  },
});

const timelinesMax = 12;
const tipOutputMax = 200;

interface Props {
  readonly scope: HistoryScope;
  /** The current checks in the scope. */
  readonly checks: readonly Check[];
}

function needsOf({ service, node }: HistoryScope): readonly Need[] {
  return [
    { Resource: "service", Segment: service ?? "" },
    { Resource: "node", Segment: node ?? "" },
  ];
}

export function HealthHistory({ scope, checks }: Props): JSX.Element {
  const words = useText(text);
  const live = useLive(historyOf(scope));
  usePageStyle(css);
  return (
    <Loaded live={live} missing={words.unsupported}>
      {(history) =>
        history.transitions.length === 0 ? (
          <div class="panel">
            {history.isRecording ? <Absent needs={needsOf(scope)}>{words.none}</Absent> : words.off}
          </div>
        ) : (
          <div class="health-history">
            <Timelines scope={scope} checks={checks} history={history} />
            <Changes scope={scope} history={history} />
          </div>
        )
      }
    </Loaded>
  );
}

/** The catalog accepts any text as a status. */
function healthOf(status: string): HealthStatus {
  return status === "passing" || status === "warning" ? status : "critical";
}

/** Names a check, and its owner unless the page does. */
function CheckName({
  of: one,
  scope,
}: {
  readonly of: Transition;
  readonly scope: HistoryScope;
}): JSX.Element {
  const owner = [
    scope.node === undefined ? one.Node : "",
    scope.serviceId === undefined ? one.ServiceID : "",
  ];
  return (
    <span class="history-name">
      {one.Name || one.CheckID} <span class="quiet">{owner.filter((part) => part !== "").join("/")}</span>
    </span>
  );
}

function Timelines({ scope, checks, history }: Props & { readonly history: History }): JSX.Element | null {
  const words = useText(text);
  const { nowMs } = useUi();
  const { startMs, endMs, timelines } = timelinesOf(history.transitions, { checks, nowMs: nowMs.value });
  if (timelines.length === 0) return null;
  return (
    <section>
      <h2>{words.timeline}</h2>
      <ul class="timelines">
        {timelines.slice(0, timelinesMax).map(({ key, latest, changeCount, periods }) => (
          <li key={key}>
            <CheckName of={latest} scope={scope} />
            <Track periods={periods} spanMs={endMs - startMs} />
            <span class="quiet">{words.changes(changeCount)}</span>
          </li>
        ))}
        <li aria-hidden="true">
          <TimeAxis fromMs={startMs} toMs={endMs} />
        </li>
      </ul>
    </section>
  );
}

/** Draws a check's periods, with the details of the one under the pointer. The list below has them as text. */
function Track({
  periods,
  spanMs,
}: {
  readonly periods: readonly Period[];
  readonly spanMs: number;
}): JSX.Element {
  const language = useUi().language.value;
  const [share, setShare] = useState(-1);
  const { cause, width: pointedWidth = 0 } = periods.findLast(({ start }) => start <= share) ?? {};

  const follow = ({ currentTarget, clientX }: PointerEvent): void => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect();
    setShare((clientX - left) / width);
  };

  return (
    <div class="timeline" aria-hidden="true" onPointerMove={follow} onPointerLeave={() => setShare(-1)}>
      {periods.map(({ status, start, width }, at) => (
        <span
          key={at}
          class={`period-${healthOf(status)}`}
          style={{ left: `${start * 100}%`, width: `${width * 100}%` }}
        />
      ))}
      {cause === undefined ? null : (
        <div
          class="chart-tip"
          style={share < 0.5 ? { left: `${100 * share}%` } : { right: `${100 * (1 - share)}%` }}
        >
          <p>
            <StatusBadge state={healthOf(cause.To)} /> {clockFormat(language, "full").format(cause.Time)}{" "}
            <b>{renderSpan(pointedWidth * spanMs, language)}</b>
          </p>
          <div class="transition-output">{cause.Output.trim().slice(0, tipOutputMax)}</div>
        </div>
      )}
    </div>
  );
}

function Changes({
  scope,
  history,
}: {
  readonly scope: HistoryScope;
  readonly history: History;
}): JSX.Element {
  const words = useText(text);
  const { language, router } = useUi();
  const { transitions, total } = history;
  const form = new Intl.DateTimeFormat(languageTags[language.value], {
    dateStyle: "medium",
    timeStyle: "medium",
    hourCycle: "h23",
  });

  return (
    <section>
      <h2>{words.list}</h2>
      <ol class="transitions">
        {transitions.map((one) => (
          <li key={`${one.Index} ${one.Node} ${one.CheckID} ${one.To}`}>
            {one.Time === undefined ? (
              <span class="quiet">{words.undated}</span>
            ) : (
              <time class="quiet" dateTime={new Date(one.Time).toISOString()}>
                <a
                  title={words.before}
                  href={router.href({ page: "activity" }, { to: String(one.Time + 1) })}
                >
                  {form.format(one.Time)}
                </a>
              </time>
            )}
            <span>
              <StatusBadge state={healthOf(one.From)} />{" "}
              <span role="img" aria-label={words.to}>
                →
              </span>{" "}
              <StatusBadge state={healthOf(one.To)} />
            </span>
            <Detail of={one} scope={scope} />
          </li>
        ))}
      </ol>
      {total > transitions.length ? <p class="quiet">{words.newest(transitions.length, total)}</p> : null}
    </section>
  );
}

function Detail({ of: one, scope }: { readonly of: Transition; readonly scope: HistoryScope }): JSX.Element {
  const { notice, rest } = splitHoldNotice(one.Output);
  return (
    <div>
      <CheckName of={one} scope={scope} /> <HoldTag notice={notice} />
      {rest === "" ? null : <p class="transition-output">{rest.trim()}</p>}
    </div>
  );
}
