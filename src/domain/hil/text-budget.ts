import * as codes from "../errors/codes.ts";
import { HilError } from "./parse.ts";

/**
 * Characters that the templates of one evaluation may concatenate, compare and parse.
 *
 * Apply stores a prepared query unevaluated beyond this count, so servers with different counts would disagree. Never
 * change it.
 */
export const textBudgetChars = 16 * 1024 * 1024;

export class TextBudgetError extends HilError {}

/** Counts the text that an evaluation handles. A short template can repeat a long variable many times. */
export class TextBudget {
  #usedChars = 0;

  /** Throws `TextBudgetError` once the budget is used up. */
  charge(text: string): void {
    this.#usedChars += text.length;
    if (this.#usedChars > textBudgetChars) {
      throw new TextBudgetError(
        `${codes.sizeExceeded.text}: the expressions of a template may handle at most ${textBudgetChars} characters`,
      );
    }
  }
}
