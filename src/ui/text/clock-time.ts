/** Absolute times on a 24-hour clock. */
import { languageTags, type Language } from "./language.ts";

const minute = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
const second = { ...minute, second: "2-digit" } as const;
const day = { month: "short", day: "numeric" } as const;
const precisions = { second, minute, day, full: { ...day, ...second } } as const;

/** Returns a formatter to reuse, since creating one is slow. */
export function clockFormat(language: Language, precision: keyof typeof precisions): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat(languageTags[language], precisions[precision]);
}

/** Returns the formatter for ticks that are `stepMs` apart. */
export function tickFormat(language: Language, stepMs: number): Intl.DateTimeFormat {
  return clockFormat(language, stepMs < 60_000 ? "second" : stepMs < 86_400_000 ? "minute" : "day");
}

/** Formats a period, with dates unless it began today. */
export function renderPeriod(
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  language: Language,
): string {
  const isToday = new Date(fromMs).toDateString() === new Date().toDateString();
  const isRound = fromMs % 60_000 === 0 && toMs % 60_000 === 0;
  const format = clockFormat(language, isToday ? (isRound ? "minute" : "second") : "full");
  return `${format.format(fromMs)} – ${format.format(toMs)}`;
}
