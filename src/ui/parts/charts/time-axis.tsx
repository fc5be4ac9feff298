import type { JSX } from "preact";
import { timeTicks, type TimeSpan } from "../../model/charts/axes.ts";
import style from "../../style/chart.css" with { type: "text" };
import { tickFormat } from "../../text/clock-time.ts";
import { usePageStyle } from "../page-style.ts";
import { useUi } from "../ui.ts";

/** Labelled ticks below a chart of the same width. Phones show every second label. */
export function TimeAxis({ fromMs, toMs }: TimeSpan): JSX.Element {
  usePageStyle(style);
  const { stepMs, ticksMs } = timeTicks({ fromMs, toMs }, 8);
  const format = tickFormat(useUi().language.value, stepMs);
  return (
    <div class="time-axis" aria-hidden="true">
      {ticksMs.map((atMs) => (
        <span key={atMs} style={{ left: `${(100 * (atMs - fromMs)) / (toMs - fromMs)}%` }}>
          {format.format(atMs)}
        </span>
      ))}
    </div>
  );
}
