import * as codes from "../errors/codes.ts";
import { HilError } from "./parse.ts";
import { textBudgetChars } from "../size-limits.ts";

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
