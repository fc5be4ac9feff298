import type { JSX } from "preact";

/** Name of a series color in `chart.css`. */
export type Hue = "teal" | "blue" | "violet" | "amber" | "red" | "green" | "slate" | "pink" | "brown";

export interface TipRow {
  readonly hue: Hue;
  readonly label: string;
  readonly value: string;
}

/** The values at the cursor. `share` is the cursor's position in the parent's width. */
export function ChartTip({
  share,
  title,
  rows,
}: {
  readonly share: number;
  readonly title: string;
  readonly rows: readonly TipRow[];
}): JSX.Element {
  const position = share < 0.5 ? { left: `${100 * share}%` } : { right: `${100 * (1 - share)}%` };
  return (
    <div class="chart-tip" style={position} aria-hidden="true">
      <strong>{title}</strong>
      {rows.map(({ hue, label, value }) => (
        <p key={label}>
          <i class={`swatch hue-${hue}`} />
          {label} <b>{value}</b>
        </p>
      ))}
    </div>
  );
}

/** Returns the tip's content for screen readers. */
export function tipText(title: string, rows: readonly TipRow[]): string {
  return [title, ...rows.map(({ label, value }) => `${label} ${value}`)].join(", ");
}

/** Returns the position that a key moves a chart's cursor to; `undefined` for other keys. */
export function movedCursor(event: KeyboardEvent, at: number, count: number): number | undefined {
  const moves: Readonly<Record<string, number>> = {
    ArrowLeft: at - 1,
    ArrowRight: at + 1,
    PageDown: at - 10,
    PageUp: at + 10,
    Home: 0,
    End: count - 1,
  };
  const to = moves[event.key];
  if (to === undefined || event.altKey || event.metaKey) return undefined;
  event.preventDefault();
  return Math.max(0, Math.min(count - 1, to));
}
