const pattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/u;

/** Returns Unix milliseconds, or `undefined` if the text is no RFC 3339 time. `Date.parse` alone would accept "15". */
export function parseRfc3339(text: string): number | undefined {
  // oxlint-disable-next-line no-restricted-globals -- reads the text, not the clock.
  const timeMs = pattern.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(timeMs) ? undefined : timeMs;
}
