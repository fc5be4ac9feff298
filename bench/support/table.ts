/** Prints results as Markdown tables. */

export function renderRow(cells: readonly string[]): string {
  return `| ${cells.join(" | ")} |`;
}

export function renderHead(cells: readonly string[]): string {
  return `${renderRow(cells)}\n|${"---|".repeat(cells.length)}`;
}

export function printRow(cells: readonly string[]): void {
  console.log(renderRow(cells));
}

export function printHead(cells: readonly string[]): void {
  console.log(`\n${renderHead(cells)}`);
}

export function renderFigure(value: number): string {
  return value >= 10_000 ? `${(value / 1000).toFixed(1)} k` : value.toFixed(value < 100 ? 1 : 0);
}

/** Returns the factor by which the first value is better than each of the others. */
export function ratios([ours = 0, ...others]: readonly number[], better: "more" | "less"): readonly string[] {
  return others.map((other) => `${(better === "less" ? other / ours : ours / other).toFixed(2)}×`);
}

/** Returns the upper median, or NaN if there are no values. */
export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}
