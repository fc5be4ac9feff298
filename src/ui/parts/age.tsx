/** Relative times that update themselves. */
import { computed } from "@preact/signals";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { renderAgo, renderSpan } from "../text/age.ts";
import { messages } from "../text/language.ts";
import { useText, useUi } from "./ui.ts";

const text = messages({
  en: { since: (span: string) => `for ${span}` },
  zh: { since: (span: string) => `已持续 ${span}` },
});

/** Shows the time elapsed since `at`, with the exact time as a tooltip. */
export function Age({
  at,
  isSpan = false,
}: {
  /** API timestamp or epoch milliseconds. Nothing is rendered if undefined. */
  readonly at: string | number | undefined;
  /** "4 min" instead of "4 min ago". */
  readonly isSpan?: boolean;
}): JSX.Element | null {
  const { nowMs, language } = useUi();
  const date = new Date(at ?? Number.NaN);
  const atMs = date.getTime();
  const render = isSpan ? renderSpan : renderAgo;
  // The clock ticks every second, but the component re-renders only when the text changes.
  const words = useMemo(
    () => computed(() => render(nowMs.value - atMs, language.value)),
    [nowMs, language, atMs, render],
  );

  if (Number.isNaN(atMs)) return null;
  return (
    <time dateTime={date.toISOString()} onPointerEnter={showExactTime}>
      {words.value}
    </time>
  );
}

/** Shows a duration such as "for 41 min", with the start time as a tooltip. */
export function Since({ at }: { readonly at: number | undefined }): JSX.Element | null {
  const { nowMs, language } = useUi();
  const words = useText(text);
  if (at === undefined) return null;
  return (
    <time dateTime={new Date(at).toISOString()} onPointerEnter={showExactTime}>
      {words.since(renderSpan(nowMs.value - at, language.value))}
    </time>
  );
}

/** Sets the tooltip only when it is needed, since formatting a date costs more than the rest of a row. */
function showExactTime({ currentTarget: time }: { readonly currentTarget: HTMLTimeElement }): void {
  time.title = new Date(time.dateTime).toLocaleString(document.documentElement.lang);
}
