import { DecodeError } from "../../lib/errors.ts";
import { invalidFilter } from "../../domain/errors/codes.ts";

/** A filter expression has a syntax error or does not match the filtered type. */
export class FilterError extends DecodeError {
  /** The reason without the standard prefix. */
  readonly why: string;
  constructor(reason: string, options?: ErrorOptions) {
    super(`${invalidFilter.text}: ${reason}`, options);
    this.why = reason;
  }
}
