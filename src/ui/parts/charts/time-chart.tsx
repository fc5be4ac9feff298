/** Line chart with axes, a legend, and the values under the pointer or the arrow keys. */
import type { JSX, RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { TimeSeries } from "../../../client/agent/metrics-history.ts";
import style from "../../style/chart.css" with { type: "text" };
import { clockFormat, tickFormat } from "../../text/clock-time.ts";
import { messages } from "../../text/language.ts";
import { renderQuantity, type Unit } from "../../text/quantity.ts";
import { useLazyModule } from "../lazy.ts";
import { usePageStyle } from "../page-style.ts";
import { useText, useUi } from "../ui.ts";
import { ChartTip, movedCursor, tipText, type Hue } from "./chart-tip.tsx";
import type { Plot, PlotCursor } from "./plot.ts";
import "./common-modules.ts";

const text = messages({ en: { peak: "peak", none: "No data" }, zh: { peak: "峰值", none: "无数据" } });

/** A chart's title and its series, named as in the message table of its page. */
export interface ChartSpec<Name extends string> {
  readonly title: Name;
  readonly unit: Unit;
  readonly lines: readonly (readonly [series: Name, hue: Hue])[];
}

interface Props<Name extends string> {
  readonly spec: ChartSpec<Name>;
  readonly labels: Readonly<Record<Name, string>>;
  readonly data: TimeSeries;
}

export function TimeChart<Name extends string>({ spec, labels, data }: Props<Name>): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const language = useUi().language.value;
  const host = useRef<HTMLDivElement>(null);
  const { plot, cursor } = usePlot(host, spec, data);

  const render = (value: number | null | undefined): string =>
    typeof value === "number" && Number.isFinite(value) ? renderQuantity(value, spec.unit, language) : "–";
  const lines = spec.lines.map(([name, hue]) => ({
    hue,
    label: labels[name],
    values: data.values[name] ?? [],
  }));
  const count = lines[0]?.values.length ?? 0;
  const at = cursor?.at ?? count - 1;
  const time = clockFormat(language, "second").format(data.startMs + at * data.stepMs);
  const rows = lines.map((line) => ({ ...line, value: render(line.values[at]) }));

  const onKeyDown = (event: KeyboardEvent): void => {
    const to = movedCursor(event, at, count);
    if (to !== undefined) plot?.moveCursor(to);
  };

  return (
    <figure class="chart">
      <figcaption>{labels[spec.title]}</figcaption>
      <div
        class="chart-area"
        role="slider"
        tabIndex={0}
        aria-label={labels[spec.title]}
        aria-valuemax={count - 1}
        aria-valuenow={at}
        aria-valuetext={tipText(time, rows)}
        onKeyDown={onKeyDown}
        onBlur={() => plot?.moveCursor(undefined)}
      >
        <div ref={host} class="chart-plot" />
        {lines.some(({ values }) => values.some((value) => value !== null)) ? null : (
          <p class="chart-empty">{words.none}</p>
        )}
        {cursor === undefined ? null : <ChartTip share={cursor.share} title={time} rows={rows} />}
      </div>
      <ul class="chart-legend">
        {rows.map(({ hue, label, value, values }) => (
          <li key={label}>
            <i class={`swatch hue-${hue}`} />
            {label} <b>{value}</b>{" "}
            <span class="quiet">{`${words.peak} ${render(Math.max(...values.filter((one) => one !== null)))}`}</span>
          </li>
        ))}
      </ul>
    </figure>
  );
}

function usePlot(
  host: RefObject<HTMLElement | null>,
  { lines, unit }: ChartSpec<string>,
  data: TimeSeries,
): { readonly plot: Plot | undefined; readonly cursor: PlotCursor | undefined } {
  const language = useUi().language.value;
  const library = useLazyModule(() => import("./plot.ts"));
  const [plot, setPlot] = useState<Plot>();
  const [cursor, onCursor] = useState<PlotCursor>();

  useEffect(() => {
    if (library === undefined || host.current === null) return undefined;
    const opened = library.openPlot(host.current, {
      hues: lines.map(([, hue]) => hue),
      isBinary: unit.startsWith("bytes"),
      renderValue: (value) => renderQuantity(value, unit, language),
      renderTicks: (timesMs, stepMs) => timesMs.map((atMs) => tickFormat(language, stepMs).format(atMs)),
      onCursor,
    });
    setPlot(opened);
    return () => opened.close();
  }, [library]);

  useEffect(() => {
    const series = lines.map(([name]) => data.values[name] ?? []);
    plot?.setData(
      (series[0] ?? []).map((_, at) => data.startMs + at * data.stepMs),
      series,
    );
  }, [plot, data]);

  return { plot, cursor };
}
