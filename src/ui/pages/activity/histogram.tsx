/** Stacked bars of events over time. Dragging, a click or the arrow keys select a period. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Bar } from "../../model/activity/events.ts";
import { countAxisTop, type TimeSpan } from "../../model/charts/axes.ts";
import { ChartTip, movedCursor, tipText } from "../../parts/charts/chart-tip.tsx";
import { TimeAxis } from "../../parts/charts/time-axis.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderSpan } from "../../text/age.ts";
import { renderPeriod } from "../../text/clock-time.ts";
import { renderCount } from "../../text/language.ts";
import { looks } from "./looks.ts";
import { text } from "./text.ts";
import "../../parts/charts/common-modules.ts";

interface Props {
  /** Never empty. */
  readonly bars: readonly Bar[];
  readonly selection: TimeSpan | undefined;
  readonly onSelect: (span: TimeSpan | undefined) => void;
}

export function Histogram(props: Props): JSX.Element {
  const { bars, selection } = props;
  const words = useText(text);
  const language = useUi().language.value;
  const { at, dragged, handlers } = useBrush(props);

  const bar = bars[at] as Bar;
  const top = countAxisTop(Math.max(...bars.map(({ total }) => total)));
  const title = words.chart(renderSpan(bar.toMs - bar.fromMs, language));
  const period = renderPeriod(bar, language);
  const rows = bar.parts
    .map(([category, count]) => ({
      hue: looks[category].hue,
      label: words[category],
      value: renderCount(count, language),
    }))
    .reverse();

  const marked = dragged ?? selection;
  const isMarked = ({ fromMs, toMs }: Bar): boolean =>
    marked !== undefined && fromMs < marked.toMs && toMs > marked.fromMs;

  return (
    <div class="histogram">
      <Caption {...props} selection={marked} title={title} />
      <div class="count-axis" aria-hidden="true">
        {[top, top / 2, 0].map((count) => (
          <span key={count}>{renderCount(count, language)}</span>
        ))}
      </div>
      <div
        class={marked === undefined ? "chart-area" : "chart-area has-selection"}
        role="slider"
        tabIndex={0}
        aria-label={title}
        aria-describedby="histogram-keys"
        aria-valuemax={bars.length - 1}
        aria-valuenow={at}
        aria-valuetext={tipText(`${period}, ${words.events(bar.total)}`, rows)}
        {...handlers}
      >
        {bars.map((one) => (
          <div key={one.fromMs} class={isMarked(one) ? "stack is-selected" : "stack"}>
            {one.parts.map(([category, count]) => (
              <i
                key={category}
                class={`hue-${looks[category].hue}`}
                style={{ height: `${(100 * count) / top}%` }}
              />
            ))}
          </div>
        ))}
        {dragged === undefined ? (
          <ChartTip share={(at + 0.5) / bars.length} title={period} rows={rows} />
        ) : null}
      </div>
      <TimeAxis {...union(bars[0] as Bar, bars.at(-1) as Bar)} />
    </div>
  );
}

function Caption({ title, selection, onSelect }: Props & { readonly title: string }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const period = selection && renderPeriod(selection, language.value);

  return (
    <header>
      <h2>{title}</h2>
      <span id="histogram-keys" class="quiet">
        {words.arrows}
      </span>
      {period === undefined ? (
        <span class="quiet">{words.drag}</span>
      ) : (
        <button
          type="button"
          class="chip"
          data-keys="escape"
          aria-label={words.clear(period)}
          onClick={() => onSelect(undefined)}
        >
          {period} ×
        </button>
      )}
    </header>
  );
}

function union(one: TimeSpan, other: TimeSpan): TimeSpan {
  return { fromMs: Math.min(one.fromMs, other.fromMs), toMs: Math.max(one.toMs, other.toMs) };
}

interface Brush {
  /** Position of the bar under the cursor. */
  readonly at: number;
  /** The selection while the pointer is down. */
  readonly dragged: TimeSpan | undefined;
  readonly handlers: JSX.IntrinsicElements["div"];
}

/** Tracks times instead of positions, because the bars move on. */
function useBrush({ bars, selection, onSelect }: Props): Brush {
  const [cursorMs, setCursorMs] = useState(Infinity);
  const [isDragging, setDragging] = useState(false);
  const anchor = useRef<TimeSpan>(undefined);
  const at = Math.max(
    0,
    bars.findLastIndex(({ fromMs }) => fromMs <= cursorMs),
  );

  const moveTo = (position: number): Bar => {
    const bar = bars[Math.max(0, Math.min(bars.length - 1, position))] as Bar;
    setCursorMs(bar.fromMs);
    return bar;
  };
  const follow = ({ currentTarget, clientX }: PointerEvent): Bar => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect();
    return moveTo(Math.floor(((clientX - left) / width) * bars.length));
  };
  const extendedTo = (bar: Bar): TimeSpan => union(anchor.current ?? bar, bar);

  const handlers: Brush["handlers"] = {
    onPointerMove: follow,
    onPointerDown: (event) => {
      if (event.button !== 0) return;
      event.currentTarget.setPointerCapture(event.pointerId);
      anchor.current = follow(event);
      setDragging(true);
    },
    onPointerUp: (event) => {
      if (isDragging) onSelect(extendedTo(follow(event)));
    },
    onLostPointerCapture: () => setDragging(false),
    onKeyDown: (event) => {
      const position = event.key === "Enter" ? at : movedCursor(event, at, bars.length);
      if (position === undefined) return;
      const bar = moveTo(position);
      anchor.current = event.shiftKey ? ((selection && anchor.current) ?? bars[at]) : bar;
      onSelect(extendedTo(bar));
    },
  };

  return { at, dragged: isDragging ? extendedTo(bars[at] as Bar) : undefined, handlers };
}
