/** Round values for the axes of charts. */

const minuteMs = 60_000;
const tickStepsMs = [1 / 60, 1 / 12, 1 / 4, 1 / 2, 1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map(
  (minutes) => minutes * minuteMs,
);
const dayMs = 1440 * minuteMs;

export interface TimeSpan {
  readonly fromMs: number;
  /** Exclusive. */
  readonly toMs: number;
}

/** Returns at most `countMax` round local times within the span. */
export function timeTicks(
  { fromMs, toMs }: TimeSpan,
  countMax: number,
): { readonly stepMs: number; readonly ticksMs: readonly number[] } {
  const leastMs = (toMs - fromMs) / countMax;
  const stepMs = tickStepsMs.find((one) => one >= leastMs) ?? Math.ceil(leastMs / dayMs) * dayMs;
  const offsetMs = new Date(fromMs).getTimezoneOffset() * minuteMs;
  const firstMs = Math.ceil((fromMs - offsetMs) / stepMs) * stepMs + offsetMs;
  return {
    stepMs,
    ticksMs: Array.from({ length: Math.ceil((toMs - firstMs) / stepMs) }, (_, at) => firstMs + at * stepMs),
  };
}

/** Returns the top of an axis of counts. Its half is a round integer too. */
export function countAxisTop(highest: number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(1, highest)));
  return (
    [1, 2, 3, 4, 6, 8, 10].map((factor) => factor * unit).find((top) => top >= highest && top % 2 === 0) ??
    highest
  );
}
