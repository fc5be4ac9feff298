/** Detects sustained growth in a series of samples. */

/** Metric values of one sample, by name. */
export type Sample = Readonly<Record<string, number>>;

/** Tolerance below which an increase does not count as growth. */
export interface Tolerance {
  readonly share: number;
  readonly count: number;
}

export interface Growth {
  readonly name: string;
  /** Medians of the third and the last quarter of the run. */
  readonly before: number;
  readonly after: number;
  readonly hasGrown: boolean;
}

/**
 * Compares the last two quarters. State with a retention time, such as tombstones (15 minutes), has leveled off by the
 * middle of a 30-minute soak.
 */
export function growthOf(
  samples: readonly Sample[],
  slackOf: (name: string) => Tolerance,
): readonly Growth[] {
  const third = samples.slice(Math.floor(samples.length / 2), Math.floor((samples.length * 3) / 4));
  const last = samples.slice(Math.floor((samples.length * 3) / 4));
  return Object.keys(samples.at(-1) ?? {}).map((name) => {
    const before = median(third.map((sample) => sample[name] ?? 0));
    const after = median(last.map((sample) => sample[name] ?? 0));
    const { share, count } = slackOf(name);
    return { name, before, after, hasGrown: after - before > before * share + count };
  });
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
}
