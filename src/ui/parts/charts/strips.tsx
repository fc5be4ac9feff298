/** Strips of the last hour's health for the rows of a list, and the tag of a flapping row. */
import type { JSX } from "preact";
import { healthTimelines, type HealthTimeline } from "../../../client/catalog/health-timelines.ts";
import { timelineIntervals } from "../../../domain/activity-kinds.ts";
import type { Source } from "../../data/live.ts";
import style from "../../style/strips.css" with { type: "text" };
import { clockFormat } from "../../text/clock-time.ts";
import { messages } from "../../text/language.ts";
import { usePageStyle as adoptStyle } from "../page-style.ts";
import type { Ui } from "../ui.ts";
import "./common-modules.ts";

const text = messages({
  en: {
    calm: "No failures recorded in the last hour",
    c: "failing",
    w: "warning",
    u: "not recorded",
    flapping: "flapping",
    changes: (count: number) => `: ${count} changes in 10 min`,
  },
  zh: {
    calm: "最近一小时没有异常记录",
    c: "异常",
    w: "警告",
    u: "无记录",
    flapping: "抖动",
    changes: (count: number) => `：10 分钟内变化 ${count} 次`,
  },
});

/** Two failures and two recoveries of one check. */
const flappingChangesMin = 4;

/** Plain functions instead of components, which scrolling would create by the hundred. They read signals. */
export interface Strips {
  readonly strip: (name: string) => JSX.Element | null;
  readonly flapping: (name: string) => JSX.Element | null;
  readonly close: () => void;
}

interface Hour {
  readonly startMs: number;
  readonly byName: ReadonlyMap<string, HealthTimeline>;
}

const { count, lengthMs } = timelineIntervals;

function hourOf(of: "services" | "nodes"): Source<Hour | null> {
  return {
    key: `timelines of ${of}`,
    topics: [],
    read: async (agent, options) => {
      const untilMs = Math.ceil(Date.now() / lengthMs) * lengthMs;
      const { value } = await healthTimelines(agent, { untilMs, of }, options);
      return {
        value: value && {
          startMs: untilMs - count * lengthMs,
          byName: new Map(value.map((one) => [one.Name, one])),
        },
        index: "0",
      };
    },
  };
}

/** Both parts are empty while the hour is unknown, as with Consul servers. */
export function openStrips({ live, language }: Ui, of: "services" | "nodes"): Strips {
  adoptStyle(style);
  const words = text[language.peek()];
  const clock = clockFormat(language.peek(), "minute");
  const opened = live.open(hourOf(of));

  const strip = (name: string): JSX.Element | null => {
    const hour = opened.value.value;
    if (!hour) return null;

    const timeOf = (at: number): string => clock.format(Math.min(Date.now(), hour.startMs + at * lengthMs));
    const statuses = hour.byName.get(name)?.Statuses ?? "";
    const absentShare = (statuses.lastIndexOf("-") + 1) / count;
    const runs = Array.from(statuses.matchAll(/([cwu])\1*/gu), ({ 0: { length }, 1: letter, index }) => ({
      class: `strip-${letter}`,
      title: `${words[letter as "c" | "w" | "u"]} ${timeOf(index)} – ${timeOf(index + length)}`,
      style: { left: `${(100 * index) / count}%`, width: `${(100 * length) / count}%` },
    }));

    return (
      <span
        class="strip"
        style={absentShare > 0 ? { clipPath: `inset(0 0 0 ${100 * absentShare}%)` } : undefined}
        role="img"
        title={runs.map(({ title }) => title).join("\n") || words.calm}
      >
        {runs.map((run) => (
          <i key={run.style.left} {...run} />
        ))}
      </span>
    );
  };

  const flapping = (name: string): JSX.Element | null => {
    const changes = opened.value.value?.byName.get(name)?.RecentChanges ?? 0;
    if (changes < flappingChangesMin) return null;
    return (
      <span class="flapping" title={words.flapping + words.changes(changes)}>
        {words.flapping}
        <span>{words.changes(changes)}</span>
      </span>
    );
  };

  return { strip, flapping, close: () => opened.close() };
}
