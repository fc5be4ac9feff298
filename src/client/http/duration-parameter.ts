/** Renders a duration in whole milliseconds. */
export function durationParameter(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : `${Math.max(0, Math.ceil(ms))}ms`;
}
