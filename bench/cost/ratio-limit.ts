/** Collects the rows that are above `--max-ratio`. */
export class RatioLimit {
  readonly failures: string[] = [];
  readonly #ratioMax: number | undefined;

  /** Throws for an option that could never fail a run. */
  constructor(option: string | undefined, programCount: number) {
    if (option === undefined) return;
    this.#ratioMax = Number(option);
    if (!Number.isFinite(this.#ratioMax) || this.#ratioMax <= 0)
      throw new Error(`--max-ratio needs a positive number, not "${option}"`);
    if (programCount < 2) throw new Error("--max-ratio needs at least two programs");
  }

  /** A row without a measurement fails too. */
  check(row: string, ratio: number): void {
    if (this.#ratioMax === undefined || (ratio > 0 && ratio <= this.#ratioMax)) return;
    this.failures.push(`${row}: the ratio is ${ratio.toFixed(3)}, and the limit ${this.#ratioMax}`);
  }
}
