/** Log view that auto-scrolls until the user scrolls up. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { usePageStyle } from "./page-style.ts";
import linesStyle from "../style/lines.css" with { type: "text" };

export interface BoxLine {
  /** Stable ID. */
  readonly id: number;
  readonly text: string;
  /** Selects the color: `warn`, `error`, `added`, `removed` … */
  readonly kind: string;
}

/** Distance from the bottom that still counts as scrolled to the end. */
const nearPx = 24;

/** Only this module imports the style sheet, so that the two load as one file. */
export function useLinesStyle(): void {
  usePageStyle(linesStyle);
}

export function LineBox({
  label,
  lines,
}: {
  readonly label: string;
  readonly lines: readonly BoxLine[];
}): JSX.Element {
  useLinesStyle();
  const box = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo({ top: box.current.scrollHeight });
  });

  return (
    <div
      ref={box}
      class="lines"
      role="log"
      aria-label={label}
      // Keeps screen readers from announcing every line.
      aria-live="off"
      tabIndex={0}
      onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) => {
        isAtEnd.current = scrollTop + clientHeight > scrollHeight - nearPx;
      }}
    >
      {lines.map(({ id, text, kind }) => (
        <div key={id} class={`line line-${kind}`}>
          {text}
        </div>
      ))}
    </div>
  );
}
