/** Lengths of the time ranges, by their names in the URL. */
const rangeMinutes = { "5m": 5, "15m": 15, "1h": 60, "6h": 360, "24h": 1_440, "168h": 10_080 };

export type RangeName = keyof typeof rangeMinutes;

export function spanMsOf(range: RangeName): number {
  return rangeMinutes[range] * 60_000;
}
