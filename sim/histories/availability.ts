/**
 * Judges the availability of reads, for the simulator, the torture run and the benchmark.
 *
 * A read must succeed within `failoverMsMax`, not counting the time in which a datacenter that it needs has no leader.
 * It may fail only after waiting for a leader for the hold timeout.
 */
export const failoverMsMax = 2_000;
/** The default `rpc_hold_timeout`. */
const holdMs = 7_000;

export interface Interval {
  readonly startMs: number;
  readonly endMs: number;
}

/** Time in which datacenters have no running leader. Outages must not overlap. */
export interface Outage extends Interval {
  readonly datacenters: readonly string[];
}

export interface TimedRead extends Interval {
  readonly kind: string;
  /** Datacenters whose leaders the read needs. */
  readonly needs: readonly string[];
  /** Further time that the read may take, for the round trips of a WAN link. */
  readonly allowanceMs?: number;
  /** Describes an error or a wrong result. */
  readonly problem: string | undefined;
}

/** Returns the duration of a read without the outages that it had to wait for. */
export function delayMsOf({ startMs, endMs, needs }: TimedRead, outages: readonly Outage[]): number {
  return outages
    .filter(({ datacenters }) => datacenters.some((one) => needs.includes(one)))
    .map((outage) => Math.max(0, Math.min(endMs, outage.endMs) - Math.max(startMs, outage.startMs)))
    .reduce((leftMs, overlapMs) => leftMs - overlapMs, endMs - startMs);
}

/** Returns the violations. */
export function checkAvailability(
  reads: readonly TimedRead[],
  outages: readonly Outage[],
): readonly string[] {
  return reads.flatMap((read) => {
    const { kind, startMs, endMs, problem, allowanceMs = 0 } = read;
    const delayMs = delayMsOf(read, outages);
    if (delayMs <= failoverMsMax + allowanceMs && (problem === undefined || endMs - startMs >= holdMs))
      return [];
    const [at, total, delay] = [startMs, endMs - startMs, delayMs].map(Math.round);
    return [`${kind} at ${at} ms took ${total} ms, ${delay} of them with a leader: ${problem ?? "too slow"}`];
  });
}
