/** A network coordinate, in a space where distance is round-trip time. All values are in seconds. */
export interface VivaldiPoint {
  readonly Vec: readonly number[] | null;
  readonly Height: number;
  readonly Adjustment: number;
}

/**
 * Estimates the round-trip time between two coordinates in seconds, truncated to nanoseconds. Source: Vivaldi (Dabek,
 * Cox, Kaashoek, Morris 2004) with Serf's heights and adjustments.
 */
export function distanceSeconds(a: VivaldiPoint, b: VivaldiPoint): number {
  const raw = rawDistanceSeconds(a, b);
  // A negative sum of adjustments may overshoot; then the unadjusted distance is the better guess.
  const adjusted = raw + a.Adjustment + b.Adjustment;
  return Math.trunc((adjusted > 0 ? adjusted : raw) * 1e9) / 1e9;
}

/** Returns the distance without adjustments. */
export function rawDistanceSeconds(a: VivaldiPoint, b: VivaldiPoint): number {
  const [from, to] = [a.Vec ?? [], b.Vec ?? []];
  let squares = 0;
  for (let i = 0; i < from.length; i += 1) squares += ((from[i] ?? 0) - (to[i] ?? 0)) ** 2;
  return Math.sqrt(squares) + a.Height + b.Height;
}
