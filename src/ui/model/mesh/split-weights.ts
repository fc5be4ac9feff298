/** Weights of a service splitter: percentages with two decimals that add up to exactly 100. */

/** 100 % in hundredths, the servers' resolution. */
const totalWeight = 10_000;

/** Sets one weight, and scales the others in proportion. If those are all zero, the first takes the rest. */
export function withWeight(weights: readonly number[], index: number, percent: number): readonly number[] {
  if (weights.length < 2 || !Number.isFinite(percent)) return weights;
  const own = Math.max(0, Math.min(totalWeight, Math.round(percent * 100)));
  const others = weights.map((weight, at) => (at === index ? 0 : weight));
  const sum = others.reduce((total, weight) => total + weight, 0);
  const parts = others.map((weight, at) =>
    at === index ? own : sum === 0 ? 0 : Math.floor(((totalWeight - own) * weight) / sum),
  );
  // The largest takes the rounding error, so that a split at zero stays there.
  const largest = others.findIndex((weight, at) => at !== index && weight === Math.max(...others));
  const rest = totalWeight - parts.reduce((total, part) => total + part, 0);
  return parts.map((part, at) => (at === largest ? part + rest : part) / 100);
}
