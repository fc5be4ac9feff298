/** Index of ids by their lower case. Ids that differ only in case share one row of the catalog. */
import { lowerName } from "../../domain/lower-name.ts";

export class Spellings {
  /** Holds only the ids that differ from their lower case. */
  readonly #byLowerCase = new Map<string, Set<string>>();

  add(id: string): void {
    const lower = lowerName(id);
    if (lower !== id) {
      this.#byLowerCase.set(lower, (this.#byLowerCase.get(lower) ?? new Set<string>()).add(id));
    }
  }

  delete(id: string): void {
    const lower = lowerName(id);
    const ids = this.#byLowerCase.get(lower);
    ids?.delete(id);
    if (ids?.size === 0) this.#byLowerCase.delete(lower);
  }

  /** Returns the lower case of `id`, and all added ids that have it. */
  of(id: string): readonly string[] {
    const lower = lowerName(id);
    return [lower, ...(this.#byLowerCase.get(lower) ?? [])];
  }
}
