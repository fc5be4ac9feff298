/** Draws time series on a canvas with uPlot. Loaded on demand, since the library is a third of a first load. */
import uPlot from "uplot";
import type { Hue } from "./chart-tip.tsx";

export interface PlotOptions {
  readonly hues: readonly Hue[];
  /** Puts the ticks at powers of two. */
  readonly isBinary: boolean;
  renderValue(value: number): string;
  renderTicks(timesMs: readonly number[], stepMs: number): string[];
  /** Receives the point under the cursor, and its position as a share of the width. */
  onCursor(cursor: PlotCursor | undefined): void;
}

export interface PlotCursor {
  readonly at: number;
  readonly share: number;
}

export interface Plot {
  setData(timesMs: readonly number[], series: readonly (readonly (number | null)[])[]): void;
  moveCursor(at: number | undefined): void;
  close(): void;
}

const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power);

/** Fills `host`, and follows its size and the theme until closed. */
export function openPlot(host: HTMLElement, options: PlotOptions): Plot {
  const size = (): { width: number; height: number } => ({
    width: host.clientWidth,
    height: host.clientHeight,
  });
  const plot = new uPlot({ ...size(), ...styleOf(host, options) }, [[], ...options.hues.map(() => [])], host);

  const redraw = (): void => plot.redraw(false, true);
  const resizes = new ResizeObserver(() => plot.setSize(size()));
  const themes = new MutationObserver(redraw);
  const scheme = matchMedia("(prefers-color-scheme: dark)");
  resizes.observe(host);
  themes.observe(document.documentElement, { attributeFilter: ["data-colours"] });
  scheme.addEventListener("change", redraw);

  return {
    setData: (timesMs, series) => plot.setData([[...timesMs], ...series.map((values) => [...values])]),
    moveCursor: (at) =>
      plot.setCursor({ left: at === undefined ? -10 : plot.valToPos(plot.data[0][at] ?? 0, "x"), top: 0 }),
    close: () => {
      resizes.disconnect();
      themes.disconnect();
      scheme.removeEventListener("change", redraw);
      plot.destroy();
    },
  };
}

function styleOf(host: HTMLElement, options: PlotOptions): Omit<uPlot.Options, "width" | "height"> {
  // A canvas cannot resolve custom properties, so an element does.
  const color = (name: string) => (): string => {
    host.style.color = `var(--${name})`;
    return getComputedStyle(host).color;
  };
  const axis: uPlot.Axis = {
    stroke: color("quiet"),
    font: `11px ${getComputedStyle(host).fontFamily}`,
    grid: { stroke: color("line"), width: 1 },
    ticks: { show: false },
  };

  const onCursor = ({ cursor: { idx, left = 0 }, over }: uPlot): void =>
    options.onCursor(
      typeof idx === "number" ? { at: idx, share: (over.offsetLeft + left) / host.clientWidth } : undefined,
    );

  return {
    ms: 1,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: "page" }, points: { size: 7 } },
    hooks: { setCursor: [onCursor] },
    scales: { y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.1 : 1] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 64,
        values: (_plot, ticks) => options.renderTicks(ticks, (ticks[1] ?? 0) - (ticks[0] ?? 0)),
      },
      {
        ...axis,
        size: 64,
        space: 28,
        values: (_plot, ticks) => ticks.map((tick) => options.renderValue(tick)),
        ...(options.isBinary && { incrs: powersOfTwo }),
      },
    ],
    series: [
      {},
      ...options.hues.map((hue): uPlot.Series => ({
        stroke: color(hue),
        fill: () => color(hue)().replace(")", ", 0.1)"),
        width: 1.5,
        points: { show: false, size: 4, fill: color(hue), filter: isolatedPoints },
      })),
    ],
  };
}

/** A value between two gaps has no line, so it gets a dot. */
function isolatedPoints(plot: uPlot, series: number): number[] {
  const has = (at: number): boolean => typeof plot.data[series]?.[at] === "number";
  return [...plot.data[0].keys()].filter((at) => has(at) && !has(at - 1) && !has(at + 1));
}
