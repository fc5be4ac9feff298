/** Measured values with their units. */
import { languageTags, type Language } from "./language.ts";
import { renderSize } from "./size.ts";

export type Unit = "count" | "perSecond" | "percent" | "ms" | "bytes" | "bytesPerSecond";

/** Rounds to three significant digits. */
export function renderQuantity(value: number, unit: Unit, language: Language): string {
  const digits = (of: number): string =>
    of.toLocaleString(languageTags[language], { maximumSignificantDigits: 3, notation: "compact" });
  switch (unit) {
    case "count":
      return digits(value);
    case "perSecond":
      return `${digits(value)}/s`;
    case "percent":
      return `${digits(value)} %`;
    case "ms":
      if (value > 0 && value < 0.1) return `${digits(value * 1000)} µs`;
      return value < 1000 ? `${digits(value)} ms` : `${digits(value / 1000)} s`;
    case "bytes":
      return renderSize(Math.round(value), language);
    case "bytesPerSecond":
      return `${renderSize(Math.round(value), language)}/s`;
  }
}
