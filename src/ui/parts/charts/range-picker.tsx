import type { JSX } from "preact";
import { spanMsOf, type RangeName } from "../../model/charts/ranges.ts";
import { renderSpan } from "../../text/age.ts";
import { messages } from "../../text/language.ts";
import { useText, useUi } from "../ui.ts";

const text = messages({ en: { range: "Time range" }, zh: { range: "时间范围" } });

/** Sets `?range` to one of the durations, and drops a selection within the previous range. */
export function RangePicker({
  ranges,
  chosen,
}: {
  readonly ranges: readonly RangeName[];
  readonly chosen: string;
}): JSX.Element {
  const { router, language } = useUi();
  return (
    <div class="range-picker" role="group" aria-label={useText(text).range}>
      {ranges.map((range) => (
        <button
          key={range}
          type="button"
          aria-pressed={range === chosen}
          onClick={() => router.setQuery({ range, from: "", to: "", after: "" })}
        >
          {renderSpan(spanMsOf(range), language.value)}
        </button>
      ))}
    </div>
  );
}

/** Returns the range in the URL, if it is one of `ranges`. */
export function useRange(
  ranges: readonly RangeName[],
  fallback: RangeName,
): { readonly range: string; readonly spanMs: number } {
  const given = useUi().router.query.value.get("range");
  const range = ranges.find((one) => one === given) ?? fallback;
  return { range, spanMs: spanMsOf(range) };
}
